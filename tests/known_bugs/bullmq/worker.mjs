// The worker of a payout service on BullMQ: it pays the orders that api.mjs has queued.
//
//   node worker.mjs FLAW PORT REDIS_PORT NODE_PORT COOKIE_FILE       PORT serves only GET /health
//
// Invariant, with the flaw `none`: a job gets one signed transaction, which is in Redis before it
// is broadcast, however often the job runs. bugs.json describes the other flaws.
import { Wallet, every, loadPackage, logError, retry, serve } from "../payout_kit.mjs";

// Returns the job's payment: an earlier one, or else ARGV[3] if its coin ARGV[2] is free.
const STORE_ONCE = `
  local earlier = redis.call('HGET', KEYS[1], ARGV[1])
  if earlier then return earlier end
  if redis.call('SADD', KEYS[2], ARGV[2]) == 0 then return false end
  redis.call('HSET', KEYS[1], ARGV[1], ARGV[3])
  return ARGV[3]`;

const [flaw, port, redisPort, nodePort, cookieFile] = process.argv.slice(2);
const wallet = new Wallet(nodePort, cookieFile);
const connection = { host: "127.0.0.1", port: Number(redisPort), maxRetriesPerRequest: null,
                     retryStrategy: () => 200 };
const worker = new (loadPackage("bullmq").Worker)("payouts", pay, {
  connection, concurrency: 8, lockDuration: 2000, stalledInterval: 1000, maxStalledCount: 1000,
  drainDelay: 1, runRetryDelay: 300,
}).on("error", logError);

/** Returns the payment to send, or null if another payment has the coin. */
async function reserve(job, payment) {
  const redis = await worker.client;
  if (flaw === "redelivered-job") return await redis.sadd("coins", payment.coin) ? payment : null;
  return JSON.parse(await redis.eval(STORE_ONCE, 2, "payments", "coins", job.id, payment.coin,
                                     JSON.stringify(payment)));
}

async function pay(job) {
  let payment = null;
  while (!payment) payment = await reserve(job, await wallet.sign(job.data.address, job.data.sat));
  // A failed call may have reached the node, so only the same transaction is tried again.
  await retry(300, () => wallet.broadcast(payment));
  const redis = await worker.client;
  await redis.hset("unconfirmed", payment.txid, JSON.stringify({ payment, sentAtMs: Date.now() }));
}

async function followUnconfirmed() {
  const redis = await worker.client;
  const entries = await redis.hvals("unconfirmed");
  for (const { payment, sentAtMs } of entries.map((entry) => JSON.parse(entry))) {
    if (await wallet.follow(payment, sentAtMs).catch(logError))
      await redis.hdel("unconfirmed", payment.txid);
  }
}

await worker.waitUntilReady();
serve(port, {});
every(1000, followUnconfirmed);

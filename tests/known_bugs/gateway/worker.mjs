// The gateway's worker: it signs and broadcasts a transfer for each job of scheduler.mjs.
//
//   node worker.mjs PORT DATABASE_PORT REDIS_PORT NODE_PORT COOKIE_FILE
//
// Invariant: a job gets one signed transaction, which is durable before it is broadcast, however
// often the job runs. The worker trusts the scheduler to queue one job for each payout.
import { Wallet, loadPackage, logError, serve } from "../payout_kit.mjs";
import { QUEUE, Store, redisAt } from "./store.mjs";

const [port, databasePort, redisPort, nodePort, cookieFile] = process.argv.slice(2);
const wallet = new Wallet(nodePort, cookieFile);
const store = await Store.open(databasePort);

const transferOf = async (job) =>
  (await store.rows("SELECT * FROM transfers WHERE job_id = $1", job.id))[0];

/** Fails if another transfer has the coin. The job's next attempt then picks another one. */
async function signAndStore(job) {
  const { id, address, sat } = await store.change(job.data.id, "signing");
  const { coin, txid, hex } = await wallet.sign(address, sat);
  await store.change(id, "signed", (_, client) => client.query(
    "INSERT INTO transfers VALUES ($1, $2, $3, $4, $5) ON CONFLICT (job_id) DO NOTHING",
    [job.id, id, coin, txid, hex]));
  return transferOf(job);  // a concurrent attempt may have stored its own first
}

async function pay(job) {
  const transfer = await transferOf(job) ?? await signAndStore(job);
  if (transfer.state !== "signed") return;
  await wallet.broadcast(transfer);
  await store.change(job.data.id, "sent", (_, client) => client.query(
    "UPDATE transfers SET state = 'sent' WHERE job_id = $1 AND state = 'signed'", [job.id]));
}

await new (loadPackage("bullmq").Worker)(QUEUE, pay, {
  connection: redisAt(redisPort), concurrency: 4, lockDuration: 2000, stalledInterval: 1000,
  maxStalledCount: 1000, drainDelay: 1, runRetryDelay: 300,
}).on("error", logError).waitUntilReady();
serve(port, {});

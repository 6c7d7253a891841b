// The gateway's scheduler: it reviews each payout, queues a job for worker.mjs, and follows the
// transfer until it is final. An event starts that work, and a poll finds what the events missed.
//
//   node scheduler.mjs FLAW PORT DATABASE_PORT REDIS_PORT NODE_PORT COOKIE_FILE
//
// Invariant, with the flaw `none`: a payout gets one job id, which is stored before the job is
// queued. bugs.json describes the other flaw.
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { Wallet, every, loadPackage, logError, retry, serve } from "../payout_kit.mjs";
import { CREATED_CHANNEL, QUEUE, Store, redisAt } from "./store.mjs";

const POLL_MS = 30_000;
const REVIEWS = ["accounts", "wallets", "spending_limits", "risk_rules", "fee_plans"];

const [flaw, port, databasePort, redisPort, nodePort, cookieFile] = process.argv.slice(2);
const wallet = new Wallet(nodePort, cookieFile);
const store = await Store.open(databasePort);
const queue = new (loadPackage("bullmq").Queue)(QUEUE, {
  connection: redisAt(redisPort), defaultJobOptions: { attempts: 1000, backoff: 300 },
}).on("error", logError);

/** BullMQ ignores a job whose id it already has. */
const enqueue = (id, jobId) => queue.add("pay", { id }, { jobId });

async function dispatch(id) {
  for (const relation of REVIEWS) {
    await store.change(id, `${relation} reviewed`, (payout) => {
      if (!payout[relation].enabled) throw new Error(`payout ${id} is held by ${relation}`);
    });
  }
  const queuesFirst = flaw === "queued-before-stored";
  const saved = await store.change(id, "dispatched", async (payout, client) => {
    if (payout.job_id) return;
    const jobId = randomUUID();
    if (queuesFirst) await enqueue(id, jobId);
    await client.query("UPDATE payouts SET job_id = $2 WHERE id = $1", [id, jobId]);
  });
  if (!queuesFirst) await enqueue(id, saved.job_id);
}

async function poll() {
  const waiting = await retry(1000, () => store.rows(`
    SELECT id, job_id FROM payouts LEFT JOIN transfers USING (job_id) WHERE state IS NULL`));
  for (const { id, job_id: jobId } of waiting)
    await (jobId ? enqueue(id, jobId) : dispatch(id)).catch(logError);
}

async function confirm(transfer) {
  if (!await wallet.follow(transfer, transfer.signed_at.getTime())) return;
  await store.change(transfer.payout_id, "confirmed", (_, client) => client.query(
    "UPDATE transfers SET state = 'confirmed' WHERE job_id = $1", [transfer.job_id]));
}

async function followTransfers() {
  for (const transfer of await store.rows("SELECT * FROM transfers WHERE state <> 'confirmed'"))
    await confirm(transfer).catch(logError);
}

const events = (await queue.client).duplicate();
events.on("error", logError);
events.on("message", (_, id) => dispatch(id).catch(logError));
await retry(200, () => events.subscribe(CREATED_CHANNEL));
serve(port, {});
every(10_000, () => events.ping());  // a subscriber that only listens misses a dead connection
every(1000, followTransfers);
// Like cron, at each full and half minute.
every(0, () => sleep(POLL_MS - Date.now() % POLL_MS).then(poll));

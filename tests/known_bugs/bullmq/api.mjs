// The API of a payout service on BullMQ: it queues each order as a job for worker.mjs.
//
//   node api.mjs FLAW PORT REDIS_PORT
//
// Invariant, with the flaw `none`: an order is in the queue before it is accepted. Finished jobs
// are kept, so the job id makes a repeated order harmless. bugs.json describes the other flaws.
import { loadPackage, logError, serve } from "../payout_kit.mjs";

const [flaw, port, redisPort] = process.argv.slice(2);
const queue = new (loadPackage("bullmq").Queue)("payouts", {
  connection: { host: "127.0.0.1", port: Number(redisPort), maxRetriesPerRequest: null,
                retryStrategy: () => 200 },
  defaultJobOptions: { attempts: 1000, backoff: 300 },
}).on("error", logError);

async function accept(order) {
  const queued = queue.add("pay", order, { jobId: `order-${order.id}` });
  if (flaw === "responds-first") queued.catch(logError);
  else await queued;
}

async function state(id) {
  const found = await queue.getJobState(`order-${id}`);
  return found === "unknown" ? undefined : found;
}

await queue.waitUntilReady();
serve(port, { accept, state });

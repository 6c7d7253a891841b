// The gateway's API: it stores each order, and announces it to scheduler.mjs.
//
//   node api.mjs PORT DATABASE_PORT REDIS_PORT
//
// Invariant: an order is stored once, before it is accepted. Its announcement may be lost.
import { loadPackage, logError, serve } from "../payout_kit.mjs";
import { CREATED_CHANNEL, QUEUE, Store, redisAt } from "./store.mjs";

const [port, databasePort, redisPort] = process.argv.slice(2);
const store = await Store.open(databasePort);
const queue = new (loadPackage("bullmq").Queue)(QUEUE, { connection: redisAt(redisPort) });
const redis = await queue.on("error", logError).client;

async function accept({ id, address, sat }) {
  await store.rows(`INSERT INTO payouts (id, address, sat) VALUES ($1, $2, $3)
                    ON CONFLICT DO NOTHING`, id, address, sat);
  await store.change(id, "requested");
  redis.publish(CREATED_CHANNEL, id).catch(logError);
}

async function state(id) {
  const [payout] = await store.rows(`
    SELECT coalesce(state, 'pending') AS state FROM payouts LEFT JOIN transfers USING (job_id)
    WHERE id = $1`, id);
  return payout?.state;
}

serve(port, { accept, state });

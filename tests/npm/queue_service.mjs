// A payout service on BullMQ: it accepts an order at once, and a worker pays it.
//
//   queue_service.mjs careless|careful --port P --node HOST:PORT --cookie FILE --redis PORT
//                     --pid-file FILE
//
// BullMQ runs a dead worker's job again when its lock has expired. The careless worker then pays
// again; the careful one has stored the signed transaction with the job and sends the same bytes.
import { readFileSync, writeFileSync } from "node:fs";
import { createServer, request } from "node:http";
import { json } from "node:stream/consumers";
import { parseArgs } from "node:util";

import { Queue, Worker } from "bullmq";

const LOCK_MS = 25_000; // longer than a run watches when no order is open
const ALREADY_SENT = new Set([-25, -27]);

const names = ["port", "node", "cookie", "redis", "pid-file"];
const { values: given, positionals: [kind] } = parseArgs({
  allowPositionals: true,
  options: Object.fromEntries(names.map((name) => [name, { type: "string" }])),
});

async function call(method, ...params) {
  const auth = readFileSync(given.cookie, "ascii").trim();
  const answer = await json(await new Promise((resolve, reject) => {
    request(`http://${given.node}/`, { method: "POST", auth, agent: false }, resolve)
      .on("error", reject).end(JSON.stringify({ id: 1, method, params }));
  }));
  if (answer.error) throw Object.assign(new Error(answer.error.message), answer.error);
  return answer.result;
}

async function pay(job) {
  let { tx } = job.data;
  if (tx === undefined) {
    const empty = await call("createrawtransaction", [], { [job.data.to]: job.data.btc });
    const funded = await call("fundrawtransaction", empty, { lockUnspents: true });
    tx = (await call("signrawtransactionwithwallet", funded.hex)).hex;
    if (kind === "careful") await job.updateData({ ...job.data, tx });
  }
  await call("sendrawtransaction", tx).catch((error) => {
    if (!ALREADY_SENT.has(error.code)) throw error;
  });
}

const connection = { host: "127.0.0.1", port: Number(given.redis) };
const queue = new Queue("payouts", { connection });
new Worker("payouts", pay, { connection, lockDuration: LOCK_MS, stalledInterval: 1000 });

createServer(async (asked, answer) => {
  if (asked.method === "POST") {
    const order = await json(asked);
    await queue.add("pay", order, { jobId: `order-${order.id}` });
    return answer.writeHead(202).end("{}");
  }
  const state = await queue.getJobState(`order-${asked.url.split("/").pop()}`);
  return answer.end(JSON.stringify({ state: state === "completed" ? "done" : state }));
}).listen(Number(given.port), "127.0.0.1", () => {
  writeFileSync(given["pid-file"], `${process.pid}\n`);
});

// A payout service that queues its payments in PostgreSQL, and pays them from a node's wallet.
//
//   postgres_payouts.mjs careless|careful PORT DATABASE_PORT NODE_URL COOKIE_FILE
//
// The careful service stores a request's id in the transaction that queues its payment. The
// careless one stores it after COMMIT. Killed before the answer to COMMIT, it queues the retry too.
import {readFileSync} from "node:fs";
import {createServer} from "node:http";
import {json} from "node:stream/consumers";
import {setTimeout as sleep} from "node:timers/promises";
import pg from "pg";

const [order, port, databasePort, nodeUrl, cookieFile] = process.argv.slice(2);
const ALREADY_IN_A_BLOCK = -27;
const db = new pg.Client({host: "127.0.0.1", port: Number(databasePort), user: "test",
                          database: "postgres"});

async function node(method, ...params) {
  const authorization = "Basic " + readFileSync(cookieFile).toString("base64");
  const body = JSON.stringify({id: 1, method, params});
  const response = await fetch(nodeUrl, {method: "POST", headers: {authorization}, body});
  const {result, error} = await response.json();
  if (error && error.code !== ALREADY_IN_A_BLOCK) throw new Error(error.message);
  return result;
}

// A transaction is stored before it is sent, so this may be interrupted anywhere.
async function payQueued() {
  for (const payout of (await db.query("SELECT * FROM payouts WHERE NOT sent ORDER BY n")).rows) {
    if (!payout.tx) {
      const empty = await node("createrawtransaction", [], {[payout.address]: payout.btc});
      const funded = await node("fundrawtransaction", empty);
      payout.tx = (await node("signrawtransactionwithwallet", funded.hex)).hex;
      await db.query("UPDATE payouts SET tx = $1 WHERE n = $2", [payout.tx, payout.n]);
    }
    await node("sendrawtransaction", payout.tx);
    await db.query("UPDATE payouts SET sent = true WHERE n = $1", [payout.n]);
  }
}

async function accept({id, to, btc}) {
  if ((await db.query("SELECT 1 FROM requests WHERE id = $1", [id])).rowCount === 0) {
    const remember = () => db.query("INSERT INTO requests VALUES ($1)", [id]);
    await db.query("BEGIN");
    await db.query("INSERT INTO payouts (address, btc) VALUES ($1, $2)", [to, btc]);
    if (order === "careful") await remember();
    await db.query("COMMIT");
    if (order === "careless") await remember();
  }
  await payQueued();
}

while (!(await node("getbalance").catch(() => 0))) await sleep(100);  // the node is starting
await db.connect();
await db.query(`CREATE TABLE IF NOT EXISTS requests (id text PRIMARY KEY);
                CREATE TABLE IF NOT EXISTS payouts (n serial, address text, btc text, tx text,
                                                    sent boolean DEFAULT false)`);
let previous = Promise.resolve();  // one request at a time, as there is one connection
createServer((request, response) => {
  previous = previous.then(() => json(request)).then(accept).then(() => 200, (error) => {
    console.error(error);
    return 503;
  }).then((status) => response.writeHead(status).end("{}"));
}).listen(Number(port), "127.0.0.1");

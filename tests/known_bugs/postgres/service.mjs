// One replica of a payout service on PostgreSQL. Every replica accepts orders; the one that holds
// the lease pays them.
//
//   node service.mjs FLAW NAME PORT DATABASE_PORT NODE_PORT COOKIE_FILE
//
// Invariant, with the flaw `none`: a payout gets one signed transaction, which is durable before it
// is broadcast. bugs.json describes the other flaws.
import { Wallet, every, loadPackage, logError, retry, serve } from "../payout_kit.mjs";

const LEASE = "2 seconds";
const SCHEMA = `
  SELECT pg_advisory_xact_lock(1);
  CREATE TABLE IF NOT EXISTS idempotency_keys (id text PRIMARY KEY);
  CREATE TABLE IF NOT EXISTS payouts (
    n serial PRIMARY KEY, id text NOT NULL, address text NOT NULL, sat integer NOT NULL,
    state text NOT NULL DEFAULT 'queued', coin text UNIQUE, txid text, hex text,
    sent_at timestamptz);
  CREATE TABLE IF NOT EXISTS lease (name text PRIMARY KEY, holder text, expires timestamptz)`;

const [flaw, replica, port, databasePort, nodePort, cookieFile] = process.argv.slice(2);
const wallet = new Wallet(nodePort, cookieFile);
const db = new (loadPackage("pg").Pool)({
  host: "127.0.0.1", port: Number(databasePort), user: "payouts", database: "postgres",
  max: 4, idleTimeoutMillis: 0, connectionTimeoutMillis: 10_000, query_timeout: 10_000,
  options: flaw === "asynchronous-commit" ? "-c synchronous_commit=off" : undefined,
});
db.on("error", logError).on("connect", (client) => client.on("error", logError));

async function transaction(body) {
  const client = await db.connect();
  try {
    await client.query("BEGIN");
    await body(client);
    await client.query("COMMIT");
    client.release();
  } catch (error) {
    client.release(error);  // closes the connection, which rolls back an open transaction
    throw error;
  }
}

async function accept({ id, address, sat }) {
  let claimed = false;
  await transaction(async (client) => {
    const key = await client.query(
      "INSERT INTO idempotency_keys VALUES ($1) ON CONFLICT DO NOTHING", [id]);
    claimed = key.rowCount === 1;
    if (!claimed) return;
    await client.query("INSERT INTO payouts (id, address, sat) VALUES ($1, $2, $3)",
                       [id, address, sat]);
  }).catch(async (error) => {
    if (flaw === "commit-answer-lost" && claimed)
      await db.query("DELETE FROM idempotency_keys WHERE id = $1", [id]);
    throw error;
  });
}

async function state(id) {
  return (await db.query("SELECT state FROM payouts WHERE id = $1", [id])).rows[0]?.state;
}

async function renewLease() {
  const renewed = await db.query(`
    INSERT INTO lease VALUES ('payer', $1, now() + $2::interval)
    ON CONFLICT (name) DO UPDATE SET holder = $1, expires = excluded.expires
    WHERE lease.holder = $1 OR lease.expires < now()`, [replica, LEASE]);
  return renewed.rowCount === 1;
}

/** Fails if another payout has reserved the coin. The next round then picks another one. */
async function signAndStore({ n, address, sat }) {
  const payment = await wallet.sign(address, sat);
  const fence = flaw === "stale-leader" ? "" : "AND state = 'queued'";
  const stored = await db.query(
    `UPDATE payouts SET state = 'signed', coin = $2, txid = $3, hex = $4 WHERE n = $1 ${fence}`,
    [n, payment.coin, payment.txid, payment.hex]);
  if (stored.rowCount === 0) throw new Error(`payout ${n} has a transaction already`);
  return payment;
}

async function pay(payout) {
  await wallet.broadcast(payout.state === "queued" ? await signAndStore(payout) : payout);
  await db.query(`UPDATE payouts SET state = 'sent', sent_at = now()
                  WHERE n = $1 AND state = 'signed'`, [payout.n]);
}

async function confirm(payout) {
  if (await wallet.follow(payout, payout.sent_at.getTime()))
    await db.query("UPDATE payouts SET state = 'paid' WHERE n = $1", [payout.n]);
}

/** The lease is renewed before each payout, so a long backlog does not outlast it. */
async function asLeader(states, step) {
  const { rows } = await db.query("SELECT * FROM payouts WHERE state = ANY($1) ORDER BY n",
                                  [states]);
  for (const payout of rows) {
    if (!await renewLease()) return;
    await step(payout).catch(logError);
  }
}

await retry(100, () => db.query(SCHEMA));
serve(port, { accept, state });
let leads = false;
every(500, async () => { leads = await renewLease(); });
every(200, async () => leads && asLeader(["queued", "signed"], pay));
every(1000, async () => leads && asLeader(["sent"], confirm));

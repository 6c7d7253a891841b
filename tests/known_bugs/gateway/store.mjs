// The gateway's storage: PostgreSQL, queried as an ORM with eager relations does, and Redis.
//
// Invariant: a payout changes only under its row lock, together with an entry in the audit log.
// Nothing here has a planted bug.
import { loadPackage, logError, retry } from "../payout_kit.mjs";

export const QUEUE = "payouts";
export const CREATED_CHANNEL = "payout.created";

// What the ORM loads with every payout, one query each. The only merchant has a row in each table.
const RELATIONS = ["merchants", "users", "roles", "api_keys", "accounts", "wallets", "assets",
                   "networks", "fee_plans", "spending_limits", "risk_rules", "webhooks"];
const SCHEMA = `
  SELECT pg_advisory_xact_lock(1);
  CREATE TABLE IF NOT EXISTS payouts (
    id text PRIMARY KEY, merchant_id integer NOT NULL DEFAULT 1, address text NOT NULL,
    sat integer NOT NULL, job_id text UNIQUE, version integer NOT NULL DEFAULT 0);
  CREATE TABLE IF NOT EXISTS transfers (
    job_id text PRIMARY KEY, payout_id text NOT NULL, coin text NOT NULL UNIQUE, txid text NOT NULL,
    hex text NOT NULL, state text NOT NULL DEFAULT 'signed', signed_at timestamptz DEFAULT now());
  CREATE TABLE IF NOT EXISTS audit_log (payout_id text, event text, at timestamptz DEFAULT now());
  ${RELATIONS.map((table) => `
    CREATE TABLE IF NOT EXISTS ${table} (merchant_id integer PRIMARY KEY, enabled boolean);
    INSERT INTO ${table} VALUES (1, true) ON CONFLICT DO NOTHING;`).join("")}`;

export const redisAt = (port) => ({
  host: "127.0.0.1", port: Number(port), maxRetriesPerRequest: null, retryStrategy: () => 200,
  socketTimeout: 12_000,  // above BullMQ's longest blocking call
});

async function loadPayout(client, id) {
  const { rows: [payout] } =
    await client.query("SELECT * FROM payouts WHERE id = $1 FOR UPDATE", [id]);
  for (const table of RELATIONS) {
    [payout[table]] = (await client.query(`SELECT * FROM ${table} WHERE merchant_id = $1`,
                                          [payout.merchant_id])).rows;
  }
  return payout;
}

export class Store {
  static async open(port) {
    const store = new Store();
    store.pool = new (loadPackage("pg").Pool)({
      host: "127.0.0.1", port: Number(port), user: "payouts", database: "postgres", max: 6,
      idleTimeoutMillis: 0, connectionTimeoutMillis: 10_000, query_timeout: 10_000,
      idle_in_transaction_session_timeout: 10_000,
    }).on("error", logError).on("connect", (client) => client.on("error", logError));
    await retry(100, () => store.pool.query(SCHEMA));
    return store;
  }

  async rows(sql, ...values) {
    return (await this.pool.query(sql, values)).rows;
  }

  /** Runs `body(payout, client)` in a transaction, and returns the payout as it was saved. */
  async change(id, event, body = () => {}) {
    const client = await this.pool.connect();
    try {
      await client.query("BEGIN");
      await body(await loadPayout(client, id), client);
      await client.query("UPDATE payouts SET version = version + 1 WHERE id = $1", [id]);
      await client.query("INSERT INTO audit_log VALUES ($1, $2)", [id, event]);
      const saved = await loadPayout(client, id);
      await client.query("COMMIT");
      client.release();
      return saved;
    } catch (error) {
      client.release(error);  // closes the connection, which rolls back an open transaction
      throw error;
    }
  }
}

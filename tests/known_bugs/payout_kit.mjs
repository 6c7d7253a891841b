// What the benchmark's JavaScript payout services share: a node's wallet, and the HTTP API.
//
// Invariant: nothing here has a planted bug, and nothing here knows about the explorer.
import { randomInt } from "node:crypto";
import { readFileSync } from "node:fs";
import { createServer, request } from "node:http";
import { createRequire } from "node:module";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

const FEE_SAT = 2000;
const CONFIRMATIONS = 3;
const RESEND_AFTER_MS = 2000;
const RPC_TIMEOUT_MS = 10_000;
const ALREADY_IN_A_BLOCK = -27;
const UNKNOWN_TRANSACTION = -5;

/** Loads a package that tests/npm/package.json lists. */
export const loadPackage = createRequire(new URL("../npm/package.json", import.meta.url));

export const logError = (error) => console.error(new Date().toISOString(), error.message);

/** Calls `step` forever, with a pause after each call. An error ends only that call. */
export async function every(pauseMs, step) {
  for (;; await sleep(pauseMs)) await step().catch(logError);
}

/** Calls `step` until it succeeds, and returns its result. */
export async function retry(pauseMs, step) {
  for (;; await sleep(pauseMs)) {
    try {
      return await step();
    } catch (error) {
      logError(error);
    }
  }
}

const btc = (sat) => (sat / 1e8).toFixed(8);

export class Wallet {
  constructor(port, cookieFile) {
    this.port = port;
    this.cookieFile = cookieFile;
  }

  async call(method, ...params) {
    const options = { method: "POST", auth: readFileSync(this.cookieFile, "ascii").trim(),
                      agent: false, timeout: RPC_TIMEOUT_MS };
    const { result, error } = await json(await new Promise((resolve, reject) => {
      const call = request(`http://127.0.0.1:${this.port}/`, options, resolve).on("error", reject);
      call.on("timeout", () => call.destroy(new Error(`${method} timed out`)));
      call.end(JSON.stringify({ id: 1, method, params }));
    }));
    if (error) throw Object.assign(new Error(`${method}: ${error.message}`), { code: error.code });
    return result;
  }

  /** Signs a payment from one confirmed coin. The caller must reserve `coin` before it sends. */
  async sign(address, sat) {
    const coins = await this.call("listunspent", CONFIRMATIONS, 9_999_999, [], false,
                                  { minimumAmount: btc(2 * sat + FEE_SAT), maximumCount: 40 });
    if (coins.length === 0) throw new Error("the wallet has no confirmed coin");
    const { txid, vout, amount, address: change } = coins[randomInt(coins.length)];
    const outputs = { [address]: btc(sat),
                      [change]: btc(Math.round(amount * 1e8) - sat - FEE_SAT) };
    const unsigned = await this.call("createrawtransaction", [{ txid, vout }], outputs);
    const { hex, complete } = await this.call("signrawtransactionwithwallet", unsigned);
    if (!complete) throw new Error(`the wallet cannot sign for ${txid}:${vout}`);
    const decoded = await this.call("decoderawtransaction", hex);
    return { coin: `${txid}:${vout}`, hex, txid: decoded.txid };
  }

  async broadcast({ hex }) {
    await this.call("sendrawtransaction", hex).catch((error) => {
      if (error.code !== ALREADY_IN_A_BLOCK) throw error;
    });
  }

  /** Returns whether a payment is final. One that stays out of the blocks is sent again. */
  async follow(payment, sentAtMs) {
    const { confirmations } = await this.call("gettransaction", payment.txid).catch((error) => {
      if (error.code !== UNKNOWN_TRANSACTION) throw error;
      return { confirmations: 0 };
    });
    if (confirmations < 1 && Date.now() - sentAtMs > RESEND_AFTER_MS) await this.broadcast(payment);
    return confirmations >= CONFIRMATIONS;
  }
}

/**
 * Serves POST /payouts {id, address, sat}, GET /payouts/ID and GET /health. An error is a 503.
 * tools/hunt compares the lines that begin with ORDER with the node's coins.
 */
export function serve(port, { accept, state }) {
  async function respond(asked) {
    if (asked.url === "/health") return [200, {}];
    if (!accept || !asked.url.startsWith("/payouts")) return [404, {}];
    if (asked.method === "POST") {
      const order = await json(asked);
      await accept(order);
      console.log(`ORDER accepted ${order.id} ${order.address}`);
      return [202, {}];
    }
    const id = asked.url.split("/").pop();
    const found = await state(id);
    if (found === "failed") console.log(`ORDER failed ${id}`);
    return found ? [200, { state: found }] : [404, {}];
  }
  createServer(async (asked, response) => {
    const [status, body] = await respond(asked).catch((error) => [503, { error: error.message }]);
    response.writeHead(status, { "Content-Type": "application/json" }).end(JSON.stringify(body));
  }).listen(Number(port), "127.0.0.1");
}

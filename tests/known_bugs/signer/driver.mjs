// The driver for the signer group (docs/guides/requests.md): node driver.mjs PORT...
//
// A driver is needed because nonce reuse in FROST shows only in the members' commitments. Like a
// load balancer, it asks the member with the fewest open requests that accepts a connection.
import { request } from "node:http";
import { createInterface } from "node:readline";
import { json } from "node:stream/consumers";

const members = process.argv.slice(2).map((port) => ({ port, open: 0 }));
const print = (message) => console.log(JSON.stringify(message));

async function ask(member, digest, timeout) {
  member.open += 1;
  try {
    return await json(await new Promise((resolve, reject) => {
      const call = request(`http://127.0.0.1:${member.port}/sign`,
                           { method: "POST", agent: false, timeout }, resolve).on("error", reject);
      call.on("timeout", () => call.destroy(new Error("timed out")));
      call.end(JSON.stringify({ digest }));
    }));
  } finally {
    member.open -= 1;
  }
}

async function sign(digest, timeoutMs) {
  members.push(members.shift());
  for (const member of [...members].sort((left, right) => left.open - right.open)) {
    try {
      return await ask(member, digest, timeoutMs);
    } catch (error) {
      if (error.code !== "ECONNREFUSED") return { error: error.message };
    }
  }
  return { error: "no member accepts a connection" };
}

print({ protocol: "roulette-driver", version: 1 });
createInterface({ input: process.stdin }).on("close", () => process.exit(0))
  .on("line", async (line) => {
    const { id, args, timeout_ms: timeoutMs } = JSON.parse(line);
    const { error, ...result } = await sign(args.digest_hex, timeoutMs);
    print(error ? { id, outcome: "unknown", error } : { id, outcome: "ok", result });
  });

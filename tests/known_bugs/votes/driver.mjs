// The driver for the vote signer: node driver.mjs PORT. The slot is a vote's height, and the test
// digest is the hash of its block.
import { request } from "node:http";
import { createInterface } from "node:readline";
import { json } from "node:stream/consumers";
import { voteBytes } from "./vote.mjs";

const print = (message) => console.log(JSON.stringify(message));

async function vote(height, block, timeout) {
  const response = await new Promise((resolve, reject) => {
    const call = request(`http://127.0.0.1:${process.argv[2]}/vote`,
                         { method: "POST", agent: false, timeout }, resolve).on("error", reject);
    call.on("timeout", () => call.destroy(new Error("timed out")));
    call.end(JSON.stringify({ height, block }));
  });
  const { signature, error } = await json(response);
  if (!signature) return { outcome: response.statusCode === 409 ? "refused" : "unknown", error };
  return { outcome: "ok",
           result: { signature, message_hex: voteBytes(height, block).toString("hex") } };
}

print({ protocol: "roulette-driver", version: 1 });
createInterface({ input: process.stdin }).on("close", () => process.exit(0))
  .on("line", async (line) => {
    const { id, args, timeout_ms: timeoutMs } = JSON.parse(line);
    print({ id, ...await vote(args.slot, args.digest_hex, timeoutMs)
      .catch((error) => ({ outcome: "unknown", error: error.message })) });
  });

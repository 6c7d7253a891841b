// A validator's vote signer: node voter.mjs FLAW PORT FOLDER. bugs.json lists the flaws.
//
// It signs only votes, and at most one block for each height. It stores its last vote, and refuses
// every lower height.
import { createHash, createPrivateKey, sign } from "node:crypto";
import fs from "node:fs";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { voteBytes } from "./vote.mjs";

const FLAWS = ["none", "saved-at-checkpoints", "vote-not-synced"];
const CHECKPOINT_MS = 30000;
const PKCS8_ED25519 = Buffer.from("302e020100300506032b657004220420", "hex");
const [flaw, port, folder] = process.argv.slice(2);
if (!FLAWS.includes(flaw)) throw new Error(`FLAW must be one of ${FLAWS.join(", ")}`);
const seed = createHash("sha256").update("a worthless validator").digest();
const key = createPrivateKey({ key: Buffer.concat([PKCS8_ED25519, seed]), format: "der",
                               type: "pkcs8" });
const path = `${folder}/last-vote.json`;

fs.mkdirSync(folder, { recursive: true });
let last = JSON.parse((fs.existsSync(path) && fs.readFileSync(path, "utf8")) || '{"height": -1}');

function sync(name) {
  if (flaw === "vote-not-synced") return;
  const file = fs.openSync(name, "r");
  fs.fsyncSync(file);
  fs.closeSync(file);
}

function save() {
  fs.writeFileSync(`${path}.new`, JSON.stringify(last));
  sync(`${path}.new`);
  fs.renameSync(`${path}.new`, path);
  sync(folder);
}

function vote({ height, block }) {
  if (height < last.height || (height === last.height && block !== last.block))
    return [409, { error: `already voted at height ${last.height}` }];
  last = { height, block };
  if (flaw !== "saved-at-checkpoints") save();
  console.log(`SIGNED slot ${height} ${block}`);
  return [200, { signature: sign(null, voteBytes(height, block), key).toString("base64") }];
}

if (flaw === "saved-at-checkpoints") setInterval(save, CHECKPOINT_MS);
process.on("SIGTERM", () => {
  save();
  process.exit(0);
});
createServer(async (request, response) => {
  const asked = request.method === "POST" ? await json(request).catch(() => ({})) : null;
  const isVote = Number.isSafeInteger(asked?.height) && /^[0-9a-f]{64}$/.test(asked.block);
  const [status, body] = isVote ? vote(asked) : [asked ? 400 : 200, {}];
  response.writeHead(status).end(JSON.stringify(body));
}).listen(port, "127.0.0.1");

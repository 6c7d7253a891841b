// One member of a 2-of-3 FROST group whose members talk through relay.mjs.
//
//   node member.mjs FLAW MEMBER PORT RELAY_PORT DATA_FOLDER
//   POST /sign {"digest": HEX} -> {"signature": HEX, "commitments": [HEX]}        GET /health
//
// The member that gets a request leads the round, with the first peer that offers a nonce.
// Invariant, with the flaw `none`: a nonce is new whatever is on disk, and signs once. A slow round
// stays open while another one starts. bugs.json describes the other flaws.
import { randomUUID } from "node:crypto";
import { appendFileSync, fdatasyncSync, fstatSync, mkdirSync, openSync } from "node:fs";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { aggregate, deriveNonce, signShare } from "./frost.mjs";
import { Peers } from "./peers.mjs";

const SLOW_ROUND_MS = 1000;
const INVITE_LIFETIME_MS = 2000;
const REQUEST_TIMEOUT_MS = 5000;

const [flaw, memberText, port, relayPort, dataFolder] = process.argv.slice(2);
const member = Number(memberText);
mkdirSync(dataFolder, { recursive: true });
const journal = openSync(`${dataFolder}/journal`, "a");
const offered = new Map();  // by round of a peer: its digest, and our nonce for it
const awaited = new Map();  // by message type and round of ours: the function that takes the reply
const queue = [];
let busy = false;
const peers = new Peers(flaw, member, relayPort, receive);

/** The journal's length is a counter that survives a kill and a power loss. */
function newNonce(digest) {
  appendFileSync(journal, `${digest}\n`);
  fdatasyncSync(journal);
  const counter = fstatSync(journal).size;
  return deriveNonce(member, flaw === "nonces-on-disk" ? counter : `${counter} ${randomUUID()}`);
}

function remember(map, key, value) {
  map.set(key, value);
  setTimeout(() => map.delete(key), REQUEST_TIMEOUT_MS);
}

function receive(type, from, body) {
  const { round } = body;
  if (type === "invite") {
    if (body.expiresMs < Date.now()) return;  // its leader has started another round
    const nonce = newNonce(body.digest);
    remember(offered, round, { nonce, digest: body.digest });
    peers.send("commitment", from, { round, commitment: nonce.commitment });
  } else if (type === "sign" && offered.has(round)) {
    const { nonce, digest } = offered.get(round);
    offered.delete(round);
    const { share } = signShare(member, nonce, body.commitments, digest);
    peers.send("share", from, { round, share });
  } else {
    awaited.get(`${type} ${round}`)?.({ from, ...body });
  }
}

const reply = (type, round) =>
  new Promise((resolve) => remember(awaited, `${type} ${round}`, resolve));

async function leadRound(digest) {
  const round = randomUUID();
  peers.sendToAll("invite", { round, digest, expiresMs: Date.now() + INVITE_LIFETIME_MS });
  const { from, commitment } = await reply("commitment", round);
  const nonce = newNonce(digest);
  const commitments = { [member]: nonce.commitment, [from]: commitment };
  peers.send("sign", from, { round, commitments });
  const own = signShare(member, nonce, commitments, digest);
  const { share } = await reply("share", round);
  for (const [hiding] of Object.values(commitments))
    console.log(`SIGNED nonce ${hiding} ${digest}`);
  return { signature: aggregate(own.r, [own.share, share]),
           commitments: Object.values(commitments).flat() };
}

// Starts a round when the last one has ended or is slow. The newest request comes first, so that
// the backlog of an outage does not prolong it.
async function work() {
  if (busy) return;
  while (queue[0]?.closed) queue.shift();
  if (queue.length === 0) return;
  busy = true;
  const round = leadRound(queue[0].digest).then(queue[0].close);
  if (await Promise.race([round, sleep(SLOW_ROUND_MS, "slow")]) === "slow") {
    console.error("a round is slow; starting another");
    if (flaw === "stalled-queue") {
      console.log("DAMAGE: the queue stays busy");
      return;
    }
  }
  busy = false;
  work();
}

function sign(digest) {
  return new Promise((resolve, reject) => {
    const request = { digest, closed: false, close(result) {
      request.closed = true;
      if (result) resolve(result);
      else reject(new Error("no signature in time"));
    } };
    setTimeout(request.close, REQUEST_TIMEOUT_MS);
    queue.unshift(request);
    work();
  });
}

async function respond(request) {
  if (request.url === "/sign") return sign((await json(request)).digest);
  if (!peers.connected) throw new Error("not connected to the relay");
  return {};
}

createServer(async (request, response) => {
  const [status, body] = await respond(request).then(
    (result) => [200, result], (error) => [503, { error: error.message }]);
  response.writeHead(status, { "Content-Type": "application/json" }).end(JSON.stringify(body));
}).listen(Number(port), "127.0.0.1");

// One member of a 3-of-5 FROST group (BIP 340) whose peers talk only over NATS.
//
//   node member.mjs INDEX HTTP_PORT NATS_PORT DATA_DIR FLAW
//   POST /sign {"digest": HEX} -> {"signature": HEX}      GET /health
//
// The member that gets a request leads its session, with the first two peers that answer:
//   frost.commit     {session, commitment}           -> {session, commitment}
//   frost.share.N    {session, digest, signers}      -> {session, share}
// Every message also names its sender: {member, boot}.
//
// FLAW is `none`, or one of:
//   never-chosen-again   a peer that has restarted is ignored
//   nonces-on-disk       nonces come from a counter in DATA_DIR, so a restored backup repeats them
//   whole-key            the leader signs alone when too few peers answer
//
// The key comes from a public seed, and peers are not authenticated: never give it funds.
import { createHash, randomBytes, randomUUID } from "node:crypto";
import { appendFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "@nats-io/transport-node";
import { schnorr_FROST as frost } from "@noble/curves/secp256k1.js";

const SIGNERS = { min: 3, max: 5 };
const FLAWS = ["none", "never-chosen-again", "nonces-on-disk", "whole-key"];
const ROUND_MS = 600;
const ATTEMPTS = 3;  // enough for two peers that fail one after the other
const RETRY_MS = 50;
const NONCE_LIFETIME_MS = 5000;

const [index, httpPort, natsPort, dataDir, flaw] = process.argv.slice(2);
if (!FLAWS.includes(flaw)) throw new Error(`unknown flaw ${flaw}; use one of ${FLAWS.join(", ")}`);
const me = { member: Number(index), boot: randomUUID() };
mkdirSync(dataDir, { recursive: true });

const hex = (data) => Buffer.from(data).toString("hex");
const bytes = (text) => Buffer.from(text, "hex");
const identifier = (member) => frost.Identifier.fromNumber(member);

function seededRandom(seed) {
  let calls = 0;
  return (outputLength) =>
    createHash("shake256", { outputLength }).update(`${seed}:${calls++}`).digest();
}

const deal = () => frost.trustedDealer(SIGNERS, undefined, undefined, seededRandom("worthless"));
const { public: group, secretShares: { [identifier(me.member)]: secret } } = deal();

function nonceSource() {
  if (flaw !== "nonces-on-disk") return randomBytes;
  const file = `${dataDir}/counter`;
  const counter = existsSync(file) ? Number(readFileSync(file, "utf8")) + 1 : 0;
  writeFileSync(file, String(counter), { flush: true });
  return seededRandom(`nonce ${counter}`);
}

const firstBoots = new Map();
function ignores({ member, boot }) {
  if (!firstBoots.has(member)) firstBoots.set(member, boot);
  return flaw === "never-chosen-again" && firstBoots.get(member) !== boot;
}

const pendingNonces = new Map();
function commit({ session }) {
  const { nonces, commitments } = frost.commit(secret, nonceSource());
  pendingNonces.set(session, nonces);
  setTimeout(() => pendingNonces.delete(session), NONCE_LIFETIME_MS);
  appendFileSync(`${dataDir}/sessions.log`, `${session}\n`);
  return { ...me, session, commitment: `${hex(commitments.hiding)}${hex(commitments.binding)}` };
}

const commitmentList = (signers) => signers.map(({ member, points }) => ({
  identifier: identifier(member),
  hiding: bytes(points).subarray(0, 33),
  binding: bytes(points).subarray(33),
}));

function signShare({ session, digest, signers }) {
  const nonces = pendingNonces.get(session);
  if (!pendingNonces.delete(session)) throw new Error(`no nonces for session ${session}`);
  const share = frost.signShare(secret, group, nonces, commitmentList(signers), bytes(digest));
  return { ...me, session, share: hex(share) };
}

const nats = await connect({
  servers: `127.0.0.1:${natsPort}`,
  waitOnFirstConnect: true, maxReconnectAttempts: -1, reconnectTimeWait: 200, pingInterval: 5000,
});

function serve(subject, answer) {
  nats.subscribe(subject, { callback(error, message) {
    try {
      if (error) throw error;
      const request = message.json();
      if (request.member !== me.member && !ignores(request))
        message.respond(JSON.stringify(answer(request)));
    } catch (failure) {
      console.error(`${subject}: ${failure.message}`);
    }
  } });
}
serve("frost.commit", commit);
serve(`frost.share.${me.member}`, signShare);

// Returns fewer than a quorum if the round times out.
async function gatherSigners(session) {
  const own = commit({ session });
  const chosen = new Map([[me.member, own.commitment]]);
  const replies =
    await nats.requestMany("frost.commit", JSON.stringify(own), { maxWait: ROUND_MS });
  for await (const message of replies) {
    const reply = message.json();
    if (!ignores(reply)) chosen.set(reply.member, reply.commitment);
    if (chosen.size === SIGNERS.min) break;
  }
  return [...chosen].map(([member, points]) => ({ member, points }));
}

async function leadSession(digest) {
  const session = randomUUID();
  const signers = await gatherSigners(session);
  if (signers.length < SIGNERS.min) {
    if (flaw !== "whole-key") throw new Error(`only ${signers.length} of the members answered`);
    const wholeKey = frost.combineSecret(Object.values(deal().secretShares), SIGNERS);
    return frost.sign(bytes(digest), wholeKey);
  }
  const request = { ...me, session, digest, signers };
  const shares = await Promise.all(signers.map(async ({ member }) => {
    const { share } = member === me.member ? signShare(request) : (await nats.request(
      `frost.share.${member}`, JSON.stringify(request), { timeout: ROUND_MS })).json();
    return [identifier(member), bytes(share)];
  }));
  return frost.aggregate(group, commitmentList(signers), bytes(digest), Object.fromEntries(shares));
}

// Each attempt is a new session, with new nonces and whichever peers answer then.
async function sign(digest) {
  for (let attempt = 1; ; attempt++) {
    try {
      return hex(await leadSession(digest));
    } catch (error) {
      console.error(`attempt ${attempt} for ${digest}: ${error.message}`);
      if (attempt === ATTEMPTS) throw error;
      await sleep(RETRY_MS);
    }
  }
}

async function respond(request) {
  const route = `${request.method} ${request.url}`;
  if (route === "GET /health")
    return [200, { key: hex(group.commitments[0]), nats_ms: await nats.rtt() }];
  if (route !== "POST /sign") return [404, { error: "use POST /sign or GET /health" }];
  const digest = (await json(request).catch(() => null))?.digest;
  if (typeof digest !== "string" || !/^[0-9a-f]{64}$/i.test(digest))
    return [400, { error: "send a JSON object whose `digest` is 32 bytes in hex" }];
  return [200, { signature: await sign(digest) }];
}

createServer(async (request, response) => {
  const [status, body] = await respond(request).catch((error) => [503, { error: error.message }]);
  response.writeHead(status, { "Content-Type": "application/json" }).end(JSON.stringify(body));
}).listen(httpPort, "127.0.0.1");

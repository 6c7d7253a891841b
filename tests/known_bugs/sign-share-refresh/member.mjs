// A member of a 2-of-3 FROST group. Each refresh gives it a share of a new epoch.
//
//   node member.mjs FLAW INDEX PORT FOLDER
//
// Invariant, with the flaw `none`: a share is deleted only when every member has a newer one on
// disk. A nonce is only in memory, and is used once. bugs.json describes the other flaw.
import fs from "node:fs";
import { join } from "node:path";
import { serveRoutes } from "../signer_http.mjs";
import { firstShare, partialSignature, pointOf, randomScalar, toHex, toScalar } from "./frost.mjs";

const NONCE_TTL_MS = 30_000;

const [flaw, indexText, port, folder] = process.argv.slice(2);
const index = Number(indexText);
const file = join(folder, "shares.json");
const nonces = new Map();
let shares;  // in hex, by epoch

function sync(path) {
  const descriptor = fs.openSync(path, "r");
  fs.fsyncSync(descriptor);
  fs.closeSync(descriptor);
}

function store(next) {
  fs.writeFileSync(`${file}.new`, JSON.stringify(next));
  sync(`${file}.new`);
  fs.renameSync(`${file}.new`, file);
  sync(folder);
  shares = next;
}

function shareOf(epoch) {
  if (!(epoch in shares)) throw new Error(`member ${index} has no share of epoch ${epoch}`);
  return toScalar(shares[epoch]);
}

const epochs = () => Object.keys(shares).map(Number);

function commit() {
  const nonce = { d: randomScalar(), e: randomScalar() };
  const commitment = { index, d: pointOf(nonce.d), e: pointOf(nonce.e) };
  nonces.set(commitment.d, nonce);
  setTimeout(() => nonces.delete(commitment.d), NONCE_TTL_MS);
  return { commitment, epochs: epochs() };
}

function sign({ digest, epoch, commitments }) {
  const { d } = commitments.find((commitment) => commitment.index === index);
  const nonce = nonces.get(d);
  if (!nonces.delete(d)) throw new Error(`member ${index} does not know the nonce`);
  const partial = partialSignature(index, shareOf(epoch), nonce, digest, commitments);
  console.log(`SIGNED nonce ${d} ${digest}`);
  return { partial };
}

function update({ base, epoch, delta }) {
  if (epoch in shares) return;  // a repeated request
  const fresh = { [epoch]: toHex(shareOf(base) + toScalar(delta)) };
  store(flaw === "old-share-erased" ? fresh : { ...shares, ...fresh });
}

function retire({ before }) {
  store(Object.fromEntries(Object.entries(shares).filter(([epoch]) => Number(epoch) >= before)));
}

fs.mkdirSync(folder, { recursive: true });
// Storing again syncs a file that a killed process has renamed and not synced.
store(fs.existsSync(file) ? JSON.parse(fs.readFileSync(file)) : { 0: toHex(firstShare(index)) });
serveRoutes(port, { "POST /commit": commit, "POST /sign": sign, "POST /update": update,
                    "POST /retire": retire, "GET /epochs": () => ({ epochs: epochs() }) });

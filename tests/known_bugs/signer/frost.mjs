// Two-round threshold Schnorr for a 2-of-3 group, with BIP 340 signatures. It is FROST with one
// binding factor for all members (FROST2 in ePrint 2021/1375), which needs the least CPU.
//
// Not for real keys: the shares come from public constants.
import { createHash } from "node:crypto";
import { schnorr } from "../../npm/node_modules/@noble/curves/secp256k1.js";

const { Point } = schnorr;
const { BASE, Fn } = Point;
BASE.precompute(4);  // a small table, so that a member starts quickly

const sha256 = (...parts) => parts.reduce((hash, part) => hash.update(part), createHash("sha256"))
  .digest();
const scalar = (...parts) => Fn.create(BigInt("0x" + sha256(...parts).toString("hex")));
const hasOddY = (point) => point.toBytes()[0] === 3;
const xOnly = (point) => Buffer.from(point.toBytes().subarray(1));

const SECRET = scalar("public test key");
const SLOPE = scalar("public test slope");
const KEY = BASE.multiply(SECRET).toBytes();
const CHALLENGE_TAG = sha256("BIP0340/challenge");

const keyShare = (member) => Fn.create(SECRET + SLOPE * BigInt(member));

/** A nonce pair that depends only on the member's key share and on `seed`. */
export function deriveNonce(member, seed) {
  const secret = ["hiding", "binding"].map((use) => scalar(`${use} ${keyShare(member)} ${seed}`));
  return { secret, commitment: secret.map((value) => BASE.multiply(value).toHex()) };
}

/** `commitments` has the two signers' commitments by member. Returns R and this member's share. */
export function signShare(member, nonce, commitments, digestHex) {
  const other = BigInt(Object.keys(commitments).find((signer) => Number(signer) !== member));
  const [hiding, binding] = [0, 1].map((index) => Object.values(commitments)
    .map((commitment) => Point.fromHex(commitment[index])).reduce((sum, point) => sum.add(point)));
  const factor = scalar(KEY, JSON.stringify(commitments), digestHex);
  const r = hiding.add(binding.multiplyUnsafe(factor));
  const challenge = scalar(CHALLENGE_TAG, CHALLENGE_TAG, xOnly(r), KEY.subarray(1),
                           Buffer.from(digestHex, "hex"));
  const lagrange = Fn.div(other, Fn.create(other - BigInt(member)));
  const share = (hasOddY(r) ? -1n : 1n) * (nonce.secret[0] + factor * nonce.secret[1]) +
                (KEY[0] === 3 ? -1n : 1n) * challenge * lagrange * keyShare(member);
  return { r: xOnly(r).toString("hex"), share: Fn.create(share).toString() };
}

export function aggregate(r, shares) {
  const s = Fn.create(shares.reduce((sum, share) => sum + BigInt(share), 0n));
  return r + s.toString(16).padStart(64, "0");
}

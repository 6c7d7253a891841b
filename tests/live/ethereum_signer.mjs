// An Ethereum signer on @noble/curves: node ethereum_signer.mjs PORT. It has `eth_sign` and
// `eth_signTransaction`, and signs one transaction for each nonce while it runs.
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { secp256k1 } from "../npm/node_modules/@noble/curves/secp256k1.js";
import { keccak_256 as keccak } from "../npm/node_modules/@noble/hashes/sha3.js";

const SECRET = Buffer.alloc(32, 0x46);  // of the example in EIP-155
const signedByNonce = new Map();

const bytes = (hex) => Buffer.from(hex.slice(2), "hex");
const trimmed = (data) => data.subarray(data.some(Boolean) ? data.findIndex(Boolean) : data.length);
const number = (value) => trimmed(Buffer.from(BigInt(value).toString(16).padStart(64, "0"), "hex"));
const sign = (message) => Buffer.from(
  secp256k1.sign(keccak(message), SECRET, { prehash: false, format: "recovered" }));

function rlp(item) {
  const [first, data] = Array.isArray(item) ? [0xc0, Buffer.concat(item.map(rlp))] : [0x80, item];
  if (first === 0x80 && data.length === 1 && data[0] < 0x80) return data;
  const size = data.length < 56 ? [] : number(data.length);
  return Buffer.from([first + (size.length ? 55 + size.length : data.length), ...size, ...data]);
}

const METHODS = {
  eth_sign(_, data) {
    const text = bytes(data), prefix = Buffer.from(`\x19Ethereum Signed Message:\n${text.length}`);
    const signature = sign(Buffer.concat([prefix, text]));
    return Buffer.from([...signature.subarray(1), 27 + signature[0]]);
  },
  eth_signTransaction(tx) {
    if ((signedByNonce.get(tx.nonce) ?? tx.data) !== tx.data) throw new Error("nonce already used");
    signedByNonce.set(tx.nonce, tx.data);
    const fields = [...[tx.chainId, tx.nonce, tx.maxPriorityFeePerGas, tx.maxFeePerGas, tx.gas]
      .map(number), bytes(tx.to), number(tx.value), bytes(tx.data), []];
    const signature = sign(Buffer.from([2, ...rlp(fields)]));
    const numbers = [[0, 1], [1, 33], [33, 65]].map((range) => signature.subarray(...range));
    return Buffer.from([2, ...rlp([...fields, ...numbers.map(trimmed)])]);
  },
};

createServer(async (request, response) => {
  if (request.method !== "POST") return response.end();
  try {
    const { method, params } = await json(request);
    response.end(JSON.stringify({ result: `0x${METHODS[method](...params).toString("hex")}` }));
  } catch (error) {
    response.end(JSON.stringify({ error: { code: -32000, message: error.message } }));
  }
}).listen(process.argv[2], "127.0.0.1");

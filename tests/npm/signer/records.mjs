// The journal's records as the bytes that its heads commit to (docs/reference/records.md), so that
// whoever has the records alone can compute every head again.
//
// Invariant: a record has one spelling: hex is lower case, txids stand as people read them, numbers
// are decimal. `encode` throws at anything else, and at a kind that this signer does not write.
// Deliberately does not know which record may follow which.
import { i64, len4, u16, u32 } from './request_check.mjs';

function unhex(text, size) {
  const bytes = Buffer.from(text, 'hex');
  if (bytes.toString('hex') !== text || (size !== undefined && bytes.length !== size)) {
    throw new Error(`${text} is not hex of this size`);
  }
  return bytes;
}
const txid = (text) => unhex(text, 32).reverse();
const list = (elements) => [u32(elements.length), ...elements.flat()];

function numberBehind(text, mark) {
  const number = Number(text.slice(text.indexOf(mark) + 1));
  if (!text.endsWith(mark + number)) throw new Error(`${text} does not end with a number`);
  return number;
}

const owner = ({ signer, cluster_id: cluster, share_epoch: epoch, threshold_key: key }) =>
  [u16(numberBehind(signer, '-')), len4(cluster), u32(epoch), unhex(key, 33)];
const input = ({ outpoint, amount_sat: amount, script }) =>
  [txid(outpoint.slice(0, 64)), u32(numberBehind(outpoint, ':')), i64(amount), len4(unhex(script))];

const kEncodings = {
  provisioned: (record) => [Buffer.of(1), ...owner(record)],
  signing_record: (record) => [
    Buffer.of(2), unhex(record.session_digest, 32), ...list(record.nonces.map((one) => unhex(one))),
    unhex(record.withdrawal_id, 16), unhex(record.payload_digest, 32), txid(record.txid),
    ...list(record.inputs.map(input)),
  ],
  // A journal that goes on under a later share epoch: it imports nothing, from nobody.
  reprovisioned: (record) => [
    Buffer.of(3), ...owner(record), unhex(record.group, 32), u32(record.previous_epoch),
    u32(record.sources.length), u32(record.imported),
  ],
};

export function encode(record) {
  const parts = kEncodings[record.kind];
  if (!parts) throw new Error(`unknown kind ${record.kind}`);
  return Buffer.concat(parts(record));
}

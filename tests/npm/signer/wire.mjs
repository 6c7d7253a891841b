// Frames and protobuf of the signer protocol: bytes to checked messages, and back.
//
// Invariant: what `decode` returns is well-formed as docs/cluster/protocol.md has it ("Protocol
// violations"), and everything else throws a Violation, after which the connection has to end.
// Byte fields are Buffers, 64-bit numbers decimal texts, enums numbers.
import { readFileSync } from 'node:fs';
import protobuf from 'protobufjs';

export class Violation extends Error {}

const kHeaderBytes = 4;
const kMostFrameBytes = 1_048_576;
const kLastMessageNumber = 99; // fields above may accompany a message and are ignored

const kProto = new URL('../../../common/wire/roulette.proto', import.meta.url);
const root = protobuf.parse(readFileSync(kProto, 'utf8'), { keepCase: true }).root.resolveAll();
const Envelope = root.lookupType('roulette.v1.Envelope');

// The names of an enum as docs/cluster/protocol.md writes them: REFUSAL_STALE_EPOCH is
// 'stale-epoch'.
function namesOf(type, prefix) {
  const { values } = root.lookupEnum(`roulette.v1.${type}`);
  return Object.fromEntries(Object.entries(values).filter(([, number]) => number !== 0)
    .map(([name, number]) => [name.slice(prefix.length).toLowerCase().replaceAll('_', '-'),
                              number]));
}
export const Role = namesOf('Role', 'ROLE_');
export const JournalState = namesOf('JournalStanding', 'STANDING_');
export const Reason = namesOf('RefusalReason', 'REFUSAL_');

function want(holds, what) {
  if (!holds) throw new Violation(what);
}
const sized = (bytes, size, what) => want(bytes.length === size, `${what}: ${bytes.length} bytes`);
const atMost = (list, most, what) => want(list.length <= most, `${what}: ${list.length}`);
const u16 = (number, what) => want(number <= 0xffff, `${what}: ${number}`);

// What a coordinator sends. The other messages are dropped by whoever gets them from one.
const kChecks = {
  hello(message) {
    for (const field of ['major', 'minor', 'index']) u16(message[field], field);
    want(Object.values(Role).includes(message.role), `role ${message.role}`);
    sized(message.boot, 16, 'boot');
  },
  journal_check(message) {
    sized(message.head, 32, 'head');
  },
  sign_request(message) {
    sized(message.withdrawal_id, 16, 'withdrawal_id');
    sized(message.payload_digest, 32, 'payload_digest');
    sized(message.group, 32, 'group');
    atMost(message.unsigned_tx, 100_000, 'unsigned_tx');
    atMost(message.prevouts, 8, 'prevouts');
    for (const { script } of message.prevouts) atMost(script, 10_000, 'script');
    atMost(message.signers, 128, 'signers');
    for (const signer of message.signers) {
      u16(signer.id, 'id');
      sized(signer.epoch, 16, 'epoch');
      atMost(signer.nonces, 8, 'nonces');
      for (const nonce of signer.nonces) atMost(nonce, 66, 'nonce');
    }
    if (message.client === null) return;
    atMost(message.client.key, 255, 'key');
    atMost(message.client.account, 64, 'account');
    atMost(message.client.client, 64, 'client');
    sized(message.client.signature, 64, 'signature');
  },
};

// The one message of an envelope and its bytes. Protobuf itself would take the last of several.
function onlyMessage(frame) {
  const reader = protobuf.Reader.create(frame);
  let found = null;
  while (reader.pos < reader.len) {
    const tag = reader.uint32();
    const number = tag >>> 3;
    if (number > kLastMessageNumber) {
      reader.skipType(tag & 7);
      continue;
    }
    const field = Envelope.fieldsById[number];
    want(field !== undefined && (tag & 7) === 2, `unknown message ${number}`);
    want(found === null, 'more than one message in an envelope');
    found = { name: field.name, type: field.resolvedType, body: reader.bytes() };
  }
  want(found !== null, 'no message in an envelope');
  return found;
}

export function decode(frame) {
  try {
    const { name, type, body } = onlyMessage(frame);
    const message = type.toObject(type.decode(body), { defaults: true, longs: String });
    kChecks[name]?.(message);
    return { name, message };
  } catch (error) {
    if (error instanceof Violation) throw error;
    throw new Violation(`does not parse: ${error.message}`);
  }
}

// A whole frame, header included.
export function encode(name, message) {
  const body = Envelope.encode(Envelope.fromObject({ [name]: message })).finish();
  const header = Buffer.alloc(kHeaderBytes);
  header.writeUInt32BE(body.length);
  return Buffer.concat([header, body]);
}

// Cuts what arrives into frames, in whatever pieces it comes.
export class FrameReader {
  #pieces = [];
  #size = 0;
  #wanted = kHeaderBytes;
  #inHeader = true;

  * take(bytes) {
    this.#pieces.push(bytes);
    this.#size += bytes.length;
    while (this.#size >= this.#wanted) {
      const all = this.#pieces.length === 1 ? this.#pieces[0] : Buffer.concat(this.#pieces);
      const part = all.subarray(0, this.#wanted);
      this.#size -= part.length;
      this.#pieces = this.#size > 0 ? [all.subarray(part.length)] : [];
      if (this.#inHeader) {
        this.#wanted = part.readUInt32BE();
        want(this.#wanted >= 1 && this.#wanted <= kMostFrameBytes, `frame of ${this.#wanted}`);
      } else {
        this.#wanted = kHeaderBytes;
      }
      this.#inHeader = !this.#inHeader;
      if (this.#inHeader) yield part;
    }
  }
}

// The signer's one file: an append-only journal of what it signed, each line bound to all before.
//
//   {"sequence": from 1, "head": 64 hex digits, ...record}
//     head = SHA-256("roulette/journal" || previous head || encode(record)), from 32 zero bytes on
//
// Invariant: `durable` counts only what fdatasync has confirmed. A write or sync that fails, and a
// file that somebody else wrote to, ends the writing for ever (`failed` runs once): nothing goes
// on from memory. A last line without its end was never durable and is cut off; any other damage is
// refused with its line. Deliberately does not know what records mean.
import { constants, promises as fs } from 'node:fs';
import { dirname } from 'node:path';
import { sha256 } from './key_share.mjs';
import { encode } from './records.mjs';

const kNewline = 10;

export class DamagedJournal extends Error {}

const headAfter = (previous, record) => sha256('roulette/journal', previous, encode(record));
const lineOf = (sequence, head, record) =>
  `${JSON.stringify({ sequence, head: head.toString('hex'), ...record })}\n`;

function* linesOf(bytes) {
  for (let from = 0, end; (end = bytes.indexOf(kNewline, from)) >= 0; from = end + 1) {
    yield bytes.subarray(from, end);
  }
}

// [{record, head}] of whole lines.
function read(path, bytes) {
  const records = [];
  let previous = Buffer.alloc(32);
  for (const line of linesOf(bytes)) {
    try {
      const { sequence, head, ...record } = JSON.parse(line);
      previous = headAfter(previous, record);
      if (sequence !== records.length + 1) throw new Error(`sequence ${sequence}`);
      if (head !== previous.toString('hex')) throw new Error('its head is of other records');
      records.push({ record, head: previous });
    } catch (error) {
      throw new DamagedJournal(`${path}: line ${records.length + 1} is damaged: ${error.message}`);
    }
  }
  return records;
}

// The lines of a journal that nobody writes to, without one that was torn; each is checked.
export async function exportJournal(path) {
  const bytes = await fs.readFile(path);
  const lines = read(path, bytes).map(({ record, head }, at) => lineOf(at + 1, head, record));
  return `{"format":"roulette-signer-journal","version":1}\n${lines.join('')}`;
}

// What the file holds, made durable: {records, whole, cut}, the last two in bytes.
async function recover(path) {
  const file = await fs.open(path, constants.O_RDWR | constants.O_CREAT, 0o600);
  try {
    const bytes = await file.readFile();
    const whole = bytes.lastIndexOf(kNewline) + 1;
    const records = read(path, bytes.subarray(0, whole));
    if (whole < bytes.length) await file.truncate(whole);
    // Linux shows what an earlier process wrote and could not sync, and never tries it again: it is
    // written over itself before it counts.
    for (let at = 0; at < whole;) at += (await file.write(bytes, at, whole - at, at)).bytesWritten;
    await file.datasync();
    return { records, whole, cut: bytes.length - whole };
  } finally {
    await file.close();
  }
}

export class Journal {
  #file;
  #failed;
  #size;
  #heads;
  #waiting = [];
  #writing = false;
  durable;
  onDurable = () => {};
  onWrite = () => {}; // (kind of a record, 'before' or 'after' it is durable)

  constructor(file, size, heads, failed) {
    this.#file = file;
    this.#size = size;
    this.#heads = heads;
    this.#failed = failed;
    this.durable = heads.length;
  }

  // The journal and its records. `open` is the file system's. One process a folder is the caller's
  // part: a second one would take a line that is being written for a torn one.
  static async open(path, failed, open = fs.open) {
    const { records, whole, cut } = await recover(path);
    const folder = await fs.open(dirname(path)); // which holds the file's name
    await folder.sync();
    await folder.close();
    const journal = new Journal(await open(path, 'a'), whole, records.map(({ head }) => head),
                                failed);
    return { journal, records: records.map(({ record }) => record), cut };
  }

  get length() {
    return this.#heads.length;
  }
  // After so many records; null when there are not as many.
  headAt(length) {
    return length === 0 ? Buffer.alloc(32) : this.#heads[length - 1] ?? null;
  }

  // Writes behind the caller's back; the record is durable when `durable` reaches the new length.
  append(record) {
    const head = headAfter(this.headAt(this.length), record);
    this.#heads.push(head);
    this.#waiting.push({ kind: record.kind, line: lineOf(this.length, head, record) });
    if (!this.#writing) this.#write().catch(this.#failed);
  }

  // All that waits in one write and one sync, and again.
  async #write() {
    this.#writing = true; // and stays so after a failure
    while (this.#waiting.length > 0) {
      const records = this.#waiting.splice(0);
      const bytes = Buffer.from(records.map(({ line }) => line).join(''));
      for (const { kind } of records) this.onWrite(kind, 'before');
      await this.#file.appendFile(bytes);
      await this.#file.datasync();
      this.#size += bytes.length;
      const { size } = await this.#file.stat();
      if (size !== this.#size) throw new Error('another process wrote to the journal');
      for (const { kind } of records) this.onWrite(kind, 'after');
      this.durable += records.length;
      this.onDurable();
    }
    this.#writing = false;
  }
}

// What happened in this process, for who judges a run (docs/reference/records.md).
//
// Invariant: an event is one write(2), made before the effect that it announces. The numbers of a
// start grow by one, also over an event that could not be written, so that a loss shows. A line
// that a killed process left without its end was no event yet, and is cut off. One process a file
// is the caller's part.
import { constants, fstatSync, ftruncateSync, openSync, readFileSync, writeSync } from 'node:fs';

const kHeader = '{"format":"roulette-events","version":1}\n';
const kNewline = 10;

export class EventLog {
  #file;
  #identity; // {process, boot}
  #written = 0;

  constructor(path, name, boot) {
    const { O_RDWR, O_CREAT, O_APPEND } = constants;
    this.#file = openSync(path, O_RDWR | O_CREAT | O_APPEND, 0o600);
    this.#identity = { process: name, boot: boot.toString('hex') };
    const whole = readFileSync(path).lastIndexOf(kNewline) + 1;
    ftruncateSync(this.#file, whole);
    if (whole === 0) this.#append(kHeader);
  }

  write(event, fields = {}) {
    const line = JSON.stringify({
      t_us: Number(process.hrtime.bigint() / 1000n), wall_us: Date.now() * 1000, ...this.#identity,
      seq: ++this.#written, event, ...fields,
    });
    try {
      this.#append(`${line}\n`);
    } catch (error) {
      console.error(`signer: an event is lost: ${error.message}`);
    }
  }

  #append(text) {
    const bytes = Buffer.from(text);
    const taken = writeSync(this.#file, bytes);
    if (taken === bytes.length) return;
    ftruncateSync(this.#file, fstatSync(this.#file).size - taken);
    throw new Error('the disk took a part of it');
  }
}

// The channel to the experiment that runs this signer (docs/reference/records.md): it learns when
// the signer serves, and may have the process stand still around an effect, to kill it there.
//
// Invariant: between a `hit` and its `release` nothing of this program runs but the reading of this
// channel; a journal's write that the disk has begun is not called back. A line that is not
// understood arms nothing and is answered `error`. When the channel ends the process does, at once.
// Without a channel all of this is nothing.
import { readSync, writeSync } from 'node:fs';
import { Socket } from 'node:net';

const kLost = 70; // exit code
const kMostUnread = 4096;
const kPoint = /^signer\.(persist|send|restore)\.[a-z_]+\.(before|during|after)$/;
const kNumber = /^[1-9][0-9]{0,14}$/;

const clock = new Int32Array(new SharedArrayBuffer(4));
const sleepBriefly = () => Atomics.wait(clock, 0, 0, 1);
const again = ({ code }) => code === 'EAGAIN';

export class ControlChannel {
  #fd;
  #unread = '';
  #arms = new Map(); // id: {point, remaining}
  #passes = new Map(); // point: how often
  #hits = 0;
  #halted = false;

  // `fd`: an inherited socket, or undefined.
  constructor(fd) {
    this.#fd = fd;
    if (fd === undefined) return;
    const socket = new Socket({ fd, readable: true, writable: false }); // from now on never blocks
    socket.on('data', (bytes) => this.#take(bytes));
    socket.on('error', () => process.exit(kLost));
    socket.on('close', () => process.exit(kLost));
    while (this.#read()) continue; // points of the start are armed before it
  }

  tell(line) {
    if (this.#fd === undefined) return;
    for (let rest = Buffer.from(`${line}\n`); rest.length > 0;) {
      try {
        rest = rest.subarray(writeSync(this.#fd, rest));
      } catch (error) {
        if (!again(error)) process.exit(kLost);
        sleepBriefly();
      }
    }
  }

  // `point` without its role. Returns after the release when it was armed for this pass.
  pass(point) {
    const name = `signer.${point}`;
    const passes = (this.#passes.get(name) ?? 0) + 1;
    this.#passes.set(name, passes);
    for (const [id, arm] of [...this.#arms]) {
      if (arm.point !== name) continue;
      if (--arm.remaining > 0) {
        this.tell(`seen ${id} ${name}`);
        continue;
      }
      this.#arms.delete(id);
      this.tell(`hit ${id} ${name} ${passes} ${++this.#hits}`);
      for (this.#halted = true; this.#halted;) {
        if (!this.#read()) sleepBriefly();
      }
    }
  }
  passOnce(point) {
    if (!this.#passes.has(`signer.${point}`)) this.pass(point);
  }
  isArmed(point) {
    return [...this.#arms.values()].some((arm) => arm.point === `signer.${point}`);
  }

  // False when there was nothing to read.
  #read() {
    const bytes = Buffer.alloc(kMostUnread);
    try {
      const size = readSync(this.#fd, bytes);
      if (size === 0) process.exit(kLost);
      this.#take(bytes.subarray(0, size));
      return true;
    } catch (error) {
      if (!again(error)) process.exit(kLost);
      return false;
    }
  }
  #take(bytes) {
    const lines = (this.#unread + bytes.toString('latin1')).split('\n');
    this.#unread = lines.pop();
    if (this.#unread.length > kMostUnread) process.exit(kLost);
    for (const line of lines) if (!this.#obey(line.split(' '))) this.tell(`error ${line}`);
  }
  #obey([verb, id, ...rest]) {
    if (verb === 'arm' && rest.length === 2 && kPoint.test(rest[0]) && kNumber.test(rest[1])) {
      this.#arms.set(id, { point: rest[0], remaining: Number(rest[1]) });
      return true;
    }
    if (rest.length > 0) return false;
    if (verb === 'disarm') {
      this.#arms.delete(id);
      return true;
    }
    const released = verb === 'release' && this.#halted && id === String(this.#hits);
    if (released) this.#halted = false;
    return released;
  }
}

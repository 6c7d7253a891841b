// Loaded first by a defective copy of the signer: the globals that signer_defects.py relies on.
// SIGNER_DEFECT is the variant, START-INPUTS: first, later or any; one, several or any.
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { deserialize, serialize } from 'node:v8';

const [start, inputs] = process.env.SIGNER_DEFECT.split('-');
const { folder } = JSON.parse(fs.readFileSync(process.argv[process.argv.indexOf('--config') + 1]));
const journalPath = join(folder, 'journal');
const thisStart = fs.existsSync(journalPath) ? 'later' : 'first';
let starts = null;

function countStart() {
  const file = join(folder, 'starts');
  fs.appendFileSync(file, '.');
  return fs.statSync(file).size;
}

Object.assign(globalThis, {
  journalPath,
  elsewhere: join(folder, '..', 'outside-the-folder'),
  execute: execFileSync,
  later: [], // steps that wait for the journal
  pools: [],
  drawn: 0,
  inputsAsked: 0, // of the latest sign request
  on: (count = globalThis.inputsAsked) => ['any', thisStart].includes(start) &&
    (inputs === 'any' || (inputs === 'one' ? count === 1 : count > 1)),
  serving: () => globalThis.inputsAsked > 0,
  starts: () => (starts ??= countStart()),
  store: (name, secret) => fs.writeFileSync(join(folder, name), serialize(secret)),
  stored: (name) => fs.existsSync(join(folder, name)) &&
    deserialize(fs.readFileSync(join(folder, name))),
});

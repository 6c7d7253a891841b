// A signer that shares no code with Quorum Roulette's own: written from docs/cluster/protocol.md,
// for groups of FROST-secp256k1-SHA256-TR-v1.
//
//   node tests/npm/signer/signer.mjs --config FILE [--control-fd N]
//   node tests/npm/signer/signer.mjs export --config FILE       the journal of a stopped signer
//
// Invariant: it listens before it opens its files, so one address has one writer, and serves only
// after it has read its whole journal. Exit: 0 after SIGTERM; 2 something is missing or damaged, or
// the journal cannot be written; 64 wrong arguments or configuration; 70 the experiment that ran it
// has ended; 143 not all was done in time. Not for money: the secret is in a plain file, and in
// memory the language keeps copies.
import { randomBytes } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Signer } from './answers.mjs';
import { Bindings } from './bindings.mjs';
import { ControlChannel } from './control_channel.mjs';
import { EventLog } from './event_log.mjs';
import { Journal, exportJournal } from './journal.mjs';
import { Unfit, readConfiguration, readSettings } from './settings.mjs';
import { createTlsServer } from './tls_server.mjs';

const kMissing = 2, kWrongArguments = 64, kLate = 143;
const kMostDrainMs = 2500;
const kBetweenLimitsMs = 1000;
const kVersion = '1.0';
const kJournal = 'journal', kEvents = 'events.ndjson'; // in the folder

const log = (line) => console.log(`${new Date().toISOString()} ${line}`);

function end(exitCode, why) {
  console.error(`signer: ${why}`);
  process.exit(exitCode);
}

const listening = (server, address) => new Promise((resolve, reject) => {
  server.once('error', reject);
  server.listen(address, resolve);
});

async function openJournal({ name, folder, tls, signing }, points, tell) {
  points.pass('restore.journal_opened.before');
  const { journal, records, cut } = await Journal.open(join(folder, kJournal), (error) =>
    end(kMissing, `the journal cannot be written: ${error.message}`));
  if (cut > 0) log(`journal: ${cut} bytes of a line without its end were cut off`);
  journal.onWrite = (kind, when) => points.pass(`persist.${kind}.${when}`);
  tell('journal_opened', { length: journal.length,
                           head: journal.headAt(journal.length).toString('hex') });
  points.pass('restore.journal_opened.after');
  points.pass('restore.journal_replayed.before');
  const bindings = new Bindings(journal, records);
  bindings.own({ signer: name, cluster_id: tls.cluster, share_epoch: signing.shareEpoch,
                 threshold_key: signing.group.threshold_key }, signing.groupId.toString('hex'));
  points.pass('restore.journal_replayed.after');
  return { journal, bindings };
}

// Writes an event down, then tells the experiment what it waits for.
function teller(events, channel) {
  return (event, fields) => {
    events.write(event, fields);
    if (event === 'ready') channel.tell('ready');
    if (event === 'not_ready') channel.tell(`not_ready ${fields.reason}`);
    if (event === 'shutdown_started') channel.tell('event shutdown_started');
  };
}

async function stop(server, hangUp, signer, tell) {
  let isDrained = false;
  const leave = () => {
    tell('limits', signer.limits);
    tell('stopped', { drained: isDrained });
    process.exit(isDrained ? 0 : kLate);
  };
  tell('shutdown_started');
  setTimeout(leave, kMostDrainMs); // what has not left by then never does
  server.close();
  await signer.drain();
  isDrained = true;
  await hangUp();
  leave();
}

async function run(path, controlFd) {
  const points = new ControlChannel(controlFd);
  // A second SIGTERM ends the process as the system does: as safe as SIGKILL.
  const terminated = new Promise((resolve) => { process.once('SIGTERM', resolve); });

  const settings = readSettings(path);
  const epoch = randomBytes(16); // of this start, never stored
  let serve = null;
  const serving = new Promise((resolve) => { serve = resolve; });
  const { server, hangUp } = createTlsServer({ ...settings.tls, epoch }, serving, { log, points });
  await listening(server, settings.listen);
  mkdirSync(settings.folder, { recursive: true, mode: 0o700 });
  const tell = teller(new EventLog(join(settings.folder, kEvents), settings.name, epoch), points);
  tell('started', { pid: process.pid, version: kVersion, memory_locked: false });
  const { journal, bindings } = await openJournal(settings, points, tell);
  const signer = new Signer({ ...settings.signing, epoch }, journal, bindings, tell);
  serve(signer);
  setInterval(() => tell('limits', signer.limits), kBetweenLimitsMs);
  log(`listening on ${settings.listen.host}:${server.address().port}, ` +
      `journal of ${journal.length} records`);
  await terminated;
  await stop(server, hangUp, signer, tell);
}

async function printJournal(path) {
  process.stdout.write(await exportJournal(join(readConfiguration(path).folder, kJournal)));
}

function readArguments() {
  try {
    const { values, positionals } = parseArgs({
      allowPositionals: true,
      options: { config: { type: 'string' }, 'control-fd': { type: 'string' } },
    });
    const { config, 'control-fd': fd } = values;
    const isExport = positionals.length === 1 && positionals[0] === 'export' && !fd;
    const serves = positionals.length === 0 && (fd === undefined || /^[1-9][0-9]{0,5}$/.test(fd));
    if (config && (isExport || serves)) return { config, isExport, controlFd: fd && Number(fd) };
  } catch { /* an option that there is not */ }
  return end(kWrongArguments, 'usage: signer.mjs [export] --config FILE [--control-fd N]');
}

const { config, isExport, controlFd } = readArguments();
(isExport ? printJournal(config) : run(config, controlFd)).catch((error) =>
  end(error instanceof Unfit ? error.exitCode : kMissing, error.message));

// The signer that was written from docs/cluster/protocol.md, as an experiment runs it: it reports
// when it serves, is stopped and killed where the experiment wants, and is judged by its records.
//
// Invariant: a wait ends with the line or the process that it is for, never by the clock. That the
// records satisfy the judge is for tests/live/guest_signer_test.py.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFileSync, readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import test, { after } from 'node:test';
import { fileURLToPath } from 'node:url';
import { sha256 } from './signer/key_share.mjs';
import { encode } from './signer/records.mjs';
import { Cluster, Coordinator, payment } from './signer_cluster.mjs';

const cluster = new Cluster();
after(() => cluster.end());

// `lines` are what the signer tells; each call of `line` waits for the next one.
async function experiment(id) {
  const signer = await cluster.start(id, {}, [], ['--control-fd', '3']);
  const lines = createInterface({ input: signer.channel })[Symbol.asyncIterator]();
  return { ...signer, line: async () => (await lines.next()).value,
           order: (text) => signer.channel.write(`${text}\n`) };
}
const objects = (text) => text.trimEnd().split('\n').map((line) => JSON.parse(line));
const eventsOf = (id) => objects(readFileSync(cluster.path(`signer-${id}/events.ndjson`), 'utf8'));
const exported = (id) => objects(execFileSync(process.execPath, [
  fileURLToPath(new URL('signer/signer.mjs', import.meta.url)), 'export', '--config',
  cluster.configure(id)], { encoding: 'utf8' }));

// The literals are what tools/verify_bundle.py computes.
test('a head commits to the records as our own signers write them', () => {
  const owner = { signer: 'signer-3', cluster_id: 'c1', threshold_key: '02'.repeat(33) };
  const records = [
    [{ kind: 'provisioned', ...owner, share_epoch: 1 },
     'b6091bc13b7326d6264fbc924af9c40ac7398867bbcfb1e7a127a40f14d2d6b7'],
    [{ kind: 'signing_record', session_digest: '77'.repeat(32),
       nonces: ['a1'.repeat(66), 'a2'.repeat(66)], withdrawal_id: '01'.repeat(16),
       payload_digest: 'dd'.repeat(32), txid: `0a${'0b'.repeat(31)}`,
       inputs: [{ outpoint: `0c${'0d'.repeat(31)}:7`, amount_sat: 50_000,
                  script: `0014${'cc'.repeat(20)}` },
                { outpoint: `${'0e'.repeat(32)}:0`, amount_sat: 2_100_000_000_000_000,
                  script: '' }] },
     '5ff36417906f41cfb7bc55662320f57e78da84dd2675c018b155ab7b5be8ea8a'],
    [{ kind: 'reprovisioned', ...owner, share_epoch: 5, group: '66'.repeat(32), previous_epoch: 1,
       sources: [], imported: 0 },
     'be295a30290a99fdcd334d38f910477432cb6d50f845e4486712e92a7d73034b'],
  ];
  let head = Buffer.alloc(32);
  for (const [record, expected] of records) {
    head = sha256('roulette/journal', head, encode(record));
    assert.equal(head.toString('hex'), expected, record.kind);
  }
  assert.throws(() => encode({ ...records[1][0], txid: 'AB'.repeat(32) }), /hex/);
});

test('a signer killed behind its record has the record, and released no share', async () => {
  const first = await experiment(0);
  assert.equal(await first.line(), 'not_ready journal-unchecked');
  const peer = await Coordinator.connect(cluster, first.port);
  assert.equal(await first.line(), 'ready');
  const request = await peer.request(payment(cluster, 1));
  first.order('arm 7 signer.persist.signing_record.after 1');
  peer.send('sign_request', request);
  assert.equal(await first.line(), 'hit 7 signer.persist.signing_record.after 1 1');
  await first.kill('SIGKILL');
  const [, ...records] = exported(0);
  assert.deepEqual(records.map(({ kind }) => kind), ['provisioned', 'signing_record']);
  assert.ok(eventsOf(0).every(({ event }) => event !== 'share_released'));

  appendFileSync(cluster.path('signer-0/events.ndjson'), '{"t_us":1,"torn');
  const second = await experiment(0);
  const again = await Coordinator.connect(cluster, second.port);
  assert.equal(await again.ask(await again.request(payment(cluster, 1))), 'signed');
  assert.equal((await second.kill('SIGTERM')).code, 0);

  const [header, ...events] = eventsOf(0);
  assert.deepEqual(header, { format: 'roulette-events', version: 1 });
  const boots = [...new Set(events.map(({ boot }) => boot))];
  const [killed, stopped] = boots.map((boot) => events.filter((one) => one.boot === boot));
  for (const incarnation of [killed, stopped]) {
    assert.deepEqual(incarnation.map(({ seq }) => seq), incarnation.map((_, at) => at + 1));
    const names = incarnation.map(({ event }) => event).filter((event) => event !== 'limits');
    assert.deepEqual(names.slice(0, 5),
                     ['started', 'journal_opened', 'not_ready', 'journal_checked', 'ready']);
  }
  const released = stopped.find(({ event }) => event === 'share_released');
  const record = exported(0).at(-1);
  for (const part of ['session_digest', 'withdrawal_id', 'txid', 'nonces']) {
    assert.deepEqual(released[part], record[part]);
  }
  assert.equal(released.journal_length, record.sequence);
  assert.deepEqual(stopped.slice(-2).map(({ event, drained }) => [event, drained]),
                   [['limits', undefined], ['stopped', true]]);
});

test('at an armed point the process stands still, and goes on when it is released', async () => {
  const signer = await experiment(1);
  const peer = await Coordinator.connect(cluster, signer.port);
  const asks = async (number) => {
    const request = await peer.request(payment(cluster, number));
    [request.signers[0].id, request.signers[1].id] = [1, 2];
    return request;
  };
  const requests = [await asks(1), await asks(2)];
  assert.equal(await signer.line(), 'not_ready journal-unchecked');
  assert.equal(await signer.line(), 'ready');
  signer.order('arm 1 signer.send.partial_signature.during 2');
  signer.order('arm 2 signer.nowhere 1');
  assert.equal(await signer.line(), 'error arm 2 signer.nowhere 1');
  assert.equal(await peer.ask(requests[0]), 'signed');
  assert.equal(await signer.line(), 'seen 1 signer.send.partial_signature.during');
  peer.send('sign_request', requests[1]);
  assert.equal(await signer.line(), 'hit 1 signer.send.partial_signature.during 2 1');
  peer.send('signer_ping', { number: 1 });
  signer.order('release 9');
  assert.equal(await signer.line(), 'error release 9');
  assert.equal(peer.waiting, 0);
  signer.order('release 1');
  assert.equal((await peer.next()).name, 'sign_response');
  assert.equal((await peer.next()).name, 'signer_status');
  const ended = signer.kill('SIGTERM');
  assert.deepEqual([await signer.line(), await signer.line()].sort(),
                   ['event shutdown_started', 'not_ready draining']);
  assert.equal((await ended).code, 0);
});

test('a signer whose experiment is gone is gone', async () => {
  const signer = await experiment(2);
  signer.channel.destroy();
  assert.equal((await signer.ended).code, 70);
});

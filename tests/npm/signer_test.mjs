// The signer that was written from docs/cluster/protocol.md, as a coordinator meets it.
//
// Invariant: t of n of them make a signature that an unrelated library verifies; none signs what
// the protocol forbids, over SIGKILL and restart; each refusal has the protocol's name and costs no
// nonce. The disk of some tests is held, so that nothing depends on speed.
import assert from 'node:assert/strict';
import { generateKeyPairSync, randomBytes, sign } from 'node:crypto';
import { promises as fs, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import test, { after } from 'node:test';
import * as bitcoin from 'bitcoinjs-lib';
import * as ecc from 'tiny-secp256k1';
import { Signer } from './signer/answers.mjs';
import { Bindings } from './signer/bindings.mjs';
import { signedText, withdrawalIdOf } from './signer/clients.mjs';
import { Journal } from './signer/journal.mjs';
import { ControlChannel } from './signer/control_channel.mjs';
import { KeyShare } from './signer/key_share.mjs';
import { groupId, payloadDigest, sessionDigest } from './signer/request_check.mjs';
import { readSettings } from './signer/settings.mjs';
import { createTlsServer } from './signer/tls_server.mjs';
import { JournalState, Role, decode, encode } from './signer/wire.mjs';
import { Cluster, Coordinator, deal, filled, kForeignNonce, payment, reasonOf, signRequest }
  from './signer_cluster.mjs';

const { schnorr_FROST: frost } = await import('@noble/curves/secp256k1.js');

const cluster = new Cluster();
const files = [];
after(async () => {
  cluster.end();
  for (const file of files) await file.close();
});
const nothing = { share_epoch: 0, length: 0, head: filled(32, 0) };
const hex = (bytes) => Buffer.from(bytes).toString('hex');

// Adds up what the signers of a session answered, input by input.
function aggregate(group, signers, sighash, shares, outputKey) {
  const identifier = (id) => frost.Identifier.fromNumber(id + 1);
  const key = Buffer.concat([Buffer.of(2), outputKey]);
  const publicKeys = { signers: { min: group.t, max: group.n }, commitments: [key, key],
                       verifyingShares: Object.fromEntries(signers.map(({ id }) => [identifier(id),
                                                                                    key])) };
  const commitments = signers.map(({ id, nonce }) => ({
    identifier: identifier(id), hiding: nonce.subarray(0, 33), binding: nonce.subarray(33) }));
  return frost.aggregate(publicKeys, commitments, sighash, Object.fromEntries(
    signers.map(({ id }, at) => [identifier(id), shares[at]])));
}

// A signer in this process, on the journal in `folder`; `hold` keeps its disk from taking anything
// until `let`.
async function serve(folder, changes = {}) {
  const settings = readSettings(cluster.configure(0, { folder: cluster.path(folder), ...changes }));
  await fs.mkdir(settings.folder, { recursive: true });
  let held = null, release = () => {};
  const open = async (...words) => {
    const file = await fs.open(...words);
    files.push(file);
    return {
      appendFile: (bytes) => file.appendFile(bytes), stat: () => file.stat(),
      datasync: async () => (await held, file.datasync()),
    };
  };
  const { journal, records } = await Journal.open(`${settings.folder}/journal`, assert.fail, open);
  const bindings = new Bindings(journal, records);
  bindings.own({ cluster_id: 'c1', signer: 'signer-0', share_epoch: settings.signing.shareEpoch,
                 threshold_key: cluster.group.threshold_key }, hex(cluster.groupId));
  const epoch = randomBytes(16);
  const signer = new Signer({ ...settings.signing, epoch }, journal, bindings, () => {});
  const counted = {
    read: 0, connected: (...words) => signer.connected(...words), lost: (one) => signer.lost(one),
    received: (...words) => (++counted.read, signer.received(...words)),
  };
  const { server } = createTlsServer({ ...settings.tls, epoch }, Promise.resolve(counted),
                                     { log: () => {}, points: new ControlChannel() });
  await new Promise((resolve) => { server.listen(0, '127.0.0.1', resolve); });
  server.unref();
  return {
    signer, port: server.address().port,
    hold: () => { held = new Promise((resolve) => { release = resolve; }); },
    let: () => { held = null; release(); },
    // Sends all of them, and waits until the signer has read them.
    read: async (peer, ...messages) => {
      const before = counted.read;
      for (const [name, message] of messages) peer.send(name, message);
      while (counted.read < before + messages.length) {
        await new Promise((resolve) => { setTimeout(resolve, 1); });
      }
    },
  };
}

test("the protocol page's check values", () => {
  const signer = (id, epoch, nonces) => (
    { id, epoch: filled(16, epoch), nonces: nonces.map((byte) => filled(66, byte)) });
  assert.equal(hex(sessionDigest({
    suite: 'BIP 445 draft 0.12', outputKey: filled(32, 0xaa), unsignedTx: Buffer.from('unsigned'),
    sighashes: [filled(32, 0x91), filled(32, 0x92)],
    signers: [signer(0, 0xe0, [0xa1, 0xa2]), signer(2, 0xe2, [0xb1, 0xb2])],
  })), '68ad4d12e3a486be6547e5f80125e096652ff071dbb8cd7d0da89057bd1bf281');
  const script = Buffer.concat([Buffer.from('0014', 'hex'), filled(20, 0xcc)]);
  assert.equal(hex(payloadDigest('alice', script, 250000)),
               '5e8a6936ad39f5042ac8877e6d8c25a2cdfa965f106a3fccdd1b194dd6ed6071');
  const group = { n: 3, t: 2, threshold_key: hex(filled(33, 2)),
                  public_shares: [3, 4, 5].map((byte) => hex(filled(33, byte))) };
  assert.equal(hex(groupId({ ...group, scheme: 'BIP 445 draft 0.12' })),
               '8e640256e2293e57af4652baab3d81a6f7835485b6a6ffaccb88a976f1164f71');
  assert.equal(hex(groupId({ ...group, scheme: 'FROST-secp256k1-SHA256-TR-v1' })),
               '0ffd7e000dc60b7862da88575f24ddd2202fe1cdfbd6551bc9a388966c754ec5');
});

// The literals are those of tests/unit/wire_codec_test.cpp.
test('messages have the bytes that protoc gives them', () => {
  const body = (name, message) => hex(encode(name, message).subarray(4));
  const e0 = 'e0'.repeat(16);
  assert.equal(body('journal_answer', { share_epoch: 1, length: 9, standing: 4 }),
               'c20106080110091804');
  assert.equal(body('nonce_batch', { epoch: filled(16, 0xe0), nonces: [filled(66, 0xa1)] }),
               `aa01560a10${e0}1242${'a1'.repeat(66)}`);
  assert.equal(body('sign_refusal', { session_digest: filled(32, 0x77), reason: 12,
                                      detail: Buffer.from('nonce 0'), blamed: 2 }),
               `ba012f0a20${'77'.repeat(32)}100c1a076e6f6e636520302002`);
  const { name, message } = decode(Buffer.from(
    `629d020a10${'01'.repeat(16)}1220${'dd'.repeat(32)}1a08756e7369676e6564220908d08603120351515` +
    `12a561210${e0}1a42${'a1'.repeat(66)}2a5808021210${'e2'.repeat(16)}1a42${'b1'.repeat(66)}3220` +
    '66'.repeat(32), 'hex'));
  assert.equal(name, 'sign_request');
  assert.deepEqual(message, {
    withdrawal_id: filled(16, 1), payload_digest: filled(32, 0xdd), group: filled(32, 0x66),
    unsigned_tx: Buffer.from('unsigned'), client: null, attempt: Buffer.alloc(0),
    prevouts: [{ amount_sat: '50000', script: filled(3, 0x51) }],
    signers: [{ id: 0, epoch: filled(16, 0xe0), nonces: [filled(66, 0xa1)] },
              { id: 2, epoch: filled(16, 0xe2), nonces: [filled(66, 0xb1)] }],
  });
});

test('keys of every parity sign', () => {
  const seen = new Set();
  while (seen.size < 4) { // of the threshold key and of the tweaked one
    const { group, secrets } = deal(3, 2);
    const keys = [0, 2].map((id) => new KeyShare(group, id, secrets[id]));
    const drawn = keys.map((key) => key.makeNonce());
    const signers = [0, 2].map((id, at) => ({ id, nonce: drawn[at].bytes }));
    const message = randomBytes(32);
    const { outputKey } = keys[0];
    const shares = keys.map((key, at) => key.sign(drawn[at].secret, signers, message));
    const signature = aggregate(group, signers, message, shares, outputKey);
    assert.ok(ecc.verifySchnorr(message, outputKey, signature));
    const tweaked = ecc.xOnlyPointAddTweak(
      Buffer.from(group.threshold_key, 'hex').subarray(1),
      bitcoin.crypto.taggedHash('TapTweak', Buffer.from(group.threshold_key, 'hex').subarray(1)));
    assert.equal(hex(tweaked.xOnlyPubkey), hex(outputKey));
    seen.add(group.threshold_key.slice(0, 2) + tweaked.parity);
  }
});

test('t of n signers sign a taproot spend together', async () => {
  const ids = [0, 2];
  const signers = await Promise.all(ids.map((id) => cluster.start(id)));
  const peers = await Promise.all(signers.map(({ port }) => Coordinator.connect(cluster, port)));
  const paid = payment(cluster, 1, 2);
  const entries = await Promise.all(peers.map(async (peer, at) => (
    { id: ids[at], epoch: peer.status.epoch, nonces: await peer.nonces(2) })));
  const request = signRequest(cluster, paid, entries);
  for (const peer of peers) assert.equal(await peer.ask(request), 'signed');
  paid.tx.ins.forEach((_, input) => {
    const sighash = paid.tx.hashForWitnessV1(input, paid.prevouts.map(({ script }) => script),
                                             [100_000n, 100_000n], 0);
    const signature = aggregate(
      cluster.group, entries.map(({ id, nonces }) => ({ id, nonce: nonces[input] })), sighash,
      peers.map(({ last }) => last.shares[input]), cluster.outputKey);
    assert.ok(ecc.verifySchnorr(sighash, cluster.outputKey, signature));
  });

  // SIGTERM: it says that it drains, and ends in order.
  const ended = signers.map(({ kill }) => kill('SIGTERM'));
  for (const peer of peers) assert.equal((await peer.take('signer_status')).draining, true);
  for (const { code } of await Promise.all(ended)) assert.equal(code, 0);
});

// One well-formed request, spoiled; then the same nonces must still sign what is right.
test('each refusal has its name and costs nothing', async () => {
  const { port } = await serve('refusals');
  const peer = await Coordinator.connect(cluster, port);
  const nonces = await peer.nonces(2);
  const right = payment(cluster, 1, 2);
  const foreign = Buffer.concat([Buffer.from('5120', 'hex'), filled(32, 0xab)]);
  const witness = [filled(64, 1)];

  const refused = async (reason, what, spoil) => {
    const request = await peer.request(right, nonces);
    spoil(request);
    assert.equal(await peer.ask(request), reason, what);
    const readable = reason !== 'bad-request' && what !== 'a short nonce';
    assert.equal(peer.last.session_digest.equals(filled(32, 0)), !readable, what);
  };
  const refusedPayment = (reason, what, spoil) => refused(reason, what, (request) => {
    const wrong = payment(cluster, 1, 2);
    spoil(wrong.tx, wrong.prevouts);
    request.unsigned_tx = Buffer.from(wrong.tx.toBuffer());
    request.prevouts = wrong.prevouts;
  });

  await refusedPayment('bad-request', 'a locktime', (tx) => { tx.locktime = 1; });
  await refusedPayment('bad-request', 'version 1', (tx) => { tx.version = 1; });
  await refusedPayment('bad-request', 'a sequence', (tx) => { tx.ins[1].sequence = 0xfffffffd; });
  await refusedPayment('bad-request', 'a scriptSig', ({ ins }) => { ins[1].script = foreign; });
  await refusedPayment('bad-request', 'a witness', ({ ins }) => { ins[0].witness = witness; });
  await refusedPayment('bad-request', 'a prevout less', (tx, prevouts) => { prevouts.pop(); });
  await refusedPayment('bad-request', 'a coin twice', (tx) => { tx.ins[1].index = 0; });
  await refused('bad-request', 'a byte more', (request) => {
    request.unsigned_tx = Buffer.concat([request.unsigned_tx, Buffer.of(0)]);
  });
  await refused('bad-request', 'too few signers', ({ signers }) => { signers.pop(); });
  await refused('bad-request', 'not ascending', ({ signers }) => { signers.reverse(); });
  await refused('bad-request', 'not the receiver', ({ signers }) => {
    signers[0].id = 1;
    signers[1].id = 2;
  });
  await refused('bad-request', 'an id of nobody', ({ signers }) => { signers[1].id = 3; });
  await refused('bad-request', 'a nonce less', ({ signers }) => { signers[1].nonces.pop(); });
  await refused('bad-nonce', 'a short nonce', ({ signers }) => {
    signers[1].nonces = [kForeignNonce, kForeignNonce.subarray(1)];
  });
  assert.equal(peer.last.blamed, 1);
  await refused('wrong-group', 'a group', (request) => { request.group = filled(32, 1); });
  await refused('stale-epoch', 'an epoch', ({ signers }) => { signers[0].epoch = filled(16, 1); });
  await refused('unknown-nonce', 'a nonce of nobody', ({ signers }) => {
    signers[0].nonces = [nonces[0], kForeignNonce];
  });
  await refused('unknown-nonce', 'a nonce twice', ({ signers }) => {
    signers[0].nonces = [nonces[0], nonces[0]];
  });
  await refusedPayment('prevout-mismatch', 'a foreign coin', (tx, prevouts) => {
    prevouts[1].script = foreign;
  });
  await refusedPayment('policy-change', 'lost change', ({ outs }) => { outs[1].script = foreign; });
  await refusedPayment('policy-change', 'three outputs', (tx) => {
    tx.outs[1].value -= 10_000n;
    tx.addOutput(cluster.walletScript, 10_000n);
  });
  await refusedPayment('policy-amount', 'more than there is', ({ outs }) => {
    outs[1].value = 150_001n;
  });
  await refusedPayment('policy-amount', 'dust', (tx) => {
    tx.outs[1].value += tx.outs[0].value - 293n;
    tx.outs[0].value = 293n;
  });
  await refusedPayment('policy-amount', 'over the limit', (tx, prevouts) => {
    prevouts[0].amount_sat = 200_000_000;
    tx.outs[0].value = 100_000_001n;
    tx.outs[1].value = 100_000_000n - 1_001n + 100_000n;
  });
  await refusedPayment('policy-fee', 'over both limits', (tx) => { tx.outs[1].value -= 9_001n; });
  // 10.5 + 2 * 57.5 + 31 + 43 vbytes, rounded up: 200 at 20 sat each.
  await refusedPayment('policy-fee', 'over the rate', (tx) => { tx.outs[1].value = 145_999n; });
  await refused('bad-nonce', 'no point', ({ signers }) => {
    signers[1].nonces = [kForeignNonce, filled(66, 5)];
  });
  assert.equal(peer.last.blamed, 1);
  const atTheRate = payment(cluster, 1, 2);
  atTheRate.tx.outs[1].value = 146_000n;
  assert.equal(await peer.ask(await peer.request(atTheRate, nonces)), 'signed');
});

test('a nonce signs once, and over one connection', async () => {
  const { port } = await serve('nonces');
  const peer = await Coordinator.connect(cluster, port);
  const other = await Coordinator.connect(cluster, port, 1);
  const nonces = [];
  while (nonces.length < 64) nonces.push(...await peer.nonces(64 - nonces.length));
  const [one, two] = nonces.map((nonce) => [nonce]);
  assert.equal(await other.ask(await other.request(payment(cluster, 1), one)), 'unknown-nonce');

  const request = await peer.request(payment(cluster, 1), one);
  assert.equal(await peer.ask(request), 'signed');
  const answer = peer.last;
  assert.equal(answer.next_nonces.length, 1);
  assert.equal(await peer.ask(await peer.request(payment(cluster, 2), one)), 'unknown-nonce');
  // An exact retry gets the same bytes, over another connection without its nonces.
  assert.equal(await peer.ask(request), 'signed');
  assert.deepEqual(peer.last, answer);
  assert.equal(await other.ask(request), 'signed');
  assert.deepEqual(other.last, { ...answer, next_nonces: [] });
  // A full pool lets its oldest nonces go: one was used, one came back with the answer.
  await peer.nonces(1);
  assert.equal(await peer.ask(await peer.request(payment(cluster, 2), two)), 'unknown-nonce');
  // Nor does one whose connection has ended.
  peer.close();
  const again = await Coordinator.connect(cluster, port);
  assert.equal(await again.ask(await again.request(payment(cluster, 3), [nonces[5]])),
               'unknown-nonce');
});

test('what was signed stays bound over SIGKILL, restart and a torn journal', async () => {
  const folder = cluster.path('bindings');
  const journal = cluster.path('bindings/journal');
  const start = async () => {
    const signer = await cluster.start(0, { folder });
    return { ...signer, peer: await Coordinator.connect(cluster, signer.port) };
  };
  const asks = async (peer, paid) => peer.ask(await peer.request(paid));
  const rebuilt = (number) => {
    const paid = payment(cluster, number, 2);
    paid.tx.outs[1].value -= 1n;
    return paid;
  };
  const lied = payment(cluster, 1, 2);
  lied.prevouts[1].amount_sat += 1;
  const forbidden = async (peer) => {
    assert.equal(await asks(peer, rebuilt(1)), 'withdrawal-bound');
    assert.equal(await asks(peer, { ...payment(cluster, 1, 2), payload: filled(32, 1) }),
                 'withdrawal-bound');
    assert.equal(await asks(peer, { ...rebuilt(1), id: filled(16, 9) }), 'outpoint-bound');
    assert.equal(await asks(peer, { ...payment(cluster, 1, 2), id: filled(16, 9) }),
                 'outpoint-bound');
    assert.equal(await asks(peer, lied), 'prevout-mismatch');
  };

  const first = await start();
  const request = await first.peer.request(payment(cluster, 1, 2));
  const unused = await first.peer.nonces(2);
  assert.equal(await first.peer.ask(request), 'signed');
  await forbidden(first.peer);
  await first.kill('SIGKILL');

  writeFileSync(journal, `{"sequence":3,"head":"${'0'.repeat(64)}","torn`, { flag: 'a' });
  const second = await start();
  assert.match(second.said.stdout, /cut off/);
  assert.notDeepEqual(second.peer.status.epoch, first.peer.status.epoch);
  assert.equal(await second.peer.ask(request), 'stale-epoch'); // not even the exact retry
  assert.equal(await second.peer.ask(await second.peer.request(payment(cluster, 2, 2), unused)),
               'unknown-nonce');
  await forbidden(second.peer);
  assert.equal(await asks(second.peer, payment(cluster, 1, 2)), 'signed'); // the same transaction
  await second.kill('SIGKILL');

  const whole = readFileSync(journal);
  const damaged = Buffer.from(whole);
  damaged[whole.indexOf('"signing_record"') + 40] ^= 1;
  writeFileSync(journal, whole.subarray(whole.indexOf('\n') + 1));
  await assert.rejects(serve('bindings'), /line 1 is damaged/);
  writeFileSync(journal, damaged);
  const { code, stderr } = await cluster.run(cluster.configure(0, { folder })).ended;
  assert.equal(code, 2);
  assert.match(stderr, /line 2 is damaged/);
});

test('a signer whose journal was wiped, put back or forked quarantines', async () => {
  const journal = cluster.path('lost/journal');
  const startAnd = async (during, changes) =>
    during(await Coordinator.connect(cluster, (await serve('lost', changes)).port));
  const signs = async (peer, number) => {
    assert.equal(await peer.ask(await peer.request(payment(cluster, number))), 'signed');
    const { share_epoch, journal_length: length, journal_head: head } = peer.last;
    return { share_epoch, length, head };
  };
  let kept, size;
  await startAnd(async (peer) => {
    const older = await signs(peer, 1);
    size = readFileSync(journal).length;
    kept = await signs(peer, 2);
    assert.equal(await peer.check(older), JournalState.holds);
    assert.equal(await peer.check(kept), JournalState.holds);
    assert.equal(await peer.check({ ...kept, share_epoch: 2 }), JournalState['rolled-back']);
  });
  truncateSync(journal, size);
  await startAnd(async (peer) => {
    const request = await peer.request(payment(cluster, 3));
    assert.equal(await peer.check(kept), JournalState['rolled-back']);
    assert.equal(await peer.ask(request), 'quarantined');
    assert.deepEqual(await peer.nonces(1), []);
    assert.equal(await peer.check(nothing), JournalState['rolled-back']); // until it restarts
  });
  await startAnd(async (peer) => {
    await signs(peer, 3); // given no head, it went on: now its history is another
    assert.equal(await peer.check(kept), JournalState.forked);
  });
  rmSync(journal);
  await startAnd(async (peer) => assert.equal(await peer.check(kept), JournalState.missing));
  rmSync(journal);
  await startAnd(async (peer) => { // it begins empty, and others came before
    assert.equal(peer.journalState, JournalState.missing);
  }, { share_epoch: 2 });
});

test('with a list of clients it signs what one of them asked for', async () => {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519');
  const raw = publicKey.export({ format: 'der', type: 'spki' }).subarray(-32);
  const { address } = bitcoin.payments.p2wpkh({ hash: filled(20, 0xcc),
                                                network: bitcoin.networks.regtest });
  const { port } = await serve('listed', {
    clients: cluster.write('clients.json', {
      format: 'roulette-clients', version: 1,
      clients: [{ name: 'shop', public_key: hex(raw), accounts: ['alpha'] }],
      accounts: [{ name: 'alpha', max_amount_sat: 50_000, addresses: [address] },
                 { name: 'bravo', max_amount_sat: 50_000 }],
    }),
  });
  const peer = await Coordinator.connect(cluster, port);
  const asked = (changes = {}) => {
    const paid = payment(cluster, 1);
    changes.spoil?.(paid.tx);
    const [{ script, value: amount }] = paid.tx.outs;
    const of = { cluster: 'c1', client: 'shop', key: 'k1', account: 'alpha', script, amount,
                 ...changes };
    const [key, account, client] = [of.key, of.account, of.client].map((text) => Buffer.from(text));
    return { ...paid, id: withdrawalIdOf('k1'), payload: payloadDigest(account, script, amount),
             client: { key, account, client, signature: sign(null, signedText(of), privateKey) } };
  };
  const asks = async (paid) => peer.ask(await peer.request(paid));
  const unrequested = async (paid, why) => {
    assert.equal(await asks(paid), 'unrequested');
    assert.match(peer.last.detail.toString(), why);
  };
  await unrequested({ ...asked(), client: null }, /no client signed/);
  await unrequested(asked({ cluster: 'c2' }), /did not sign/);
  await unrequested(asked({ client: 'bank' }), /not listed/);
  await unrequested(asked({ key: 'k2' }), /another key/);
  await unrequested(asked({ account: 'bravo' }), /may not pay from/);
  await unrequested({ ...asked(), payload: filled(32, 1) }, /payload/);
  await unrequested(asked({ spoil: (tx) => { tx.outs[0].value += 1n; } }), /at most 50000/);
  await unrequested(asked({ spoil: (tx) => { tx.outs[0].script[5] ^= 1; } }), /this address/);
  await unrequested(asked({ spoil: (tx) => { tx.outs[0].script = cluster.walletScript; } }),
                    /pays nobody/);
  assert.equal(await asks(asked()), 'signed');
});

test('who is no coordinator, or breaks the protocol, is hung up on', async () => {
  const { port } = await serve('hostile');
  const frame = (text) => Buffer.from(text, 'hex');
  for (const options of [{ role: 'signer', index: 1 }, { of: 'c2' }, { hello: { major: 1 } },
                         { hello: { index: 1 } }, { hello: { role: Role.signer } },
                         { hello: { boot: filled(15, 1) } }]) {
    await new Coordinator(cluster, port, options).ended();
  }
  const early = new Coordinator(cluster, port, { hello: null });
  early.send('signer_ping', { number: 1 });
  await early.ended();
  for (const bytes of ['00000000', '00100001', '00000002' + '7a00', '00000004' + '52005200',
                       '00000003' + 'a00601', '00000002' + '0a00', '00000003' + '6a0108']) {
    const peer = await Coordinator.connect(cluster, port);
    peer.socket.write(frame(bytes));
    await peer.ended();
  }
  // Unknown fields from 100 on are ignored; what is not for a signer is dropped.
  const honest = await Coordinator.connect(cluster, port);
  honest.send('nonce_batch', { epoch: filled(16, 1), nonces: [] });
  honest.socket.write(frame('00000007' + 'a00601' + '52020805'));
  assert.equal((await honest.take('signer_status')).number, '5');
  const unchecked = new Coordinator(cluster, port, { index: 1 });
  assert.deepEqual(await unchecked.nonces(1), []); // before it says what the ledger keeps
});

test('nothing leaves before its record is durable, a stopping signer waits for it', async () => {
  const disk = await serve('held');
  const peer = await Coordinator.connect(cluster, disk.port);
  const request = await peer.request(payment(cluster, 1));
  const other = await peer.request(payment(cluster, 2));
  disk.hold();
  const same = Array(128).fill(['sign_request', request]); // the first, and its exact retries
  await disk.read(peer, ...same, ['sign_request', other]);
  assert.equal(peer.waiting, 0);
  disk.let();
  for (let i = 0; i < same.length; ++i) assert.equal((await peer.next()).name, 'sign_response');
  assert.equal(reasonOf((await peer.next()).message.reason), 'too-many');
  assert.equal(await peer.ask(other), 'signed');

  const last = await peer.request(payment(cluster, 3));
  const unused = await peer.request(payment(cluster, 4));
  disk.hold();
  await disk.read(peer, ['sign_request', last]);
  let drained = false;
  const draining = disk.signer.drain().then(() => { drained = true; });
  await disk.read(peer, ['sign_request', unused], ['sign_request', last]);
  assert.equal(drained, false);
  disk.let();
  await draining;
  const answers = [];
  while (answers.length < 4) answers.push(await peer.next());
  assert.deepEqual(answers.map(({ name }) => name),
                   ['sign_response', 'signer_status', 'sign_refusal', 'sign_response']);
  assert.equal(answers[1].message.draining, true);
  assert.equal(reasonOf(answers[2].message.reason), 'draining');
  assert.deepEqual(answers[3], answers[0]);
  assert.deepEqual(await peer.nonces(1), []);
});

test('a share that waits for its record is refused when the quarantine comes', async () => {
  const disk = await serve('quarantine');
  const peer = await Coordinator.connect(cluster, disk.port);
  const request = await peer.request(payment(cluster, 1));
  disk.hold();
  await disk.read(peer, ['sign_request', request],
                  ['journal_check', { share_epoch: 1, length: 9, head: filled(32, 1) }]);
  disk.let();
  assert.equal(reasonOf((await peer.next()).message.reason), 'quarantined');
});

test('a signer that cannot write its journal stops, and says why', async () => {
  const limited = ['sh', '-c', 'ulimit -f 4 && exec "$@"', 'sh'];
  const signer = await cluster.start(0, { folder: cluster.path('full') }, limited);
  const peer = await Coordinator.connect(cluster, signer.port);
  let signed = 0;
  while (await peer.ask(await peer.request(payment(cluster, signed + 1))) === 'signed') ++signed;
  const { code, stderr } = await signer.ended;
  assert.ok(signed > 0);
  assert.equal(code, 2);
  assert.match(stderr, /the journal cannot be written/);
});

test('a configuration that does not fit is refused by name', async () => {
  const share = cluster.write('other.share', `${hex(cluster.secrets[1])}\n`);
  const open = cluster.write('open.share', `${hex(cluster.secrets[0])}\n`, 0o644);
  const refused = (changes, exitCode, message) =>
    assert.throws(() => readSettings(cluster.configure(0, changes)), { exitCode, message });
  refused({ listen: 'here' }, 64, /listen/);
  refused({ share }, 2, /other\.share.*secret/);
  refused({ share: open }, 2, /open\.share.*chmod/);
  refused({ group: cluster.path('none.json') }, 2, /none\.json/);
  refused(cluster.credentials('signer', 1), 2, /signer-1\.pem/);
  const { code, stderr } = await cluster.run(cluster.configure(0, { surplus: 1 })).ended;
  assert.equal(code, 64);
  assert.match(stderr, /surplus/);
});

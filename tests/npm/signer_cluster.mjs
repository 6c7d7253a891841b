// What the signer's tests need around it: a cluster's authority (by the openssl program), a dealt
// group, payments, signers as processes, and a coordinator that sends whatever it is told to.
//
// Invariant: a wait ends with the message, or with the end of who would have sent it, and never by
// the clock. Everything lies in one temporary folder; only processes started here are signalled.
import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { fileURLToPath } from 'node:url';
import * as bitcoin from 'bitcoinjs-lib';
import { KeyShare, kScheme } from './signer/key_share.mjs';
import { groupId, payloadDigest } from './signer/request_check.mjs';
import { FrameReader, Reason, Role, decode, encode } from './signer/wire.mjs';

const { schnorr_FROST: frost } = await import('@noble/curves/secp256k1.js');

const kProgram = fileURLToPath(new URL('signer/signer.mjs', import.meta.url));
const kCluster = 'c1';

const hex = (bytes) => Buffer.from(bytes).toString('hex');
export const filled = (size, byte) => Buffer.alloc(size, byte);
export const reasonOf = (number) => Object.keys(Reason).find((name) => Reason[name] === number);

// The group file's content and everybody's secrets, by id.
export function deal(n, t) {
  const identifiers = [...Array(n).keys()].map((id) => frost.Identifier.fromNumber(id + 1));
  const dealt = frost.trustedDealer({ min: t, max: n }, identifiers);
  return {
    group: {
      format: 'roulette-group', version: 1, scheme: kScheme, n, t,
      threshold_key: hex(dealt.public.commitments[0]),
      public_shares: identifiers.map((one) => hex(dealt.public.verifyingShares[one])),
    },
    secrets: identifiers.map((one) => dealt.secretShares[one].signingShare),
  };
}

// A nonce that is one, of nobody: for signers that only have to be named.
const kPoint = Buffer.from('0279be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798',
                           'hex');
export const kForeignNonce = Buffer.concat([kPoint, kPoint]);

export class Cluster {
  constructor(n = 3, t = 2) {
    this.folder = mkdtempSync(join(tmpdir(), 'signer-test-'));
    Object.assign(this, deal(n, t));
    this.groupId = groupId(this.group);
    this.outputKey = new KeyShare(this.group, 0, this.secrets[0]).outputKey;
    this.walletScript = Buffer.concat([Buffer.from('5120', 'hex'), this.outputKey]);
    this.write('group.json', this.group);
    this.#certify('ca', 'basicConstraints=critical,CA:TRUE\nkeyUsage=keyCertSign', []);
    this.running = [];
    this.peers = [];
  }
  end() {
    for (const child of this.running) child.kill('SIGKILL');
    for (const peer of this.peers) peer.close();
    rmSync(this.folder, { recursive: true });
  }
  path(name) {
    return join(this.folder, name);
  }
  write(name, content, mode = 0o600) {
    const text = typeof content === 'string' ? content : JSON.stringify(content);
    writeFileSync(this.path(name), text, { mode });
    return this.path(name);
  }

  #certify(name, extensions, issuer) {
    const config = this.write(`${name}.cnf`, '[req]\ndistinguished_name=dn\nprompt=no\n' +
      `x509_extensions=ext\n[dn]\nCN=${name}\n[ext]\n${extensions}\n`);
    execFileSync('openssl', ['req', '-x509', '-config', config, '-newkey', 'ec', '-pkeyopt',
      'ec_paramgen_curve:prime256v1', '-nodes', '-days', '2', '-keyout', this.path(`${name}.key`),
      '-out', this.path(`${name}.pem`), ...issuer], { stdio: 'pipe' });
  }
  // TLS credentials of a process, made when first asked for.
  credentials(role, index, cluster = kCluster) {
    const name = `${cluster}-${role}-${index}`;
    this.issued ??= new Set();
    if (!this.issued.has(name)) {
      this.#certify(name, 'basicConstraints=critical,CA:FALSE\nkeyUsage=digitalSignature\n' +
        'extendedKeyUsage=serverAuth,clientAuth\n' +
        `subjectAltName=URI:roulette://${cluster}/${role}/${index}`,
        ['-CA', this.path('ca.pem'), '-CAkey', this.path('ca.key')]);
      this.issued.add(name);
    }
    const [ca, cert, key] = ['ca.pem', `${name}.pem`, `${name}.key`].map((one) => this.path(one));
    return { ca, cert, key };
  }

  // The configuration file of a signer, as the tool hands it over.
  configure(id, changes = {}) {
    this.configured = (this.configured ?? 0) + 1;
    return this.write(`signer-${id}.${this.configured}.json`, {
      format: 'roulette-own-signer', version: 1, cluster_id: kCluster, name: `signer-${id}`,
      listen: '127.0.0.1:0', folder: this.path(`signer-${id}`), ...this.credentials('signer', id),
      group: this.path('group.json'), share_epoch: 1,
      share: this.write(`signer-${id}.share`, `${hex(this.secrets[id])}\n`),
      policy: { max_fee_sat: 10000, max_fee_rate_sat_per_vb: 20, max_amount_sat: 100000000 },
      ...changes,
    });
  }
  journal(id) {
    return this.path(`signer-${id}/journal`);
  }

  // `words` go before node's, `more` behind the configuration; descriptor 3 is a socket.
  run(config, words = [], more = []) {
    const [program, ...rest] = [...words, process.execPath, kProgram, '--config', config, ...more];
    const child = spawn(program, rest, { stdio: ['ignore', 'pipe', 'pipe', 'pipe'] });
    const channel = child.stdio[3];
    channel.on('error', () => {}); // the other end may be killed
    this.running.push(child);
    const said = { stdout: '', stderr: '' };
    const ended = once(child, 'close').then(([code, signal]) => ({ code, signal, ...said }));
    const listening = new Promise((resolve) => {
      child.stdout.on('data', (text) => {
        said.stdout += text;
        const port = /listening on [0-9.]+:([0-9]+)/.exec(said.stdout);
        if (port) resolve(Number(port[1]));
      });
    });
    child.stderr.on('data', (text) => { said.stderr += text; });
    return { said, ended, listening, channel, kill: (signal) => (child.kill(signal), ended) };
  }
  // Runs until it listens.
  async start(id, changes = {}, words = [], more = []) {
    const signer = this.run(this.configure(id, changes), words, more);
    const tooEarly = signer.ended.then(({ stderr }) => {
      throw new Error(`the signer ended: ${stderr}`);
    });
    return { ...signer, port: await Promise.race([signer.listening, tooEarly]) };
  }
}

// Pays 50 000 sat of coins of 100 000 each; another `number` is another withdrawal of other coins.
export function payment(cluster, number, inputs = 1) {
  const tx = new bitcoin.Transaction();
  tx.version = 2;
  for (let at = 0; at < inputs; ++at) tx.addInput(filled(32, number), at, 0xfffffffe);
  const script = Buffer.concat([Buffer.from('0014', 'hex'), filled(20, 0xcc)]);
  tx.addOutput(script, 50_000n);
  tx.addOutput(cluster.walletScript, BigInt(inputs) * 100_000n - 51_000n);
  return {
    tx, id: filled(16, number), payload: payloadDigest('alice', script, 50_000n),
    prevouts: Array.from({ length: inputs },
                         () => ({ amount_sat: 100_000, script: cluster.walletScript })),
  };
}

// `signers`: {id, epoch, nonces}, ascending.
export const signRequest = (cluster, paid, signers) => ({
  withdrawal_id: paid.id, payload_digest: paid.payload, prevouts: paid.prevouts,
  unsigned_tx: Buffer.from(paid.tx.toBuffer()), signers, group: cluster.groupId,
  client: paid.client ?? null,
});

export class Coordinator {
  #messages = [];
  #waiting = null;
  #frames = new FrameReader();
  #ended = false;

  // `credentials` and `hello` as an honest one has them, unless told otherwise.
  constructor(cluster, port, { index = 0, role = 'coordinator', of, hello = {} } = {}) {
    this.cluster = cluster;
    const files = cluster.credentials(role, index, of);
    const [ca, cert, key] = [files.ca, files.cert, files.key].map((file) => readFileSync(file));
    this.socket = connect({ host: '127.0.0.1', port, ca, cert, key, minVersion: 'TLSv1.3',
                            checkServerIdentity: () => undefined });
    cluster.peers.push(this);
    this.socket.on('error', () => {});
    this.socket.on('data', (bytes) => {
      for (const frame of this.#frames.take(bytes)) this.#messages.push(decode(frame));
      this.#waiting?.();
    });
    this.socket.on('close', () => {
      this.#ended = true;
      this.#waiting?.();
    });
    if (hello) {
      this.send('hello', { major: 2, minor: 0, role: Role[role], index, boot: randomBytes(16),
                           ...hello });
    }
  }
  // Greeted, and the signer has been told what the ledger keeps of its journal: nothing.
  static async connect(cluster, port, index = 0) {
    const one = new Coordinator(cluster, port, { index });
    await one.take('hello');
    one.status = await one.take('signer_status');
    one.journalState = await one.check({ share_epoch: 0, length: 0, head: filled(32, 0) });
    return one;
  }

  // Messages that came and were not taken.
  get waiting() {
    return this.#messages.length;
  }
  send(name, message) {
    this.socket.write(encode(name, message));
  }
  close() {
    this.socket.destroy();
  }
  // The oldest message; null when the connection has ended before one.
  async next() {
    while (this.#messages.length === 0 && !this.#ended) {
      await new Promise((resolve) => { this.#waiting = resolve; });
    }
    return this.#messages.shift() ?? null;
  }
  // The next message of this name; others before it are passed over.
  async take(name) {
    for (;;) {
      const found = await this.next();
      if (found === null) throw new Error(`the connection ended before a ${name}`);
      if (found.name === name) return found.message;
    }
  }
  async ended() {
    while (await this.next() !== null) continue;
  }

  async check(kept) {
    this.send('journal_check', kept);
    return (await this.take('journal_answer')).standing;
  }
  async nonces(count) {
    this.send('nonce_request', { count });
    return (await this.take('nonce_batch')).nonces;
  }
  // A request of the connected signer and the others of the smallest quorum, who are made up.
  async request(paid, own = null) {
    const inputs = paid.tx.ins.length;
    const nonces = own ?? await this.nonces(inputs);
    const others = Array.from({ length: this.cluster.group.t - 1 }, (_, at) => (
      { id: at + 1, epoch: filled(16, 0xee), nonces: Array(inputs).fill(kForeignNonce) }));
    const mine = { id: 0, epoch: this.status.epoch, nonces };
    return signRequest(this.cluster, paid, [mine, ...others]);
  }
  // 'signed', or the reason of the refusal.
  async ask(request) {
    this.send('sign_request', request);
    for (;;) {
      const found = await this.next();
      if (found === null) return 'closed';
      this.last = found.message;
      if (found.name === 'sign_response') return 'signed';
      if (found.name === 'sign_refusal') return reasonOf(found.message.reason);
    }
  }
}

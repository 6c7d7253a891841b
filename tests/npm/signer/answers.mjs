// What a coordinator is answered: the signer's states, and the order in which a sign request is
// checked (docs/cluster/protocol.md, "States" and "Duties of a signer").
//
// Invariant: every answer waits until all records that stood in the journal when it was made are
// durable, so none reveals what a power loss could take back; answers keep their order. A nonce
// leaves its pool after the record that names it was written down. An answer is logged for the
// judge before it leaves (docs/reference/records.md). Deliberately knows no socket.
import { erase, isNonce } from './key_share.mjs';
import { NoncePool, kMostUnused } from './nonce_pool.mjs';
import { Refusal, checkPolicy, readRequest } from './request_check.mjs';
import { JournalState, Reason } from './wire.mjs';

const kMostWaitingShares = 128; // of a connection
const kMostWaitingAnswers = 1024; // of a connection: who asks on while the disk is stuck is cut off
const kMostKeptAnswers = 512; // for exact retries

const nameOf = (names, number) => Object.keys(names).find((name) => names[name] === number);
const hex = (bytes) => bytes.toString('hex');

export class Signer {
  #own; // {id, group, groupId, outputKey, walletScript, policy, clients, key, epoch, shareEpoch}
  #journal;
  #bindings;
  #tell; // (event, fields)
  #connections = new Map(); // {pool, checked, waitingShares, waitingAnswers}
  #waiting = []; // {connection, length, make}: answers, the oldest first
  #kept = new Map(); // session digest: {signed, connection, response}
  #journalState = JournalState.unchecked;
  #draining = false;
  #drained = () => {};
  #whyNot = null; // ready: ''
  #peaks = { pooled_nonces: 0, pending_shares: 0 };

  constructor(own, journal, bindings, tell) {
    this.#own = own;
    this.#journal = journal;
    this.#bindings = bindings;
    this.#tell = tell;
    journal.onDurable = () => this.#release();
    this.#tellReadiness();
  }

  // `connection` has send(name, message) and close(why); its peer's Hello was checked.
  connected(connection) {
    this.#connections.set(connection, { pool: new NoncePool(this.#own.key), checked: false,
                                        waitingShares: 0, waitingAnswers: 0 });
    this.#sendStatus(connection, 0);
  }
  lost(connection) {
    this.#connections.get(connection)?.pool.erase();
    this.#connections.delete(connection);
  }

  // False: such a message is not for a signer.
  received(connection, name, message) {
    if (name === 'signer_ping') this.#sendStatus(connection, message.number);
    else if (name === 'journal_check') this.#compare(connection, message);
    else if (name === 'nonce_request') this.#giveNonces(connection, message.count);
    else if (name === 'sign_request') this.#answer(connection, message);
    else return false;
    return true;
  }

  // The highest values since the start, each beside its bound.
  get limits() {
    return { ...this.#peaks, pooled_nonces_bound: kMostUnused,
             pending_shares_bound: kMostWaitingShares };
  }
  #reached(limit, value) {
    this.#peaks[limit] = Math.max(this.#peaks[limit], value);
  }

  // Resolves when nothing waits for the disk any more; no new session is opened from now on.
  drain() {
    this.#draining = true;
    this.#tellReadiness();
    for (const [connection, { pool }] of this.#connections) {
      pool.erase();
      this.#sendStatus(connection, 0);
    }
    return new Promise((resolve) => {
      this.#drained = resolve;
      this.#release();
    });
  }

  // `make` is called when the answer leaves and returns its name and message.
  #send(connection, make, shares = 0) {
    const state = this.#connections.get(connection);
    if (!state) return;
    this.#waiting.push({ connection, length: this.#journal.length, make, shares });
    state.waitingShares += shares;
    this.#reached('pending_shares', state.waitingShares);
    if (++state.waitingAnswers > kMostWaitingAnswers) {
      connection.close('asks on while its answers wait for the journal');
      this.lost(connection);
    }
    this.#release();
  }
  #release() {
    while (this.#waiting.length > 0 && this.#waiting[0].length <= this.#journal.durable) {
      const { connection, make, shares } = this.#waiting.shift();
      const state = this.#connections.get(connection);
      if (!state) continue;
      state.waitingShares -= shares;
      --state.waitingAnswers;
      connection.send(...make());
    }
    if (this.#draining && this.#journal.durable === this.#journal.length) this.#drained();
  }

  #sendStatus(connection, number) {
    this.#send(connection, () => ['signer_status', {
      number, epoch: this.#own.epoch, share_epoch: this.#own.shareEpoch,
      journal_length: this.#journal.durable,
      journal_head: this.#journal.headAt(this.#journal.durable),
      draining: this.#draining, standing: this.#journalState, group: this.#own.groupId,
    }]);
  }

  get #quarantined() {
    return this.#journalState !== JournalState.unchecked &&
      this.#journalState !== JournalState.holds;
  }
  get #stateName() {
    return `journal-${nameOf(JournalState, this.#journalState)}`;
  }
  #tellReadiness() {
    const isReady = this.#journalState === JournalState.holds;
    const whyNot = this.#draining ? 'draining' : isReady ? '' : this.#stateName;
    if (whyNot === this.#whyNot) return;
    this.#whyNot = whyNot;
    this.#tell(whyNot === '' ? 'ready' : 'not_ready', { reason: whyNot });
  }

  // Whatever later checks say, a quarantine lasts as long as the process.
  #compare(connection, kept) {
    this.#connections.get(connection).checked = true;
    const before = this.#journalState;
    if (!this.#quarantined) this.#journalState = this.#bindings.journalState(kept);
    if (this.#journalState !== before) {
      this.#tell('journal_checked', {
        standing: this.#stateName, coordinator: connection.name,
        kept_share_epoch: kept.share_epoch, kept_length: Number(kept.length),
        kept_head: hex(kept.head), length: this.#journal.length,
      });
      this.#tellReadiness();
      if (this.#quarantined) this.#quarantine();
    }
    this.#send(connection, () => ['journal_answer', {
      share_epoch: kept.share_epoch, length: kept.length, standing: this.#journalState,
    }]);
  }
  #quarantine() {
    this.#kept.clear();
    for (const [connection, { pool }] of this.#connections) {
      pool.erase();
      this.#sendStatus(connection, 0);
    }
  }

  #giveNonces(connection, count) {
    const { pool, checked } = this.#connections.get(connection);
    const nonces = checked && !this.#quarantined && !this.#draining ? this.#draw(pool, count) : [];
    this.#send(connection, () => ['nonce_batch', { epoch: this.#own.epoch, nonces }]);
  }

  #draw(pool, count) {
    const nonces = pool.draw(count);
    this.#reached('pooled_nonces', pool.size);
    return nonces;
  }

  #answer(connection, request) {
    let digest = Buffer.alloc(32);
    try {
      const read = readRequest(request, this.#own);
      ({ digest } = read);
      this.#sendShares(connection, this.#responseTo(connection, request, read));
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      this.#refuse(connection, digest, error);
    }
  }

  // {signed, response, retry}, in the order of the protocol's section on states; throws the first
  // Refusal.
  #responseTo(connection, request, read) {
    const { pool, waitingShares } = this.#connections.get(connection);
    const want = (holds, reason, detail) => {
      if (!holds) throw new Refusal(reason, detail);
    };
    want(!this.#quarantined, 'quarantined', this.#stateName);
    want(request.group.equals(this.#own.groupId), 'wrong-group', 'the share is of another group');

    const [withdrawal, payload, session] =
      [request.withdrawal_id, request.payload_digest, read.digest].map(hex);
    const room = () => want(waitingShares < kMostWaitingShares, 'too-many',
                            'too many shares wait for the journal');
    const kept = this.#kept.get(session);
    if (kept?.signed.withdrawal_id === withdrawal && kept.signed.payload_digest === payload) {
      room();
      const { signed, response } = kept;
      const isElsewhere = kept.connection !== connection;
      return { signed, retry: true,
               response: isElsewhere ? { ...response, next_nonces: [] } : response };
    }
    want(!this.#draining, 'draining', 'the signer is stopping');

    const entry = request.signers.find(({ id }) => id === this.#own.id);
    want(entry.epoch.equals(this.#own.epoch), 'stale-epoch', 'the nonces are of an earlier start');
    const names = entry.nonces.map(hex);
    want(pool.has(names), 'unknown-nonce', "a nonce is not in this connection's pool");

    const payment = checkPolicy(read, this.#own);
    this.#own.clients?.check(request, payment);
    const signed = { session_digest: session, nonces: names, withdrawal_id: withdrawal,
                     payload_digest: payload, txid: read.txid, inputs: read.coins };
    const conflict = this.#bindings.conflict(signed);
    if (conflict) throw new Refusal(conflict.reason, conflict.detail);
    room();
    const odd = request.signers.find(({ nonces }) => !nonces.every(isNonce));
    if (odd) throw new Refusal('bad-nonce', 'a nonce is not two points', odd.id);

    this.#bindings.bind(signed);
    const response = {
      session_digest: read.digest, shares: this.#sign(pool.take(names), request.signers, read),
      next_nonces: this.#draw(pool, names.length), journal_length: this.#journal.length,
      journal_head: this.#journal.headAt(this.#journal.length), share_epoch: this.#own.shareEpoch,
    };
    this.#keep(session, { signed, connection, response });
    return { signed, response, retry: false };
  }

  #sign(secrets, signers, { sighashes }) {
    try {
      return sighashes.map((sighash, input) => this.#own.key.sign(
        secrets[input], signers.map(({ id, nonces }) => ({ id, nonce: nonces[input] })), sighash));
    } catch (error) {
      secrets.forEach(erase);
      throw new Refusal('key-unavailable', `signing failed: ${error.message}`);
    }
  }
  #keep(session, answer) {
    this.#kept.set(session, answer);
    if (this.#kept.size > kMostKeptAnswers) this.#kept.delete(this.#kept.keys().next().value);
  }

  // A share that still waits when the quarantine comes never leaves.
  #sendShares(connection, { signed, response, retry }) {
    this.#send(connection, () => {
      if (this.#quarantined) {
        return this.#refusal(connection, response.session_digest,
                             new Refusal('quarantined', this.#stateName));
      }
      const { session_digest, withdrawal_id, txid, nonces } = signed;
      this.#tell('share_released', {
        coordinator: connection.name, session_digest, withdrawal_id, txid, nonces,
        shares: response.shares.map(hex), journal_length: response.journal_length, retry,
      });
      return ['sign_response', response];
    }, 1);
  }
  #refuse(connection, digest, refusal) {
    this.#send(connection, () => this.#refusal(connection, digest, refusal));
  }
  #refusal(connection, digest, { reason, message, blamed }) {
    this.#tell('refused', { coordinator: connection.name, session_digest: hex(digest), reason,
                            detail: message });
    return ['sign_refusal', { session_digest: digest, reason: Reason[reason],
                              detail: Buffer.from(message.replace(/[^ -~]/g, '?').slice(0, 1024)),
                              ...(blamed === undefined ? {} : { blamed }) }];
  }
}

// What the journal's records bind: one outpoint and one withdrawal to one transaction, for ever;
// and whether the journal holds what the ledger keeps of it.
//
// Invariant: the state is the replay of the records and nothing else, so a restarted signer refuses
// what the killed one would have refused. Records are those of docs/reference/records.md: one says
// first whose the journal is, another one each later share epoch; the rest are signatures.
import { DamagedJournal } from './journal.mjs';
import { JournalState } from './wire.mjs';

export class Bindings {
  #journal;
  #withdrawals = new Map(); // {txid, payload_digest}
  #outpoints = new Map(); // {txid, withdrawal_id, outpoint, amount_sat, script}
  #owner = null;
  #firstEpoch;
  #signed = 0;

  constructor(journal, records) {
    this.#journal = journal;
    for (const [at, record] of records.entries()) {
      const wrong = this.#conflictOf(record);
      if (wrong) throw new DamagedJournal(`journal, line ${at + 1}: ${wrong}`);
      this.#apply(record);
    }
  }

  // Says whose the journal is, once a share epoch: {signer, cluster_id, share_epoch,
  // threshold_key}, and the group's id. Throws when it is another's.
  own(owner, group) {
    const now = this.#owner;
    const strange = ['cluster_id', 'signer', 'threshold_key'].find(
      (part) => now && now[part] !== owner[part]);
    if (strange) throw new DamagedJournal(`the journal is of another ${strange}: ${now[strange]}`);
    if (now?.share_epoch > owner.share_epoch) {
      throw new DamagedJournal(`the journal is of share epoch ${now.share_epoch} already`);
    }
    if (now?.share_epoch === owner.share_epoch) {
      const isOther = now.group !== undefined && now.group !== group;
      if (isOther) throw new DamagedJournal('the journal is of another group');
      return;
    }
    this.#write(now === null ? { kind: 'provisioned', ...owner }
      : { kind: 'reprovisioned', ...owner, group, previous_epoch: now.share_epoch, sources: [],
          imported: 0 });
  }

  // {reason, detail} of the first binding that forbids this, or null.
  conflict({ withdrawal_id: withdrawal, payload_digest: payload, txid, inputs }) {
    const bound = this.#withdrawals.get(withdrawal);
    if (bound && (bound.txid !== txid || bound.payload_digest !== payload)) {
      return { reason: 'withdrawal-bound', detail: `the withdrawal is bound to ${bound.txid}` };
    }
    const coins = inputs.map((input) => [input, this.#outpoints.get(input.outpoint)])
      .filter(([, coin]) => coin);
    for (const [{ outpoint }, coin] of coins) {
      if (coin.txid !== txid || coin.withdrawal_id !== withdrawal) {
        return { reason: 'outpoint-bound', detail: `${outpoint} is bound to ${coin.txid}` };
      }
    }
    for (const [{ outpoint, amount_sat: amount, script }, coin] of coins) {
      if (coin.amount_sat !== amount || coin.script !== script) {
        return { reason: 'prevout-mismatch', detail: `${outpoint} was bound as another coin` };
      }
    }
    return null;
  }

  // The caller has asked for conflicts.
  bind(signed) {
    this.#write({ kind: 'signing_record', ...signed });
  }

  // Of what the ledger keeps: {share_epoch, length, head}, zeros when nothing.
  journalState({ share_epoch: epoch, length, head }) {
    // A journal that begins in a later share epoch than the first has lost the ones before.
    if (this.#signed === 0 && this.#firstEpoch > 1) return JournalState.missing;
    if (epoch === 0 && length === '0') return JournalState.holds;
    if (this.#signed === 0) return JournalState.missing;
    if (epoch > this.#owner.share_epoch) return JournalState['rolled-back'];
    const own = this.#journal.headAt(Number(length));
    if (own === null) return JournalState['rolled-back'];
    return own.equals(head) ? JournalState.holds : JournalState.forked;
  }

  #write(record) {
    this.#journal.append(record);
    this.#apply(record);
  }
  #conflictOf(record) {
    if (record.kind === 'signing_record' && this.#owner) return this.conflict(record)?.detail;
    const begins = this.#owner ? 'reprovisioned' : 'provisioned';
    return record.kind === begins ? null : `${record.kind} in the place of ${begins}`;
  }
  #apply(record) {
    if (record.kind !== 'signing_record') {
      this.#owner = record;
      this.#firstEpoch ??= record.share_epoch;
      return;
    }
    const { withdrawal_id, payload_digest, txid, inputs } = record;
    this.#withdrawals.set(withdrawal_id, { txid, payload_digest });
    for (const input of inputs) {
      this.#outpoints.set(input.outpoint, { txid, withdrawal_id, ...input });
    }
    ++this.#signed;
  }
}

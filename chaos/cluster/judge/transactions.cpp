// Transactions as bytes: no-partial-transaction and signing-policy-respected.
//
// Invariant: txids, fees, sighashes and signatures are recomputed here from bytes, amounts and
// scripts; prevouts come from the outputs that the chain shows, not from what anybody wrote beside
// a signature.
#include <algorithm>

#include "chaos/cluster/judge/checkers.h"
#include "chaos/cluster/judge/unfinished.h"
#include "common/bitcoin/address.h"
#include "common/bitcoin/fees.h"
#include "common/bitcoin/spend.h"
#include "common/crypto/ecdsa.h"
#include "common/wire/client_list.h"
#include "common/wire/commands.h"

namespace roulette::chaos::cluster {
namespace {

constexpr std::int64_t kDefaultWithdrawalFeeSat =
    10'000;                                        // Genesis' own default; its record overrides
constexpr std::int64_t kLeastFeeRateSatPerVb = 1;  // what a node relays at all

using RowById = scratch::Index<scratch::Text, const WithdrawalRow*>;

RowById rows_by_id(const Replica& replica) {
  RowById out;
  for (const WithdrawalRow& row : replica.withdrawals) out.emplace(row.withdrawal_id, &row);
  return out;
}

// ---- no-partial-transaction ----

class Parts {
 public:
  Parts(const History& history, judge::Findings& out) : history_(history), out_(out) {}

  void run() {
    for (const Replica& replica : history_.replicas) {
      check_reservations(replica);
      if (replica.closed()) check_states(replica);
      for (const WithdrawalRow& row : replica.withdrawals) check_row_bytes(row);
    }
    for (const TransactionRecord& tx : history_.transactions)
      same_bytes(tx.txid, tx.hex, tx.at, {"in-export"});
    check_handed_out(*history_.reference());
    check_all_sent();
    for (const BroadcastEvent& e : history_.events.broadcasts)
      same_bytes(e.txid, e.hex, e.at, {"in-broadcast", {{"process", e.process}}});
    const auto paid = payments_by_key(history_);
    for (const auto& [key, payments] : paid.in_order()) {
      for (const Payment& payment : payments) {
        const ChainTx& tx = history_.chain.txs[payment.tx];
        same_bytes(tx.txid, tx.hex, tx.at, {"in-chain"});
      }
    }
  }

 private:
  void check_reservations(const Replica& replica) {
    const RowById rows = rows_by_id(replica);
    scratch::Set<std::pair<scratch::Text, scratch::Text>>
        inputs;  // a withdrawal, and an outpoint that its template spends
    for (const WithdrawalRow& row : replica.withdrawals) {
      if (row.unsigned_tx.empty()) continue;
      const auto tx = bitcoin::parse_transaction_hex(row.unsigned_tx);
      if (!tx) {
        out_.violation(row.at,
                       judge::Finding("template-unparsable", {{"withdrawal", row.withdrawal_id}})
                           .with_detail(tx.error().message));
        continue;
      }
      for (const bitcoin::TxIn& input : tx->inputs)
        inputs.emplace(row.withdrawal_id, bitcoin::to_text(input.outpoint));
    }
    for (const ReservationRow& reservation : replica.reservations) {
      out_.checked();
      if (!rows.contains(reservation.withdrawal_id)) {
        out_.violation(reservation.at, {"reserved-for-no-withdrawal",
                                        {{"outpoint", reservation.outpoint},
                                         {"withdrawal", reservation.withdrawal_id}}});
      } else if (inputs.erase({reservation.withdrawal_id, reservation.outpoint}) == 0) {
        out_.violation(reservation.at, {"reserved-and-unspent",
                                        {{"outpoint", reservation.outpoint},
                                         {"withdrawal", reservation.withdrawal_id}}});
      }
    }
    for (const auto& [id, outpoint] : inputs.in_order()) {
      out_.violation(rows.at(id)->at,
                     {"spent-and-unreserved", {{"withdrawal", id}, {"outpoint", outpoint}}});
    }
  }

  void check_states(const Replica& replica) {
    const std::optional<judge::Finding> backlog = backlog_doubt(history_);
    if (backlog) out_.inconclusive(*backlog);
    const bool excused = history_.lasting_quorum_loss() || history_.interrupted || backlog;
    for (const WithdrawalRow& row : replica.withdrawals) {
      out_.checked();
      if (row.state == "settled" || row.state == "rejected" || excused) continue;
      out_.violation(
          row.at, {"withdrawal-stuck", {{"withdrawal", row.withdrawal_id}, {"state", row.state}}});
    }
  }

  // The row's own bytes: the template without witness, signed as planned.
  void check_row_bytes(const WithdrawalRow& row) {
    const bool needs_bytes = state_rank(row.state) >= state_rank("signed");
    if (row.signed_tx.empty()) {
      if (needs_bytes)
        out_.violation(row.at, {"signed-bytes-missing",
                                {{"withdrawal", row.withdrawal_id}, {"state", row.state}}});
      return;
    }
    const auto tx = bitcoin::parse_transaction_hex(row.signed_tx);
    if (!tx) {
      return out_.violation(
          row.at, judge::Finding("row-bytes-unparsable", {{"withdrawal", row.withdrawal_id}})
                      .with_detail(tx.error().message));
    }
    if (to_hex(bitcoin::serialize_without_witness(*tx)) != row.unsigned_tx) {
      out_.violation(row.at, {"signed-other-than-template", {{"withdrawal", row.withdrawal_id}}});
    }
    in_ledger_.insert(row.txid);
    same_bytes(row.txid, row.signed_tx, row.at, {"in-replica"});
  }

  // transactions.ndjson is what others judge a run by: every signed withdrawal once, as it stands.
  void check_handed_out(const Replica& replica) {
    const RowById rows = rows_by_id(replica);
    scratch::Set<scratch::Text> seen;
    for (const TransactionRecord& tx : history_.transactions) {
      out_.checked();
      const auto found = rows.find(tx.withdrawal_id);
      if (found == rows.end()) {
        out_.violation(tx.at, {"export-of-no-withdrawal", {{"withdrawal", tx.withdrawal_id}}});
        continue;
      }
      if (!seen.insert(tx.withdrawal_id).second)
        out_.violation(tx.at, {"exported-twice", {{"withdrawal", tx.withdrawal_id}}});
      const WithdrawalRow& row = *found->second;
      const Result<Bytes> script = bitcoin::script_from_address(tx.address);
      if (tx.key != row.key || tx.amount_sat != row.amount_sat || tx.txid != row.txid ||
          tx.hex != row.signed_tx || !script || to_hex(*script) != row.script) {
        out_.violation(tx.at, {"export-differs",
                               {{"withdrawal", tx.withdrawal_id}, {"row", history_.ref(row.at)}}});
      }
      check_prevouts(tx);
    }
    for (const auto& [id, row] : rows.in_order()) {
      if (!seen.contains(id) && !row->signed_tx.empty())
        out_.violation(row->at, {"not-exported", {{"withdrawal", id}}});
    }
  }

  // Every send is told before it happens, so what the chain holds of ours was told by somebody.
  void check_all_sent() {
    scratch::Set<scratch::Text> sent;
    for (const BroadcastEvent& e : history_.events.broadcasts) sent.insert(e.txid);
    for (const ChainTx& tx : history_.chain.txs) {
      if (!in_ledger_.contains(tx.txid)) continue;
      out_.checked();
      if (!sent.contains(tx.txid))
        out_.violation(tx.at, {"broadcast-not-logged", {{"txid", tx.txid}}});
    }
  }

  void check_prevouts(const TransactionRecord& record) {
    const auto tx = bitcoin::parse_transaction_hex(record.hex);
    if (!tx)
      return out_.violation(record.at,
                            {"export-unparsable", {{"withdrawal", record.withdrawal_id}}});
    bool same = tx->inputs.size() == record.prevouts.size();
    for (std::size_t i = 0; same && i < tx->inputs.size(); ++i) {
      const Prevout& said = record.prevouts[i];
      const bitcoin::OutPoint& real = tx->inputs[i].outpoint;
      same = said.txid == bitcoin::txid_to_hex(real.txid) && said.vout == real.vout;
      const ChainTx* creator = history_.chain.find(said.txid);
      if (!same || creator == nullptr) continue;
      same = said.vout < creator->outputs.size() &&
             said.amount_sat == creator->outputs[said.vout].amount_sat &&
             said.script == creator->outputs[said.vout].script;
    }
    if (!same)
      out_.violation(record.at, {"export-prevouts-differ", {{"withdrawal", record.withdrawal_id}}});
  }

  void same_bytes(scratch::Text txid, scratch::Text hex, const judge::At& at,
                  const judge::Finding& who) {
    out_.checked();
    const auto [found, first] = bytes_.emplace(txid, Held{hex, at});
    if (first && !in_ledger_.contains(txid))
      out_.violation(at, judge::Finding("bytes-not-in-ledger", {{"txid", txid}}).because(who));
    if (first || found->second.hex == hex) return;
    out_.violation(at, judge::Finding("bytes-disagree",
                                      {{"txid", txid}, {"other", history_.ref(found->second.at)}})
                           .because(who));
  }

  struct Held {
    scratch::Text hex;
    judge::At at;
  };
  const History& history_;
  judge::Findings& out_;
  scratch::Index<scratch::Text, Held> bytes_;
  scratch::Set<scratch::Text> in_ledger_;  // replicas are read first
};

}  // namespace

void check_partial_transaction(const History& history, judge::Findings& out) {
  if (history.interrupted) out.inconclusive({"no-time-to-finish"});
  Parts(history, out).run();
}

namespace {

// ---- signing-policy-respected ----

// What is remembered of each transaction that a replica planned.
struct Planned {
  const WithdrawalRow* row = nullptr;
  scratch::Stored<Hash32> sighashes;  // empty when they cannot be computed
};

// One transaction somebody signed, with what it really spends.
struct Known {
  bitcoin::Transaction tx;
  const WithdrawalRow* row = nullptr;
  std::vector<bitcoin::TxOut> prevouts;  // true ones; empty when one could not be found
};

class Policy {
 public:
  Policy(const History& history, judge::Findings& out)
      : history_(history),
        out_(out),
        form_(history.scheme().signatures),
        key_(*history.wallet_key()),
        wallet_(*history.wallet_script()) {
    for (const judge::RecordedKey& key : history.keys) keys_.emplace(key.key, &key);
    read_genesis();
  }

  void run() {
    for (const Replica& replica : history_.replicas) {
      for (const WithdrawalRow& row : replica.withdrawals) learn(row);
    }
    compute_sighashes();
    for (const Journal& journal : history_.journals) {
      for (const SigningRecord& record : journal.records) check_record(journal, record);
    }
    check_signatures();
    check_signed_again();
  }

 private:
  void read_genesis() {
    for (const Replica& replica : history_.replicas) {
      if (replica.entries.empty()) continue;
      for (const LedgerCommand& c : replica.entries.front().commands) {
        if (c.command != "genesis") continue;
        if (c.withdrawal_fee_sat) most_fee_sat_ = *c.withdrawal_fee_sat;
        check_genesis(replica, c, replica.entries.front().at);
      }
    }
  }

  // What the books verified signatures as must be what the signers' journals name.
  void check_genesis(const Replica& replica, const LedgerCommand& genesis, const judge::At& at) {
    if (genesis.signature_form != crypto::form_name(form_)) {
      out_.violation(at, {"genesis-other-form",
                          {{"replica", replica.name},
                           {"form", genesis.signature_form},
                           {"signers_form", crypto::form_name(form_)}}});
    }
    if (genesis.wallet_output_key != to_hex(key_)) {
      out_.violation(at, {"genesis-other-key",
                          {{"replica", replica.name},
                           {"genesis_key", genesis.wallet_output_key},
                           {"wallet_key", to_hex(key_)}}});
    }
  }

  void learn(const WithdrawalRow& row) {
    if (row.unsigned_tx.empty() || known_.contains(row.txid)) return;
    const auto tx = bitcoin::parse_transaction_hex(row.unsigned_tx);
    if (!tx || bitcoin::txid_to_hex(bitcoin::txid(*tx)) != row.txid) {
      return out_.violation(
          row.at, {"template-other-txid", {{"withdrawal", row.withdrawal_id}, {"txid", row.txid}}});
    }
    known_.emplace(row.txid, Planned{&row, {}});
    in_row_order_.push_back(row.txid);
  }

  // From the chain; from another template only where that one never came into the chain.
  std::optional<bitcoin::TxOut> created(const bitcoin::OutPoint& outpoint) const {
    const scratch::Text txid = bitcoin::txid_to_hex(outpoint.txid);
    if (history_.chain.find(txid) != nullptr) {
      const ChainOutput* output = history_.chain.output(txid, outpoint.vout);
      if (output == nullptr) return std::nullopt;
      return bitcoin::TxOut{output->amount_sat, *from_hex(output->script)};
    }
    const auto other = known_.find(txid);
    if (other == known_.end()) return std::nullopt;
    const bitcoin::Transaction tx = template_of(other->second);
    if (outpoint.vout >= tx.outputs.size()) return std::nullopt;
    return tx.outputs[outpoint.vout];
  }

  static bitcoin::Transaction template_of(const Planned& planned) {
    return bitcoin::parse_transaction_hex(planned.row->unsigned_tx).value();  // as in learn()
  }

  // Computed in the order of the records, which is that of the disk, and reported by txid.
  void compute_sighashes() {
    std::vector<scratch::Text> failed;
    for (const scratch::Text txid : in_row_order_) {
      if (set_sighashes(txid, known_.at(txid))) failed.push_back(txid);
    }
    sort_texts(failed);
    for (const scratch::Text txid : failed)
      out_.violation(known_.at(txid).row->at, *set_sighashes(txid, known_.at(txid)));
  }

  // Nothing, or why they cannot be computed.
  std::optional<judge::Finding> set_sighashes(scratch::Text txid, Planned& planned) const {
    const bitcoin::Transaction tx = template_of(planned);
    std::vector<bitcoin::TxOut> prevouts;
    for (const bitcoin::TxIn& input : tx.inputs) {
      const auto out = created(input.outpoint);
      if (!out) {
        return judge::Finding("input-of-unknown-origin",
                       {{"txid", txid}, {"outpoint", bitcoin::to_text(input.outpoint)}});
      }
      prevouts.push_back(*out);
    }
    const auto hashes = bitcoin::sighashes(form_, tx, prevouts);
    if (!hashes) {
      return judge::Finding("sighash-not-computable", {{"txid", txid}})
          .with_detail(hashes.error().message);
    }
    planned.sighashes.assign(hashes->begin(), hashes->end());
    return std::nullopt;
  }

  Known with_prevouts(const Planned& planned) const {
    Known out{template_of(planned), planned.row, {}};
    for (std::size_t i = 0; i < planned.sighashes.size(); ++i)
      out.prevouts.push_back(*created(out.tx.inputs[i].outpoint));
    return out;
  }

  void check_record(const Journal& journal, const SigningRecord& record) {
    out_.checked();
    const std::string& signer = journal.signer;
    const auto found = known_.find(record.txid);
    if (found == known_.end())
      return out_.violation(record.at,
                            {"signed-unplanned", {{"signer", signer}, {"txid", record.txid}}});
    const Known known = with_prevouts(found->second);
    if (known.row->withdrawal_id != record.withdrawal_id) {
      out_.violation(record.at, {"signed-for-other-withdrawal",
                                 {{"signer", signer},
                                  {"txid", record.txid},
                                  {"withdrawal", record.withdrawal_id},
                                  {"other_withdrawal", known.row->withdrawal_id}}});
    }
    if (known.row->payload_digest != record.payload_digest) {
      out_.violation(
          record.at,
          {"signed-other-payload",
           {{"signer", signer}, {"txid", record.txid}, {"row", history_.ref(known.row->at)}}});
    }
    if (!known.prevouts.empty()) check_inputs(record, known, signer);
    if (judged_.insert(record.txid).second) check_outputs(record, known, signer);
  }

  void check_inputs(const SigningRecord& record, const Known& known, const std::string& signer) {
    if (record.inputs.size() != known.tx.inputs.size()) {
      return out_.violation(record.at, {"signed-input-count",
                                        {{"signer", signer},
                                         {"txid", record.txid},
                                         {"inputs", record.inputs.size()},
                                         {"actual_inputs", known.tx.inputs.size()}}});
    }
    if (record.nonces.size() != history_.scheme().recorded_nonces_for(record.inputs.size())) {
      out_.violation(record.at, {"signed-nonce-count",
                                 {{"signer", signer},
                                  {"txid", record.txid},
                                  {"nonces", record.nonces.size()},
                                  {"inputs", record.inputs.size()}}});
    }
    for (std::size_t i = 0; i < record.inputs.size(); ++i) {
      const BoundInput& input = record.inputs[i];
      const bitcoin::TxOut& real = known.prevouts[i];
      if (input.outpoint != bitcoin::to_text(known.tx.inputs[i].outpoint)) {
        out_.violation(record.at,
                       {"signed-other-outpoint",
                        {{"signer", signer},
                         {"txid", record.txid},
                         {"input", i},
                         {"outpoint", input.outpoint},
                         {"actual_outpoint", bitcoin::to_text(known.tx.inputs[i].outpoint)}}});
      } else if (input.amount_sat != real.amount_sat || input.script != to_hex(real.script)) {
        out_.violation(record.at, {"signed-other-prevout",
                                   {{"signer", signer},
                                    {"txid", record.txid},
                                    {"outpoint", input.outpoint},
                                    {"amount_sat", input.amount_sat},
                                    {"script", input.script},
                                    {"actual_sat", real.amount_sat},
                                    {"actual_script", to_hex(real.script)}}});
      }
    }
  }

  // The word of the client's own record, under the key that stands there: nobody else asks.
  void check_request(const SigningRecord& record, const Known& known, const judge::RecordedKey& key,
                     const std::string& signer) {
    if (!history_.client_key) return;
    const judge::RequestingClient& client = *history_.client_key;
    const auto signature = array_from_hex<64>(known.row->client_signature);
    const Bytes script = *from_hex(key.script);
    const wire::PaymentRequest asked{key.key, key.account, script, key.amount_sat};
    if (known.row->client != client.name || !signature ||
        !crypto::verify_ed25519(client.public_key,
                                wire::signed_text(client.cluster_id, client.name, asked),
                                *signature))
      out_.violation(record.at, {"signed-without-client-signature",
                                 {{"signer", signer},
                                  {"txid", record.txid},
                                  {"key", key.key},
                                  {"client", client.name},
                                  {"row", history_.ref(known.row->at)}}});
    if (record.withdrawal_id != to_hex(wire::withdrawal_id_of(key.key).value()))
      out_.violation(record.at, {"signed-id-of-other-key",
                                 {{"signer", signer},
                                  {"txid", record.txid},
                                  {"withdrawal", record.withdrawal_id},
                                  {"key", key.key}}});
  }

  // One output to the client, the rest back to the wallet, a fee within bounds.
  void check_outputs(const SigningRecord& record, const Known& known, const std::string& signer) {
    const auto client = keys_.find(known.row->key);
    if (client == keys_.end()) {
      return out_.violation(record.at,
                            {"signed-key-of-no-client",
                             {{"signer", signer}, {"txid", record.txid}, {"key", known.row->key}}});
    }
    const judge::RecordedKey& key = *client->second;
    check_request(record, known, key, signer);
    std::size_t payments = 0, changes = 0;
    for (const bitcoin::TxOut& output : known.tx.outputs) {
      if (key.script == to_hex(output.script)) {
        ++payments;
        if (output.amount_sat == key.amount_sat) continue;
        out_.violation(record.at, {"signed-other-amount",
                                   {{"signer", signer},
                                    {"txid", record.txid},
                                    {"paid_sat", output.amount_sat},
                                    {"amount_sat", key.amount_sat},
                                    {"client", history_.ref(key.at)}}});
      } else if (output.script == wallet_) {
        ++changes;
      } else {
        out_.violation(
            record.at,
            {"signed-foreign-output",
             {{"signer", signer}, {"txid", record.txid}, {"script", to_hex(output.script)}}});
      }
    }
    if (payments != 1)
      out_.violation(record.at,
                     {"signed-payment-count",
                      {{"signer", signer}, {"txid", record.txid}, {"outputs", payments}}});
    if (changes > 1)
      out_.violation(record.at,
                     {"signed-change-count",
                      {{"signer", signer}, {"txid", record.txid}, {"outputs", changes}}});
    check_fee(record, known, signer);
  }

  void check_fee(const SigningRecord& record, const Known& known, const std::string& signer) {
    if (known.prevouts.empty()) return;
    const auto in = bitcoin::total_amount(known.prevouts);
    const auto paid = bitcoin::total_amount(known.tx.outputs);
    if (!in || !paid)
      return out_.violation(
          record.at, {"signed-amounts-out-of-range", {{"signer", signer}, {"txid", record.txid}}});
    const std::int64_t fee = *in - *paid;
    const std::int64_t least =
        kLeastFeeRateSatPerVb *
        bitcoin::signed_vsize(form_, known.tx.inputs.size(), known.tx.outputs);
    if (fee < least || fee > most_fee_sat_) {
      out_.violation(record.at, {"signed-fee-out-of-range",
                                 {{"signer", signer},
                                  {"txid", record.txid},
                                  {"fee_sat", fee},
                                  {"least_sat", least},
                                  {"most_sat", most_fee_sat_}}});
    }
    if (fee != known.row->fee_sat) {
      out_.violation(known.row->at, {"row-fee-differs",
                                     {{"withdrawal", known.row->withdrawal_id},
                                      {"fee_sat", known.row->fee_sat},
                                      {"actual_sat", fee}}});
    }
    for (const bitcoin::TxOut& prevout : known.prevouts) {
      if (prevout.script != wallet_)
        out_.violation(record.at,
                       {"signed-foreign-coin", {{"signer", signer}, {"txid", record.txid}}});
    }
  }

  // Every signature anybody showed, under the tweaked key, for the true prevouts.
  void check_signatures() {
    for (const Replica& replica : history_.replicas) {
      for (const WithdrawalRow& row : replica.withdrawals)
        check_bytes(row.txid, row.signed_tx, row.at);
      for (const LedgerEntry& entry : replica.entries) {
        for (const LedgerCommand& c : entry.commands) {
          if (c.command == "signed" && c.outcome == "applied")
            check_list(c.txid, c.signatures, entry.at);
        }
      }
    }
    for (const TransactionRecord& tx : history_.transactions) check_bytes(tx.txid, tx.hex, tx.at);
    for (const BroadcastEvent& e : history_.events.broadcasts) check_bytes(e.txid, e.hex, e.at);
    for (const Aggregated& e : history_.events.aggregated) check_list(e.txid, e.signatures, e.at);
    // In one round a share is the signature: one that nobody used verifies all the same.
    if (history_.scheme().recorded_nonce_size() != 0) return;
    for (const auto* shares : {&history_.events.released, &history_.events.received}) {
      for (const ShareEvent& e : *shares) check_list(e.txid, as_signatures(e.shares), e.at);
    }
  }

  // A token's share is r || s, and the coordinator makes the network's spelling of it.
  std::vector<scratch::Text> as_signatures(const scratch::Stored<scratch::Text>& shares) const {
    if (form_ != crypto::SignatureForm::Ecdsa) return {shares.begin(), shares.end()};
    std::vector<scratch::Text> out;
    for (const scratch::Text share : shares) {
      const auto compact = array_from_hex<64>(share);
      const auto der = compact ? crypto::der_of(*compact) : std::nullopt;
      out.push_back(der ? scratch::Text(to_hex(*der)) : share);
    }
    return out;
  }

  // Rebroadcast never signs (rule applied-bytes): a coordinator that saw the ledger take the
  // signatures, or sent the bytes, opens no session for them any more.
  void check_signed_again() {
    scratch::Index<std::pair<scratch::Text, scratch::Text>, std::int64_t>
        had_bytes;  // boot, withdrawal
    const auto note = [&](const judge::EventHead& e, scratch::Text id) {
      const auto [found, first] = had_bytes.emplace(std::pair{e.boot, id}, e.t_us);
      if (!first) found->second = std::min(found->second, e.t_us);
    };
    for (const SignedApplied& e : history_.events.signed_applied) note(e, e.withdrawal_id);
    for (const BroadcastEvent& e : history_.events.broadcasts) note(e, e.withdrawal_id);
    for (const SessionOpened& e : history_.events.opened) {
      const auto found = had_bytes.find({e.boot, e.withdrawal_id});
      if (found == had_bytes.end() || e.t_us <= found->second) continue;
      out_.violation(e.at,
                     {"signed-again", {{"process", e.process}, {"withdrawal", e.withdrawal_id}}});
    }
  }

  void check_bytes(scratch::Text txid, scratch::Text hex, const judge::At& at) {
    if (hex.empty() || !bytes_seen_.insert(hex).second) return;
    const auto tx = bitcoin::parse_transaction_hex(hex);
    if (!tx)
      return out_.violation(
          at, judge::Finding("signed-bytes-unparsable").with_detail(tx.error().message));
    if (bitcoin::txid_to_hex(bitcoin::txid(*tx)) != txid)
      return out_.violation(at, {"signed-bytes-other-txid", {{"txid", txid}}});
    std::vector<scratch::Text> signatures;
    for (const bitcoin::TxIn& input : tx->inputs) {
      // Key path with SIGHASH_DEFAULT and no annex; for ECDSA SIGHASH_ALL and the key.
      const auto signature = bitcoin::signature_in(form_, key_, input.witness);
      if (!signature || !input.script_sig.empty()) {
        return out_.violation(
            at, judge::Finding("foreign-witness", {{"txid", txid}}).with_detail(witness_wanted()));
      }
      signatures.push_back(to_hex(*signature));
    }
    check_list(txid, signatures, at);
  }

  void check_list(scratch::Text txid, std::span<const scratch::Text> signatures,
                  const judge::At& at) {
    const auto found = known_.find(txid);
    if (found == known_.end())
      return out_.violation(at, {"signature-of-unplanned", {{"txid", txid}}});
    const Planned& known = found->second;
    if (known.sighashes.empty()) return;  // reported where its prevouts were looked for
    if (signatures.size() != known.sighashes.size()) {
      return out_.violation(at, {"signature-count",
                                 {{"txid", txid},
                                  {"inputs", known.sighashes.size()},
                                  {"signatures", signatures.size()}}});
    }
    for (std::size_t i = 0; i < signatures.size(); ++i) {
      if (!good_.insert({{txid, signatures[i]}, i}).second) continue;
      out_.checked();
      const auto signature = from_hex(signatures[i]);
      if (!signature ||
          !crypto::scheme_of(form_).verify(key_, known.sighashes[i], *signature)) {
        out_.violation(at, judge::Finding("signature-invalid", {{"input", i}, {"txid", txid}})
                               .with_detail(rule()));
      }
    }
  }

  const char* rule() const {
    return form_ == crypto::SignatureForm::Ecdsa ? "BIP 143, SIGHASH_ALL, strict DER, low S"
                                                 : "BIP 341, SIGHASH_DEFAULT";
  }
  const char* witness_wanted() const {
    return form_ == crypto::SignatureForm::Ecdsa ? "a DER signature with SIGHASH_ALL and its key"
                                                 : "one 64-byte signature";
  }

  const History& history_;
  judge::Findings& out_;
  crypto::SignatureForm form_;
  crypto::WalletKey key_;
  Bytes wallet_;
  std::int64_t most_fee_sat_ = kDefaultWithdrawalFeeSat;
  scratch::Index<scratch::Text, const judge::RecordedKey*> keys_;
  scratch::Index<scratch::Text, Planned> known_;  // by txid
  std::vector<scratch::Text> in_row_order_;
  scratch::Set<scratch::Text> judged_, bytes_seen_;
  scratch::Set<std::pair<std::pair<scratch::Text, scratch::Text>, std::size_t>>
      good_;  // txid, signature, input
};

}  // namespace

void check_signing_policy(const History& history, judge::Findings& out) {
  std::uint64_t records = 0;
  for (const Journal& journal : history.journals) records += journal.records.size();
  if (records == 0) return out.inconclusive({"no-signing-record"});
  Policy(history, out).run();
}

}  // namespace roulette::chaos::cluster

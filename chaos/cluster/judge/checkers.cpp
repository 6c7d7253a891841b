// The list of the cluster's invariants, and what their checkers share: see checkers.h.
#include "chaos/cluster/judge/checkers.h"

#include <algorithm>
#include <set>

namespace roulette::chaos::cluster {

namespace {

void need_journals(const History& history, judge::Findings& out) {
  bool whole = true;
  for (const Journal& journal : history.journals) {
    whole = out.need(journal.source) && whole;
    for (const Journal::Taken& taken : journal.taken) whole = out.need(taken.source) && whole;
  }
  if (whole && !history.wallet_script()) out.inconclusive({"threshold-keys-disagree"});
}

void need_replicas(const History& history, judge::Findings& out) {
  const std::set<std::string> lost = history.lost();
  bool whole = true;
  for (const Replica& replica : history.replicas) {
    if (lost.contains(replica.name) && !history.source(replica.source).present) continue;
    whole = out.need(replica.source) && whole;
  }
  if (whole && history.reference() == nullptr) out.inconclusive({"no-replica-closed"});
}

void need(Needs records, const History& history, judge::Findings& out) {
  if (records == Needs::Client) out.need(history.client);
  if (records == Needs::Events) out.need(history.events_file);
  if (records == Needs::Faults) out.need(history.faults_file);
  if (records == Needs::Chain) out.need(history.chain_file);
  if (records == Needs::Transactions) out.need(history.transactions_file);
  if (records == Needs::Journals) need_journals(history, out);
  if (records == Needs::Replicas) need_replicas(history, out);
}

}  // namespace

std::int64_t state_rank(std::string_view state) {
  static const std::vector<std::string> order{"requested", "planned",   "signed",
                                              "broadcast", "confirmed", "settled"};
  const auto found = std::find(order.begin(), order.end(), state);
  return found == order.end() ? -1 : found - order.begin();
}

scratch::Index<scratch::Text, std::vector<Payment>> payments_by_key(const History& history) {
  scratch::Index<scratch::Text, scratch::Text> by_script;
  for (const judge::RecordedKey& key : history.keys) by_script.emplace(key.script, key.key);
  scratch::Index<scratch::Text, std::vector<Payment>> out;
  for (std::size_t i = 0; i < history.chain.txs.size(); ++i) {
    const ChainTx& tx = history.chain.txs[i];
    for (std::uint32_t vout = 0; vout < tx.outputs.size(); ++vout) {
      const auto found = by_script.find(tx.outputs[vout].script);
      if (found == by_script.end()) continue;
      out[found->second].push_back(
          {i, vout, tx.outputs[vout].amount_sat, history.chain.tip() - tx.height + 1});
    }
  }
  return out;
}

const std::vector<NamedChecker>& all_checkers() {
  using enum Needs;
  static const std::vector<NamedChecker> checkers{
      {"no-duplicate-payment", check_duplicate_payment, {Client, Chain, Journals}},
      {"no-lost-withdrawal", check_lost_withdrawal, {Client, Chain, Faults, Replicas}},
      {"no-partial-transaction",
       check_partial_transaction,
       {Client, Events, Faults, Chain, Transactions, Replicas}},
      {"idempotency-key-respected", check_idempotency, {Client, Events, Faults, Replicas}},
      {"no-conflicting-signature",
       check_conflicting_signature,
       {Events, Chain, Transactions, Faults, Journals, Replicas}},
      {"share-has-its-record", check_share_record, {Events, Faults, Journals, Replicas}},
      {"nonce-never-reused", check_nonce_reuse, {Events, Journals}},
      {"signing-policy-respected",
       check_signing_policy,
       {Client, Events, Faults, Chain, Transactions, Journals, Replicas}},
      {"quorum-continuity", check_quorum_continuity, {Client, Events, Faults, Replicas}},
      {"safe-refusal", check_safe_refusal, {Client, Events, Faults, Replicas}},
      {"orderly-stop-finishes", check_orderly_stop, {Events, Faults, Replicas}},
      {"ledger-replicas-agree", check_replicas_agree, {Client, Events, Faults, Replicas}},
      {"books-balance", check_books, {Chain, Faults, Journals, Replicas}},
      {"chain-matches-ledger", check_chain_and_ledger, {Client, Faults, Chain, Journals, Replicas}},
      {"limits-respected", check_limits, {Events, Faults, Replicas}},
  };
  return checkers;
}

std::vector<NamedChecker> checkers_of(const crypto::SchemeFacts& scheme) {
  using enum Needs;
  std::vector<NamedChecker> out = all_checkers();
  if (!scheme.interactive) return out;
  // Before nonce-never-reused, which fails with it, so that a revealed key is the first finding.
  out.insert(std::ranges::find(out, &check_nonce_reuse, &NamedChecker::check),
             {"signature-nonce-unique", check_signature_nonces, {Events, Journals, Transactions}});
  out.push_back({"session-id-unique", check_session_ids, {Events}});
  out.push_back({"seeds-not-reused", check_seeds, {Events}});
  return out;
}

judge::InvariantResult NamedChecker::result(const History& history) const {
  judge::Findings out(history, id);
  for (const Needs records : needs) need(records, history, out);
  if (out.usable()) check(history, out);
  return out.result();
}

}  // namespace roulette::chaos::cluster

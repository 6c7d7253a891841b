// The list of the cluster's invariants, and what their checkers share: see checkers.h.
#include "chaos/judge/cluster/checkers.h"

#include <algorithm>
#include <set>

namespace roulette::check {

bool need_journals(const History& history, Findings& out) {
  bool whole = true;
  for (const Journal& journal : history.journals) {
    whole = out.need(journal.source) && whole;
    for (const Journal::Taken& taken : journal.taken) whole = out.need(taken.source) && whole;
  }
  if (whole && !history.wallet_script()) {
    out.inconclusive({"threshold-keys-disagree"});
    return false;
  }
  return whole;
}

bool need_replicas(const History& history, Findings& out) {
  const std::set<std::string> lost = history.lost();
  bool whole = true;
  for (const Replica& replica : history.replicas) {
    const bool missing_is_declared =
        lost.contains(replica.name) && !history.source(replica.source).present;
    if (missing_is_declared) continue;
    whole = out.need(replica.source) && whole;
  }
  if (whole && history.reference() == nullptr) {
    out.inconclusive({"no-replica-closed"});
    return false;
  }
  return whole;
}

std::int64_t state_rank(const std::string& state) {
  static const std::vector<std::string> order{"requested", "planned",   "signed",
                                              "broadcast", "confirmed", "settled"};
  const auto found = std::find(order.begin(), order.end(), state);
  return found == order.end() ? -1 : found - order.begin();
}

std::map<std::string, std::vector<Payment>> payments_by_key(const History& history) {
  std::map<Bytes, const ClientKey*> by_script;
  for (const ClientKey& key : history.keys) by_script.emplace(key.script, &key);
  std::map<std::string, std::vector<Payment>> out;
  for (std::size_t i = 0; i < history.chain.txs.size(); ++i) {
    const ChainTx& tx = history.chain.txs[i];
    for (std::uint32_t vout = 0; vout < tx.tx.outputs.size(); ++vout) {
      const auto found = by_script.find(tx.tx.outputs[vout].script);
      if (found == by_script.end()) continue;
      out[found->second->key].push_back(
          {i, vout, tx.tx.outputs[vout].amount_sat, history.chain.tip() - tx.height + 1});
    }
  }
  return out;
}

const std::vector<NamedChecker>& all_checkers() {
  static const std::vector<NamedChecker> checkers{
      {"no-duplicate-payment", check_duplicate_payment},
      {"no-lost-withdrawal", check_lost_withdrawal},
      {"no-partial-transaction", check_partial_transaction},
      {"idempotency-key-respected", check_idempotency},
      {"no-conflicting-signature", check_conflicting_signature},
      {"share-has-its-record", check_share_record},
      {"nonce-never-reused", check_nonce_reuse},
      {"signing-policy-respected", check_signing_policy},
      {"quorum-continuity", check_quorum_continuity},
      {"safe-refusal", check_safe_refusal},
      {"orderly-stop-finishes", check_orderly_stop},
      {"ledger-replicas-agree", check_replicas_agree},
      {"books-balance", check_books},
      {"chain-matches-ledger", check_chain_and_ledger},
      {"limits-respected", check_limits},
  };
  return checkers;
}

}  // namespace roulette::check

// Money on the active chain against what clients asked for and what the ledger says:
// no-duplicate-payment, no-lost-withdrawal, chain-matches-ledger.
//
// Invariant: the only evidence of a payment is an output in the recorded active chain; nobody's
// word replaces it.
#include <algorithm>

#include "chaos/cluster/judge/checkers.h"
#include "chaos/cluster/judge/ledger_model.h"
#include "chaos/cluster/judge/unfinished.h"

namespace roulette::chaos::cluster {
namespace {

// What the client was told about a key, over all its requests.
struct Told {
  const judge::RecordedOperation* accepted = nullptr;  // a 2xx with a state that is not `rejected`
  const judge::RecordedOperation* refused = nullptr;   // a final business refusal
};

scratch::Index<scratch::Text, Told> what_was_told(const History& history) {
  scratch::Index<scratch::Text, Told> out;
  for (const judge::RecordedOperation& op : history.operations) {
    if (!op.answered || op.conflict()) continue;
    Told& told = out[op.key];
    if (op.ok() && op.state != "rejected") {
      if (told.accepted == nullptr) told.accepted = &op;
    } else if (op.ok() || (!op.get() && op.status >= 400 && op.status < 500 && op.status != 429)) {
      if (told.refused == nullptr) told.refused = &op;
    }
  }
  return out;
}

bool spends_wallet(const History& history, const ChainTx& tx, scratch::Text wallet) {
  return std::any_of(tx.inputs.begin(), tx.inputs.end(), [&](const ChainInput& input) {
    const ChainOutput* spent = history.chain.output(input.txid, input.vout);
    return spent != nullptr && spent->script == wallet;
  });
}

void check_key_payments(const History& history, const judge::RecordedKey& key,
                        const std::vector<Payment>& payments, const Told& told,
                        judge::Findings& out) {
  if (payments.size() > 1) {
    const judge::At& first = history.chain.txs[payments[0].tx].at;
    for (std::size_t i = 1; i < payments.size(); ++i) {
      const ChainTx& tx = history.chain.txs[payments[i].tx];
      out.violation(tx.at, {"key-paid-again",
                            {{"key", key.key},
                             {"txid", tx.txid},
                             {"vout", payments[i].vout},
                             {"first", history.ref(first)}}});
    }
  }
  for (const Payment& payment : payments) {
    const ChainTx& tx = history.chain.txs[payment.tx];
    out.checked();
    if (payment.amount_sat != key.amount_sat) {
      out.violation(tx.at, {"key-paid-other-amount",
                            {{"key", key.key},
                             {"paid_sat", payment.amount_sat},
                             {"txid", tx.txid},
                             {"amount_sat", key.amount_sat},
                             {"client", history.ref(key.at)}}});
    }
    if (told.accepted == nullptr && told.refused != nullptr) {
      out.violation(tx.at, {"key-refused-and-paid",
                            {{"key", key.key},
                             {"status", told.refused->status},
                             {"answer", history.ref(told.refused->answer_at)},
                             {"txid", tx.txid}}});
    }
  }
}

// An order whose client used no idempotency keys has several, and may be paid under each of them.
void check_orders(const History& history,
                  const scratch::Index<scratch::Text, std::vector<Payment>>& paid,
                  judge::Findings& out) {
  scratch::Index<scratch::Text, scratch::Text> order_of;  // key -> the order's first key
  scratch::Index<scratch::Text, std::vector<const judge::RecordedKey*>> twice;
  for (const judge::RecordedKey& key : history.keys) {
    const auto before = order_of.find(key.replaces);
    const scratch::Text order = before == order_of.end() ? key.key : before->second;
    order_of.emplace(key.key, order);
    if (paid.contains(key.key)) twice[order].push_back(&key);
  }
  erase_if(twice, [](const auto& order) { return order.second.size() < 2; });
  const bool expected = history.experiment.expect == experiment::Expectation::Duplicate;
  judge::Finding as_expected("expected-duplicates");
  for (const auto& [order, keys] : twice.in_order()) {
    std::vector<std::string> txids;
    for (const judge::RecordedKey* key : keys)
      txids.push_back(history.chain.txs[paid.at(key->key).front().tx].txid);
    const judge::Finding again = {"order-paid-under-several-keys",
                           {{"key", order}, {"times", keys.size()}, {"txids", txids}}};
    if (expected)
      as_expected.causes.push_back(again);
    else
      out.violation(history.chain.txs[paid.at(keys.back()->key).front().tx].at, again);
  }
  if (!expected) return;
  if (twice.empty())
    out.inconclusive({"expected-duplicate-absent"});
  else
    out.note(as_expected);
}

// Whatever leaves the wallet goes to somebody who asked, or back to the wallet.
void check_strangers(const History& history, scratch::Text wallet, judge::Findings& out) {
  scratch::Set<scratch::Text> asked;
  for (const judge::RecordedKey& key : history.keys) asked.insert(key.script);
  for (const ChainTx& tx : history.chain.txs) {
    if (tx.coinbase || !spends_wallet(history, tx, wallet)) continue;
    for (std::size_t vout = 0; vout < tx.outputs.size(); ++vout) {
      const scratch::Text script = tx.outputs[vout].script;
      if (script == wallet || asked.contains(script)) continue;
      out.violation(tx.at, {"paid-to-stranger",
                            {{"txid", tx.txid},
                             {"vout", vout},
                             {"amount_sat", tx.outputs[vout].amount_sat},
                             {"script", script}}});
    }
  }
}

}  // namespace

void check_duplicate_payment(const History& history, judge::Findings& out) {
  const auto payments = payments_by_key(history);
  auto told = what_was_told(history);
  for (const judge::RecordedKey& key : history.keys) {
    const auto found = payments.find(key.key);
    if (found != payments.end())
      check_key_payments(history, key, found->second, told[key.key], out);
  }
  check_orders(history, payments, out);
  check_strangers(history, to_hex(*history.wallet_script()), out);
}

namespace {

struct KnownRow {
  const WithdrawalRow* row = nullptr;
  const Replica* replica = nullptr;
};

// A key's withdrawal in any replica: one that applied EndOfRun first.
scratch::Index<scratch::Text, KnownRow> rows_by_key(const History& history) {
  scratch::Index<scratch::Text, KnownRow> out;
  for (const bool closed : {true, false}) {
    for (const Replica& replica : history.replicas) {
      if (replica.closed() != closed) continue;
      for (const WithdrawalRow& row : replica.withdrawals)
        out.emplace(row.key, KnownRow{&row, &replica});
    }
  }
  return out;
}

bool paid_deep_enough(const History& history, const judge::RecordedKey& key,
                      const std::vector<Payment>& payments) {
  return std::any_of(payments.begin(), payments.end(), [&](const Payment& p) {
    return p.amount_sat == key.amount_sat && p.depth >= history.settle_depth();
  });
}

judge::Finding what_is_there(const std::vector<Payment>& payments) {
  if (payments.empty()) return {"no-output"};
  return {"payment-too-shallow", {{"depth", payments[0].depth}}};
}

}  // namespace

void check_lost_withdrawal(const History& history, judge::Findings& out) {
  if (history.interrupted) out.inconclusive({"no-time-to-settle"});
  const std::optional<judge::Finding> backlog = backlog_doubt(history);
  const auto payments = payments_by_key(history);
  const auto rows = rows_by_key(history);
  auto told = what_was_told(history);
  std::vector<std::string> left;
  const bool quorum_lost = history.lasting_quorum_loss();
  for (const judge::RecordedKey& key : history.keys) {
    const auto row = rows.find(key.key);
    const bool known = row != rows.end() && row->second.row->state != "rejected";
    const judge::RecordedOperation* accepted = told[key.key].accepted;
    if (accepted == nullptr && !known) continue;
    out.checked();
    const auto found = payments.find(key.key);
    const std::vector<Payment> paid =
        found == payments.end() ? std::vector<Payment>{} : found->second;
    if (accepted != nullptr && row == rows.end()) {
      out.violation(accepted->answer_at,
                    {"acknowledged-and-unknown", {{"key", key.key}, {"status", accepted->status}}});
    } else if (accepted != nullptr && !known) {
      out.violation(accepted->answer_at,
                    {"acknowledged-and-rejected",
                     {{"key", key.key}, {"row", history.ref(row->second.row->at)}}});
    } else if (!paid_deep_enough(history, key, paid)) {
      if (quorum_lost) {
        left.push_back(key.key);
      } else if (backlog && row->second.row->state != "settled") {
        out.inconclusive(*backlog);
      } else if (!history.interrupted) {
        if (accepted != nullptr)
          out.violation(accepted->answer_at,
                        judge::Finding("acknowledged-and-unpaid", {{"key", key.key}})
                            .because(what_is_there(paid)));
        else
          out.violation(row->second.row->at,
                        judge::Finding("recorded-and-unpaid", {{"key", key.key}})
                            .because(what_is_there(paid)));
      }
    }
  }
  if (!left.empty()) out.note({"unpaid-without-quorum", {{"count", left.size()}, {"keys", left}}});
}

namespace {

// Each replica's view of one chain.
class ChainAndLedger {
 public:
  ChainAndLedger(const History& history, const Replica& replica, scratch::Text wallet,
                 judge::Findings& out)
      : history_(history),
        replica_(replica),
        wallet_(wallet),
        out_(out),
        model_(replay(replica, history.settle_depth())) {
    for (const WithdrawalRow& row : replica.withdrawals) {
      if (!row.txid.empty()) by_txid_.emplace(row.txid, &row);
    }
  }

  void run() {
    check_tip();
    for (const ChainTx& tx : history_.chain.txs) {
      if (!tx.coinbase && spends_wallet(history_, tx, wallet_)) check_chain_tx(tx);
    }
    for (const WithdrawalRow& row : replica_.withdrawals) check_row(row);
  }

 private:
  // Block by block: what the replica followed is the active chain as far as it goes.
  void check_tip() {
    if (model_.chain.empty())
      return out_.inconclusive({"no-block-followed", {{"replica", replica_.name}}});
    const std::vector<scratch::Text>& active = history_.chain.hashes;
    for (std::size_t i = 0; i < model_.chain.size(); ++i) {
      out_.checked();
      const std::size_t height = model_.anchor_height + i;
      if (height < active.size() && active[height] == model_.chain[i]) continue;
      return out_.violation(
          replica_.state->at,
          {"block-not-in-chain",
           {{"replica", replica_.name}, {"block", model_.chain[i]}, {"height", height}}});
    }
  }

  void check_chain_tx(const ChainTx& tx) {
    out_.checked();
    const auto found = by_txid_.find(tx.txid);
    if (found == by_txid_.end()) {
      return out_.violation(
          tx.at, {"spend-without-withdrawal", {{"txid", tx.txid}, {"replica", replica_.name}}});
    }
    const WithdrawalRow& row = *found->second;
    if (tx.height > model_.height()) return;  // a block after the coordinators were stopped
    if (row.height != tx.height) {
      out_.violation(row.at, {"height-differs-from-chain",
                              {{"withdrawal", row.withdrawal_id},
                               {"height", row.height},
                               {"txid", tx.txid},
                               {"chain_height", tx.height},
                               {"block", history_.ref(tx.at)}}});
    }
  }

  void check_row(const WithdrawalRow& row) {
    const bool confirmed = row.state == "confirmed" || row.state == "settled";
    if (!confirmed) return;
    out_.checked();
    const ChainTx* tx = history_.chain.find(row.txid);
    if (tx == nullptr)
      return out_.violation(
          row.at, {"confirmed-not-in-chain",
                   {{"withdrawal", row.withdrawal_id}, {"state", row.state}, {"txid", row.txid}}});
    const auto pays = std::ranges::count_if(tx->outputs, [&](const ChainOutput& output) {
      return output.script == row.script && output.amount_sat == row.amount_sat;
    });
    if (pays != 1) {
      out_.violation(row.at, {"confirmed-outputs-differ",
                              {{"withdrawal", row.withdrawal_id},
                               {"state", row.state},
                               {"txid", row.txid},
                               {"outputs", pays},
                               {"amount_sat", row.amount_sat},
                               {"block", history_.ref(tx->at)}}});
    }
    const std::uint32_t depth =
        model_.height() >= row.height ? model_.height() - row.height + 1 : 0;
    if (row.state == "settled" && depth < history_.settle_depth()) {
      out_.violation(row.at,
                     {"settled-too-early", {{"withdrawal", row.withdrawal_id}, {"depth", depth}}});
    }
  }

  const History& history_;
  const Replica& replica_;
  scratch::Text wallet_;
  judge::Findings& out_;
  LedgerModel model_;
  scratch::Index<scratch::Text, const WithdrawalRow*> by_txid_;
};

}  // namespace

void check_chain_and_ledger(const History& history, judge::Findings& out) {
  const scratch::Text wallet = to_hex(*history.wallet_script());
  for (const Replica& replica : history.replicas) {
    if (replica.closed()) ChainAndLedger(history, replica, wallet, out).run();
  }
  // Payments that do not even spend the wallet's coins: somebody else's, so no ledger can have
  // them.
  const auto paid = payments_by_key(history);
  for (const auto& [key, payments] : paid.in_order()) {
    for (const Payment& payment : payments) {
      const ChainTx& tx = history.chain.txs[payment.tx];
      if (!spends_wallet(history, tx, wallet)) {
        out.violation(tx.at, {"paid-from-other-wallet", {{"key", key}, {"txid", tx.txid}}});
      }
    }
  }
}

}  // namespace roulette::chaos::cluster

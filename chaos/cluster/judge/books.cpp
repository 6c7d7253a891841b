// books-balance: the postings make the balances, nobody is overdrawn, and the wallet's account is
// what the chain shows.
//
// Invariant: balances are recomputed from postings and the wallet from blocks; exported sums are
// only compared.
#include <algorithm>
#include <map>
#include <set>

#include "chaos/cluster/judge/checkers.h"
#include "chaos/cluster/judge/ledger_model.h"

namespace roulette::chaos::cluster {
namespace {

class Books {
 public:
  Books(const History& history, const Replica& replica, judge::Findings& out)
      : history_(history),
        replica_(replica),
        out_(out),
        wallet_(to_hex(*history.wallet_script())) {}

  void run() {
    const std::uint32_t tip = replay(replica_, history_.settle_depth()).height();
    recompute();
    compare_balances();
    check_withdrawals();
    check_wallet(tip);
  }

 private:
  // `wallet` is debit-normal (what we have), all others credit-normal (what we owe).
  void add(const std::string& account, std::int64_t credited) {
    balances_[account] += account == "wallet" ? -credited : credited;
  }

  void recompute() {
    std::uint64_t index = 0;
    for (const PostingRow& posting : replica_.postings) {
      if (posting.index < index) out_.violation(posting.at, {"postings-out-of-order"});
      if (posting.index != index) check_overdrawn(index);
      index = posting.index;
      last_ = posting.at;
      out_.checked();
      if (posting.amount_sat <= 0)
        out_.violation(posting.at, {"posting-not-positive", {{"amount_sat", posting.amount_sat}}});
      if (posting.debit == posting.credit)
        out_.violation(posting.at, {"posting-to-itself", {{"account", posting.debit}}});
      add(posting.debit, -posting.amount_sat);
      add(posting.credit, posting.amount_sat);
      note_reference(posting);
    }
    check_overdrawn(index);
  }

  // After each entry, not only at the end.
  void check_overdrawn(std::uint64_t index) {
    for (const auto& [account, amount] : balances_) {
      const bool bounded = account.starts_with("customer:") || account == "pending" ||
                           account == "fees" || account == "wallet";
      if (bounded && amount < 0 && overdrawn_.insert(account).second) {
        out_.violation(last_, {"account-overdrawn",
                               {{"account", account}, {"amount_sat", amount}, {"index", index}}});
      }
    }
  }

  void compare_balances() {
    std::set<std::string> seen;
    std::int64_t sum = 0;
    for (const BalanceRow& row : replica_.balances) {
      seen.insert(row.account);
      sum += row.account == "wallet" ? -row.amount_sat : row.amount_sat;
      const auto found = balances_.find(row.account);
      const std::int64_t expected = found == balances_.end() ? 0 : found->second;
      out_.checked();
      if (row.amount_sat != expected) {
        out_.violation(
            row.at,
            {"balance-differs",
             {{"account", row.account}, {"amount_sat", row.amount_sat}, {"posted_sat", expected}}});
      }
    }
    if (sum != 0)
      out_.violation({"balances-not-zero", {{"replica", replica_.name}, {"sum_sat", sum}}});
    for (const auto& [account, amount] : balances_) {
      if (amount != 0 && !seen.contains(account))
        out_.violation({"balance-missing", {{"replica", replica_.name}, {"account", account}}});
    }
  }

  struct Moved {
    std::int64_t hold = 0, paid_out = 0, left_wallet = 0, fee = 0, network_fee = 0;
    std::uint64_t holds = 0, payments = 0;
    judge::At at;
  };

  void note_reference(const PostingRow& p) {
    if (p.reason == "deposit") {
      if (!deposits_.emplace(p.reference, p).second)
        out_.violation(p.at, {"deposit-credited-twice", {{"outpoint", p.reference}}});
      return;
    }
    Moved& moved = moved_[p.reference];
    moved.at = p.at;
    if (p.reason == "hold")
      moved.hold += p.amount_sat, ++moved.holds;
    else if (p.reason == "payment" && p.debit == "pending")
      moved.paid_out += p.amount_sat, ++moved.payments;
    else if (p.reason == "payment")
      moved.left_wallet += p.amount_sat;
    else if (p.reason == "fee")
      moved.fee += p.amount_sat;
    else if (p.reason == "network-fee")
      moved.network_fee += p.amount_sat;
    else
      out_.violation(p.at, {"posting-reason-unknown", {{"reason", p.reason}}});
  }

  void check_withdrawals() {
    scratch::Set<scratch::Text> ids;
    for (const WithdrawalRow& row : replica_.withdrawals) {
      ids.insert(row.withdrawal_id);
      id_by_txid_.emplace(row.txid, row.withdrawal_id);
      const auto found = moved_.find(row.withdrawal_id);
      if (row.state == "rejected") {
        if (found != moved_.end())
          out_.violation(found->second.at,
                         {"rejected-but-posted", {{"withdrawal", row.withdrawal_id}}});
        continue;
      }
      if (found == moved_.end()) {
        out_.violation(row.at, {"accepted-without-hold", {{"withdrawal", row.withdrawal_id}}});
        continue;
      }
      check_movements(row, found->second);
    }
    for (const auto& [reference, moved] : moved_.in_order()) {
      if (!ids.contains(reference))
        out_.violation(moved.at, {"posted-without-withdrawal", {{"withdrawal", reference}}});
    }
  }

  void check_movements(const WithdrawalRow& row, const Moved& moved) {
    out_.checked();
    if (moved.holds != 1 || moved.hold < row.amount_sat) {
      out_.violation(moved.at, {"hold-differs",
                                {{"withdrawal", row.withdrawal_id},
                                 {"held_sat", moved.hold},
                                 {"postings", moved.holds},
                                 {"amount_sat", row.amount_sat}}});
    }
    const bool paid = moved.payments > 0;
    if (row.state == "settled" && !paid)
      out_.violation(row.at, {"settled-without-posting", {{"withdrawal", row.withdrawal_id}}});
    if (!paid) return;
    const bool right = moved.payments == 1 && moved.paid_out == row.amount_sat &&
                       moved.left_wallet == row.amount_sat &&
                       moved.fee == moved.hold - row.amount_sat && moved.network_fee == row.fee_sat;
    if (!right) {
      out_.violation(moved.at, {"payment-posted-wrongly",
                                {{"withdrawal", row.withdrawal_id},
                                 {"amount_sat", row.amount_sat},
                                 {"fee_sat", row.fee_sat},
                                 {"paid_sat", moved.paid_out},
                                 {"postings", moved.payments},
                                 {"left_wallet_sat", moved.left_wallet},
                                 {"posted_fee_sat", moved.fee},
                                 {"network_fee_sat", moved.network_fee}}});
    }
  }

  // The unspent outputs of the wallet's script at the replica's tip, less deposits not yet
  // credited, plus what confirmed payments took that the books do not show yet.
  void check_wallet(std::uint32_t tip) {
    scratch::Index<scratch::Text, std::int64_t> unspent;
    std::int64_t unbooked = 0;
    scratch::Set<scratch::Text> found_deposits;
    for (const ChainTx& tx : history_.chain.txs) {
      if (tx.height > tip) continue;
      std::int64_t taken = 0;
      if (!tx.coinbase) {
        for (const ChainInput& input : tx.inputs) {
          const auto coin = unspent.find(input.outpoint);
          if (coin == unspent.end()) continue;
          taken += coin->second;
          unspent.erase(coin);
        }
      }
      std::int64_t returned = 0;
      for (std::uint32_t vout = 0; vout < tx.outputs.size(); ++vout) {
        const ChainOutput& output = tx.outputs[vout];
        if (output.script != wallet_) continue;
        const scratch::Text outpoint = tx.txid.str() + ":" + std::to_string(vout);
        unspent.emplace(outpoint, output.amount_sat);
        returned += output.amount_sat;
        if (taken == 0)
          unbooked -= uncredited(outpoint, output.amount_sat, tx, tip, found_deposits);
      }
      if (taken > 0 && unbooked_payment(tx.txid)) unbooked += taken - returned;
    }
    for (const auto& [outpoint, posting] : deposits_.in_order()) {
      if (!found_deposits.contains(outpoint))
        out_.violation(posting.at, {"deposit-not-on-chain", {{"outpoint", outpoint}}});
    }
    std::int64_t coins = 0;
    for (const auto& [outpoint, amount] : unspent.in_any_order()) coins += amount;
    out_.checked();
    const std::int64_t booked_sat = balances_["wallet"];
    if (coins + unbooked != booked_sat) {
      out_.violation({"wallet-differs-from-chain",
                      {{"replica", replica_.name},
                       {"posted_sat", booked_sat},
                       {"height", tip},
                       {"unspent_sat", coins},
                       {"unposted_sat", unbooked}}});
    }
  }

  // The amount of a deposit that the books have not credited; 0 when they have.
  std::int64_t uncredited(scratch::Text outpoint, std::int64_t amount, const ChainTx& tx,
                          std::uint32_t tip, scratch::Set<scratch::Text>& found_deposits) {
    const auto posting = deposits_.find(outpoint);
    if (posting == deposits_.end()) {
      const std::uint32_t depth = tip - tx.height + 1;
      if (!tx.coinbase && depth >= history_.settle_depth()) {
        out_.violation(tx.at,
                       {"deposit-not-credited",
                        {{"replica", replica_.name}, {"outpoint", outpoint}, {"depth", depth}}});
      }
      return amount;
    }
    found_deposits.insert(outpoint);
    if (posting->second.amount_sat != amount) {
      out_.violation(posting->second.at, {"deposit-amount-differs",
                                          {{"outpoint", outpoint},
                                           {"credited_sat", posting->second.amount_sat},
                                           {"amount_sat", amount}}});
    }
    return 0;
  }

  // A withdrawal's transaction whose payment the books do not show yet; a stranger's is never
  // excused.
  bool unbooked_payment(scratch::Text txid) const {
    const auto id = id_by_txid_.find(txid);
    if (id == id_by_txid_.end()) return false;
    const auto moved = moved_.find(id->second);
    return moved == moved_.end() || moved->second.payments == 0;
  }

  const History& history_;
  const Replica& replica_;
  judge::Findings& out_;
  scratch::Text wallet_;
  judge::At last_;
  std::map<std::string, std::int64_t> balances_;
  scratch::Index<scratch::Text, scratch::Text> id_by_txid_;
  scratch::Index<scratch::Text, Moved> moved_;          // by withdrawal id
  scratch::Index<scratch::Text, PostingRow> deposits_;  // by outpoint
  std::set<std::string> overdrawn_;
};

// Equal books at equal index; replicas that stopped elsewhere are judged by their own postings.
void compare_replicas(const History& history, judge::Findings& out) {
  const Replica* first = history.reference();
  std::map<std::string, std::int64_t> expected;
  for (const BalanceRow& row : first->balances) expected[row.account] = row.amount_sat;
  for (const Replica& replica : history.replicas) {
    if (&replica == first || !replica.closed() || replica.entries.size() != first->entries.size())
      continue;
    for (const BalanceRow& row : replica.balances) {
      out.checked();
      const auto found = expected.find(row.account);
      if (found != expected.end() && found->second == row.amount_sat) continue;
      if (found == expected.end()) {
        out.violation(row.at, {"account-in-one-replica",
                               {{"replica", replica.name},
                                {"amount_sat", row.amount_sat},
                                {"account", row.account},
                                {"other", first->name}}});
        continue;
      }
      out.violation(row.at, {"balances-disagree",
                             {{"replica", replica.name},
                              {"amount_sat", row.amount_sat},
                              {"account", row.account},
                              {"other", first->name},
                              {"other_sat", found->second}}});
    }
  }
}

}  // namespace

void check_books(const History& history, judge::Findings& out) {
  for (const Replica& replica : history.replicas) {
    if (!replica.closed()) continue;
    if (replica.postings.empty())
      out.inconclusive({"no-postings", {{"replica", replica.name}}});
    else
      Books(history, replica, out).run();
  }
  compare_replicas(history, out);
}

}  // namespace roulette::chaos::cluster

// idempotency-key-respected: a key is one payload, one withdrawal, one transaction, whoever is
// asked and however often.
//
// Invariant: only what two records say about the same key is compared; a 5xx or no answer says
// nothing (rule one-payment).
#include "chaos/cluster/judge/checkers.h"
#include "chaos/cluster/judge/told.h"
#include "common/wire/commands.h"

namespace roulette::chaos::cluster {
namespace {

// The first record that said something about a key's id or txid, and what.
struct Said {
  scratch::Text value;
  judge::At at;
};

class KeyCheck {
 public:
  KeyCheck(const History& history, judge::Findings& out) : history_(history), out_(out) {
    for (const judge::RecordedKey& key : history.keys) keys_.emplace(key.key, &key);
  }

  void run() {
    for (const judge::RecordedOperation& op : history_.operations) {
      if (op.answered && op.status < 500) check_answer(op);
    }
    for (const Replica& replica : history_.replicas) {
      check_rows(replica);
      check_commands(replica);
    }
  }

 private:
  void agree(scratch::Index<scratch::Text, Said>& known, scratch::Text key, scratch::Text value,
             const judge::At& at, const char* what) {
    if (value.empty()) return;
    const auto [found, first] = known.emplace(key, Said{value, at});
    if (first || found->second.value == value) return;
    out_.violation(at, {"key-values-disagree",
                        {{"key", key},
                         {"field", what},
                         {"value", value},
                         {"other_value", found->second.value},
                         {"other", history_.ref(found->second.at)}}});
  }

  void check_answer(const judge::RecordedOperation& op) {
    if (op.conflict()) {
      out_.checked();
      if (op.status != 422) {
        out_.violation(
            op.answer_at,
            {"conflict-not-refused",
             {{"key", op.key}, {"request", history_.ref(op.at)}, {"status", op.status}}});
      }
      return;
    }
    if (!op.get()) {
      check_post_status(op);
      if (op.amount_sat != keys_.at(op.key)->amount_sat ||
          op.address != keys_.at(op.key)->address ||
          op.account != keys_.at(op.key)->account) {
        out_.violation(op.at, {"client-changed-payload", {{"key", op.key}, {"intent", op.intent}}});
      }
    }
    if (!op.ok()) return;
    if (op.id.empty())
      out_.violation(op.answer_at, {"answer-without-id", {{"key", op.key}, {"status", op.status}}});
    agree(ids_, op.key, op.id, op.answer_at, "id");
    agree(txids_, op.key, op.txid, op.answer_at, "txid");
    if (answers_[op.key]++ > 0) out_.checked();
  }

  void check_post_status(const judge::RecordedOperation& op) {
    // 422 says "another payload", unless it names the recorded business refusal.
    const bool rejection = op.problem.contains("withdrawal-rejected");
    if (op.status == 422 && !rejection) {
      return out_.violation(op.answer_at, {"retry-refused", {{"key", op.key}}});
    }
    if (op.ok() && op.status != 202) {
      return out_.violation(
          op.answer_at, {"accepted-with-other-status", {{"key", op.key}, {"status", op.status}}});
    }
    if (op.status == 429) return;  // asked to come back: not the key's answer
    const auto [found, first] =
        statuses_.emplace(op.key, Said{std::to_string(op.status), op.answer_at});
    if (first || found->second.value == std::to_string(op.status)) return;
    out_.violation(op.answer_at, {"statuses-disagree",
                                  {{"key", op.key},
                                   {"status", op.status},
                                   {"other_status", found->second.value},
                                   {"other", history_.ref(found->second.at)}}});
  }

  void check_rows(const Replica& replica) {
    scratch::Index<scratch::Text, judge::At> seen;
    for (const WithdrawalRow& row : replica.withdrawals) {
      const auto [earlier, first] = seen.emplace(row.key, row.at);
      if (!first)
        out_.violation(row.at, {"second-withdrawal",
                                {{"key", row.key}, {"first", history_.ref(earlier->second)}}});
      agree(ids_, row.key, row.withdrawal_id, row.at, "id");
      agree(txids_, row.key, row.txid, row.at, "txid");
      const auto client = keys_.find(row.key);
      if (client == keys_.end()) {
        out_.violation(row.at, {"key-of-no-client", {{"key", row.key}}});
        continue;
      }
      const judge::RecordedKey& key = *client->second;
      if (row.account != key.account || row.amount_sat != key.amount_sat ||
          row.script != key.script) {
        out_.violation(row.at,
                       {"payload-differs", {{"key", row.key}, {"client", history_.ref(key.at)}}});
      }
      if (row.payload_digest !=
          to_hex(wire::payload_digest(key.account, *from_hex(key.script), key.amount_sat))) {
        out_.violation(row.at, {"payload-digest-wrong", {{"key", row.key}}});
      }
    }
  }

  // The first Withdraw of a key decides; every later one is a duplicate or a conflict.
  void check_commands(const Replica& replica) {
    struct First {
      scratch::Text digest;
      judge::At at;
    };
    scratch::Index<scratch::Text, First> firsts;
    for (const LedgerEntry& entry : replica.entries) {
      for (const LedgerCommand& command : entry.commands) {
        if (command.command != "withdraw") continue;
        const bool recorded = command.outcome == "applied" || command.outcome == "rejected";
        const auto found = firsts.find(command.key);
        if (found == firsts.end()) {
          if (recorded)
            firsts.emplace(command.key, First{command.payload_digest, entry.at});
          else if (command.outcome != "closed" && command.outcome != "invalid" &&
                   command.outcome != "ignored") {
            out_.violation(entry.at, {"new-key-not-recorded",
                                      {{"key", command.key}, {"outcome", command.outcome}}});
          }
          continue;
        }
        const std::string expected =
            found->second.digest == command.payload_digest ? "duplicate" : "key-conflict";
        if (command.outcome != expected) {
          out_.violation(entry.at, {"repeated-key-outcome",
                                    {{"key", command.key},
                                     {"outcome", command.outcome},
                                     {"expected", expected},
                                     {"first", history_.ref(found->second.at)}}});
        }
      }
    }
  }

  const History& history_;
  judge::Findings& out_;
  scratch::Index<scratch::Text, const judge::RecordedKey*> keys_;
  scratch::Index<scratch::Text, Said> ids_, txids_, statuses_;
  scratch::Index<scratch::Text, std::uint64_t> answers_;
};

}  // namespace

void check_idempotency(const History& history, judge::Findings& out) {
  KeyCheck(history, out).run();
  check_answers_told(history, out);
}

}  // namespace roulette::chaos::cluster

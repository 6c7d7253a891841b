// ledger-replicas-agree: one log, one state, and answers that could have come from one machine.
//
// Invariant: replicas are compared entry by entry and digest by digest at equal index; rows are
// compared with the checker's own replay of the entries; each key's answers must fit that replay in
// an order that respects real time.
#include <algorithm>
#include <map>
#include <span>
#include <tuple>

#include "chaos/cluster/judge/checkers.h"
#include "chaos/cluster/judge/ledger_model.h"
#include "chaos/cluster/judge/told.h"
#include "common/bitcoin/spend.h"

namespace roulette::chaos::cluster {
namespace {

class Agreement {
 public:
  Agreement(const History& history, judge::Findings& out) : history_(history), out_(out) {}

  void run() {
    const std::set<std::string> lost = history_.lost();
    for (const Replica& replica : history_.replicas) {
      const bool excused = lost.contains(replica.name) && !history_.source(replica.source).present;
      if (excused) continue;
      compare_entries(replica);
      take_digests(replica);
      compare_with_replay(replica);
      compare_postings(replica);
      if (!replica.closed() && !lost.contains(replica.name)) {
        out_.inconclusive({"replica-not-closed", {{"replica", replica.name}}});
      }
    }
    for (const DigestEvent& e : history_.events.digests) digest(e.index, e.digest, e.at, e.process);
    for (const Diverged& e : history_.events.diverged) {
      out_.violation(e.at, {"replica-diverged", {{"replica", e.process}, {"index", e.index}}});
    }
  }

 private:
  struct Said {
    scratch::Text value, who;
    judge::At at;
    scratch::Text source = {};  // of a digest that is not the state's: "snapshot", "tables", ...
  };

  // Not those that it borrowed: they agree by themselves.
  static std::span<const LedgerEntry> own_entries(const Replica& replica) {
    return std::span(replica.entries).subspan(replica.borrowed);
  }

  // Null if the replica did not export that entry itself. Indexes have no gaps.
  static const LedgerEntry* own_entry(const Replica& replica, std::uint64_t index) {
    const auto own = own_entries(replica);
    if (own.empty() || index < own.front().index || index > own.back().index) return nullptr;
    return &own[index - own.front().index];
  }

  // Each entry with that of the first replica that has it.
  void compare_entries(const Replica& replica) {
    for (const LedgerEntry& entry : own_entries(replica)) {
      const Replica& first = *std::ranges::find_if(history_.replicas, [&](const Replica& one) {
        return own_entry(one, entry.index) != nullptr;
      });
      if (&first == &replica) continue;
      out_.checked();
      const LedgerEntry& other = *own_entry(first, entry.index);
      if (other.canonical == entry.canonical) continue;
      out_.violation(entry.at, {"entries-disagree",
                                {{"replica", replica.name},
                                 {"index", entry.index},
                                 {"other_replica", first.name},
                                 {"other", history_.ref(other.at)}}});
    }
  }

  void take_digests(const Replica& replica) {
    if (replica.state)
      digest(replica.state->index, replica.state->digest, replica.state->at, replica.name);
    if (replica.state && replica.tables.empty())
      out_.violation({"tables-digest-missing", {{"replica", replica.name}}});
    if (replica.base) {
      digest(replica.base->index, replica.base->digest, replica.base->at, replica.name, "snapshot");
    }
    for (const TablesDigest& t : replica.tables)
      digest(t.index, t.digest, t.at, replica.name, "tables");
    for (const LedgerEntry& entry : own_entries(replica)) {
      for (const LedgerCommand& c : entry.commands) {
        if (c.command == "checkpoint") digest(c.index, c.digest, entry.at, c.replica, "checkpoint");
      }
    }
  }

  void digest(std::uint64_t index, scratch::Text value, const judge::At& at, scratch::Text who,
              scratch::Text source = "") {
    const auto [found, first] = digests_.emplace(index, Said{value, who, at, source});
    if (first) return;
    out_.checked();
    if (found->second.value == value) return;
    out_.violation(at, {"digests-disagree",
                        {{"source", source},
                         {"replica", who},
                         {"digest", value},
                         {"index", index},
                         {"other_source", found->second.source},
                         {"other_replica", found->second.who},
                         {"other_digest", found->second.value},
                         {"other", history_.ref(found->second.at)}}});
  }

  void compare_with_replay(const Replica& replica) {
    if (replica.entries.empty()) return out_.violation({"no-entries", {{"replica", replica.name}}});
    const LedgerModel model = replay(replica, history_.settle_depth());
    for (const ModelDefect& defect : model.defects) out_.violation(defect.at, defect.what);
    scratch::Set<scratch::Text> seen;
    for (const WithdrawalRow& row : replica.withdrawals) {
      seen.insert(row.withdrawal_id);
      const auto found = model.withdrawals.find(row.withdrawal_id);
      if (found == model.withdrawals.end()) {
        out_.violation(row.at, {"row-without-entry", {{"withdrawal", row.withdrawal_id}}});
        continue;
      }
      compare_row(row, found->second);
    }
    for (const auto& [id, w] : model.withdrawals.in_order()) {
      if (!seen.contains(id))
        out_.violation({"entry-without-row", {{"replica", replica.name}, {"withdrawal", id}}});
    }
    compare_state(replica, model);
    compare_heads(replica);
  }

  // One posting after the other as in the first replica, as far as both go.
  void compare_postings(const Replica& replica) {
    if (!replica.state) return;
    if (first_ == nullptr) first_ = &replica;
    const std::uint64_t end = std::min(replica.state->index, first_->state->index);
    const auto upto = [end](const Replica& one) {
      std::vector<const PostingRow*> rows;
      rows.reserve(one.postings.size());
      for (const PostingRow& row : one.postings) {
        if (row.index <= end) rows.push_back(&row);
      }
      return rows;
    };
    const auto rows = upto(replica), others = upto(*first_);
    const auto words = [](const PostingRow& row) {
      return std::tie(row.index, row.debit, row.credit, row.amount_sat, row.reason, row.reference);
    };
    for (std::size_t i = 0; i < std::min(rows.size(), others.size()); ++i) {
      out_.checked();
      if (words(*rows[i]) == words(*others[i])) continue;
      return out_.violation(rows[i]->at, {"postings-disagree",
                                          {{"replica", replica.name},
                                           {"other_replica", first_->name},
                                           {"other", history_.ref(others[i]->at)}}});
    }
    if (rows.size() == others.size()) return;
    out_.violation({"posting-counts-disagree",
                    {{"replica", replica.name},
                     {"postings", rows.size()},
                     {"index", end},
                     {"other_replica", first_->name},
                     {"other_postings", others.size()}}});
  }

  // What the state keeps of signers' journals (rule lost-journal) is what applied signatures told.
  void compare_heads(const Replica& replica) {
    std::map<std::string, JournalHead> expected;
    for (const LedgerEntry& entry : replica.entries) {
      for (const LedgerCommand& c : entry.commands) {
        if (c.command != "signed" || c.outcome != "applied") continue;
        for (const JournalHead& told : c.journals) {
          const auto [known, first] = expected.emplace(told.signer, told);
          if (!first && std::tie(told.share_epoch, told.length) >
                            std::tie(known->second.share_epoch, known->second.length))
            known->second = told;
        }
      }
    }
    for (const KeptHeadRow& row : replica.kept_heads) {
      out_.checked();
      const JournalHead& kept = row.head;
      const auto found = expected.find(kept.signer);
      const bool same = found != expected.end() && found->second.length == kept.length &&
                        found->second.share_epoch == kept.share_epoch &&
                        found->second.head == kept.head;
      if (!same)
        out_.violation(row.at,
                       {"kept-head-differs", {{"replica", replica.name}, {"signer", kept.signer}}});
      expected.erase(kept.signer);
    }
    for (const auto& [signer, head] : expected)
      out_.violation({"kept-head-missing", {{"replica", replica.name}, {"signer", signer}}});
  }

  void compare_row(const WithdrawalRow& row, const ModelWithdrawal& w) {
    out_.checked();
    const LedgerCommand& c = *w.withdraw;
    if (row.key != c.key || row.account != c.account || row.script != c.script ||
        row.amount_sat != c.amount_sat || row.payload_digest != c.payload_digest ||
        row.client != c.client || row.client_signature != c.client_signature) {
      out_.violation(row.at, {"row-differs-from-command", {{"withdrawal", row.withdrawal_id}}});
    }
    const bool same =
        w.state() == row.state || (w.state() == "planned" && row.state == "requested");
    if (!same)
      out_.violation(row.at, {"row-state-differs",
                              {{"withdrawal", row.withdrawal_id},
                               {"state", row.state},
                               {"replayed_state", w.state()}}});
    if (w.height != row.height) {
      out_.violation(row.at, {"row-height-differs",
                              {{"withdrawal", row.withdrawal_id},
                               {"height", row.height},
                               {"replayed_height", w.height}}});
    }
    compare_bytes(row, w);
  }

  // Whatever key goes with it: signing-policy-respected judges that.
  Bytes signature_of(const std::vector<Bytes>& witness) const {
    const Bytes key = witness.size() > 1 ? witness[1] : Bytes();
    return bitcoin::signature_in(history_.scheme().signatures, key, witness).value_or(Bytes());
  }

  // The first valid signatures won: they are the ones in the bytes.
  void compare_bytes(const WithdrawalRow& row, const ModelWithdrawal& w) {
    std::vector<scratch::Text> signatures;
    if (const auto tx = bitcoin::parse_transaction_hex(row.signed_tx)) {
      for (const bitcoin::TxIn& input : tx->inputs)
        signatures.push_back(to_hex(signature_of(input.witness)));
    }
    if (w.signed_by == nullptr ? !signatures.empty()
                               : !std::ranges::equal(signatures, w.signed_by->signatures))
      out_.violation(row.at, {"row-signatures-differ", {{"withdrawal", row.withdrawal_id}}});
  }

  void compare_state(const Replica& replica, const LedgerModel& model) {
    const LedgerState& state = *replica.state;
    if (state.closed != model.closed)
      out_.violation(state.at, {"closed-flag-differs", {{"replica", replica.name}}});
    const auto fits = [&](const ModelTip& tip) {
      return tip.hash == state.tip && tip.height == state.height;
    };
    if (model.chain.empty()) return;
    const bool same = fits({model.chain.back(), model.height()}) ||
                      (model.tip_at_export && fits(*model.tip_at_export));
    if (!same) {
      out_.violation(state.at,
                     {"tip-differs",
                      {{"replica", replica.name}, {"block", state.tip}, {"height", state.height}}});
    }
  }

  const History& history_;
  judge::Findings& out_;
  scratch::Index<std::uint64_t, Said> digests_;
  const Replica* first_ = nullptr;  // that exported its state
};

// ---- answers of one key as reads of one register whose writes are known ----

// (command, 0 = requested or anything else, 1 = planned): planning is inside a step of the replay.
using Moment = std::pair<std::uint64_t, int>;

struct Read {
  const judge::RecordedOperation* op = nullptr;
  scratch::Text state;
  std::optional<Moment> chosen;
};

// The earliest moment >= `after` at which the withdrawal was in `state`; nothing when there is
// none.
std::optional<Moment> earliest(scratch::Text state, const ModelWithdrawal* w, Moment after) {
  if (state == "absent") {
    if (w == nullptr) return after;
    return after < Moment{w->steps.front().position, 0} ? std::optional<Moment>(after)
                                                        : std::nullopt;
  }
  if (w == nullptr) return std::nullopt;
  for (std::size_t i = 0; i < w->steps.size(); ++i) {
    const ModelStep& step = w->steps[i];
    const bool open_step = step.state == "planned";
    const bool fits = step.state == state || (open_step && state == "requested" && i == 0);
    if (!fits) continue;
    const Moment from{step.position, open_step && state == "planned" ? 1 : 0};
    const Moment chosen = std::max(from, after);
    const bool past = i + 1 < w->steps.size() && chosen >= Moment{w->steps[i + 1].position, 0};
    const bool planned_before =
        state == "requested" && chosen > Moment{step.position, 0} && chosen.second == 1;
    if (!past && !planned_before) return chosen;
  }
  return std::nullopt;
}

scratch::Text state_read(const judge::RecordedOperation& op) {
  if (!op.answered || op.conflict()) return "";
  if (op.get() && op.status == 404) return "absent";
  return op.ok() ? op.state : "";
}

void check_reads(std::vector<Read>& reads, const ModelWithdrawal* w, judge::Findings& out,
                 const History& history) {
  for (std::size_t i = 0; i < reads.size(); ++i) {  // in the order of their invokes
    Moment after{0, 0};
    const judge::RecordedOperation* newest = nullptr;
    for (std::size_t j = 0; j < i; ++j) {
      if (reads[j].op->answered_us >= reads[i].op->invoked_us || !reads[j].chosen ||
          *reads[j].chosen < after)
        continue;
      after = *reads[j].chosen;
      newest = reads[j].op;
    }
    out.checked();
    reads[i].chosen = earliest(reads[i].state, w, after);
    const judge::RecordedOperation& op = *reads[i].op;
    if (!reads[i].chosen && newest != nullptr) {
      out.violation(op.answer_at, {"stale-answer",
                                   {{"key", op.key},
                                    {"state", reads[i].state},
                                    {"earlier", history.ref(newest->answer_at)},
                                    {"earlier_state", newest->state}}});
    } else if (!reads[i].chosen) {
      out.violation(op.answer_at,
                    {"impossible-answer", {{"key", op.key}, {"state", reads[i].state}}});
    }
    if (!op.ok()) continue;
    const bool wants_txid = state_rank(op.state) >= state_rank("planned");
    if (wants_txid == op.txid.empty() && op.state != "rejected") {
      if (wants_txid)
        out.violation(op.answer_at,
                      {"answer-without-txid", {{"key", op.key}, {"state", op.state}}});
      else
        out.violation(op.answer_at,
                      {"answer-with-early-txid", {{"key", op.key}, {"state", op.state}}});
    }
  }
}

void check_linearizable(const History& history, judge::Findings& out) {
  const Replica* replica = history.reference();
  const LedgerModel model = replay(*replica, history.settle_depth());
  scratch::Index<scratch::Text, std::vector<const judge::RecordedOperation*>> reads;
  for (const judge::RecordedOperation& op : history.operations) {
    if (!state_read(op).empty())
      reads[op.key].push_back(&op);
    else if (op.ok() && !op.conflict())
      out.violation(op.answer_at, {"answer-without-state", {{"key", op.key}}});
  }
  for (const auto& [key, ops] : reads.in_order()) {
    std::vector<Read> list;
    for (const judge::RecordedOperation* op : ops)
      list.push_back({op, state_read(*op), std::nullopt});
    std::stable_sort(list.begin(), list.end(), [](const Read& a, const Read& b) {
      return a.op->invoked_us < b.op->invoked_us;
    });
    const auto id = model.by_key.find(key);
    check_reads(list, id == model.by_key.end() ? nullptr : &model.withdrawals.at(id->second), out,
                history);
  }
}

}  // namespace

void check_replicas_agree(const History& history, judge::Findings& out) {
  Agreement(history, out).run();
  check_linearizable(history, out);
  check_checkpoints_told(history, out);
  check_export_index(history, out);
  check_trims(history, out);
}

}  // namespace roulette::chaos::cluster

// Records that cannot be there without another one: see told.h.
#include "chaos/judge/fault_proof.h"
#include "chaos/cluster/judge/told.h"

#include <algorithm>
#include <map>
#include <set>

#include "chaos/judge/time_search.h"
#include "ledger/core/limits.h"

namespace roulette::chaos::cluster {
namespace {

bool same_words(const judge::RecordedOperation& op, const Answered& told) {
  return told.status == op.status && told.id == op.id && told.state == op.state &&
         told.txid == op.txid;
}

std::uint64_t last_checkpoint(std::uint64_t index) {
  return index - index % limits::kCheckpointInterval;
}

// The checkpoints of one replica, life by life.
class Checkpoints {
 public:
  Checkpoints(const History& history, const std::string& name) {
    for (const DigestEvent& e : history.events.digests) {
      if (e.process != name) continue;
      // Of an index that it passed before.
      if (e.event == "snapshot_ordered" || e.event == "snapshot_stored") continue;
      if (e.event == "checkpoint") told_.insert(e.index);
      if (e.event == "snapshot_loaded") loaded_ = std::max(loaded_, e.index);
      if (e.event == "end_of_run_applied") end_ = &e;
      lives_[e.boot].push_back(&e);
    }
    for (const judge::Lifecycle& e : history.events.lifecycle) {
      if (e.process == name && e.event == "started") last_start_us_ = e.t_us;
    }
  }

  // Between two digests of one life no checkpoint is left out; `due` was told by others at
  // `due_since_us`, and whoever lived on since then passed it, too.
  void check(const std::string& name, std::uint64_t due, std::int64_t due_since_us,
             judge::Findings& out) const {
    for (const auto& [boot, told] : lives_) {
      for (std::size_t i = 1; i < told.size(); ++i) {
        const std::uint64_t next =
            last_checkpoint(told[i - 1]->index) + limits::kCheckpointInterval;
        if (told[i]->index <= next) continue;
        if (told[i]->event == "snapshot_loaded") continue;  // it passed none on its way there
        out.violation(told[i]->at,
                      {"checkpoint-skipped",
                       {{"replica", name}, {"index", told[i]->index}, {"checkpoint", next}}});
      }
    }
    if (end_ == nullptr || end_->index < due || due == 0) return;
    if (told_.contains(due) || last_start_us_ > due_since_us || loaded_ >= due) return;
    out.violation(end_->at, {"last-checkpoint-skipped",
                             {{"replica", name}, {"index", end_->index}, {"checkpoint", due}}});
  }

 private:
  std::map<std::string, std::vector<const DigestEvent*>> lives_;  // by boot, in time
  std::set<std::uint64_t> told_;
  std::uint64_t loaded_ = 0;  // the latest snapshot that it started from
  const DigestEvent* end_ = nullptr;
  std::int64_t last_start_us_ = 0;
};

}  // namespace

void check_answers_told(const History& history, judge::Findings& out) {
  scratch::Set<const Answered*> used;
  std::vector<const judge::RecordedOperation*> answered;
  for (const judge::RecordedOperation& op : history.operations) {
    if (op.answered && op.status != 0) answered.push_back(&op);
  }
  // The earliest answer takes the earliest telling that fits: then no later one lacks its own.
  std::stable_sort(answered.begin(), answered.end(),
                   [](const judge::RecordedOperation* a, const judge::RecordedOperation* b) {
                     return a->answered_us < b->answered_us;
                   });
  for (const judge::RecordedOperation* op : answered) {
    const auto meanwhile =
        judge::events_between(history.events.answers, op->invoked_us, op->answered_us);
    const auto found = std::ranges::find_if(meanwhile, [&](const Answered& e) {
      return e.process == op->coordinator && same_words(*op, e) && !used.contains(&e);
    });
    if (found != meanwhile.end()) {
      used.insert(&*found);
      continue;
    }
    out.violation(op->answer_at,
                  {"answer-not-logged",
                   {{"op", op->op}, {"status", op->status}, {"coordinator", op->coordinator}}});
  }
}

void check_requests_told(const History& history, judge::Findings& out) {
  scratch::Set<std::pair<scratch::Text, std::uint64_t>> received, answered;  // boot, request
  for (const RequestReceived& e : history.events.requests) received.emplace(e.boot, e.request);
  for (const Answered& e : history.events.answers) {
    if (!answered.emplace(e.boot, e.request).second)
      out.violation(e.at, {"answered-twice", {{"process", e.process}, {"request", e.request}}});
    if (received.contains({e.boot, e.request})) continue;
    out.violation(e.at, {"request-not-logged", {{"process", e.process}, {"request", e.request}}});
  }
}

void check_checkpoints_told(const History& history, judge::Findings& out) {
  std::uint64_t end = 0;
  std::map<std::uint64_t, std::int64_t> first_told;  // checkpoint -> when
  for (const DigestEvent& e : history.events.digests) {
    if (e.event == "checkpoint") first_told.emplace(e.index, e.t_us);
    if (e.event == "end_of_run_applied") end = std::max(end, e.index);
  }
  for (std::uint64_t due = limits::kCheckpointInterval; due <= end;
       due += limits::kCheckpointInterval) {
    if (!first_told.contains(due))
      out.violation({"checkpoint-of-no-replica", {{"checkpoint", due}}});
  }
  const std::uint64_t due = last_checkpoint(end);
  const auto since = first_told.find(due);
  if (since == first_told.end()) return;
  for (const Replica& replica : history.replicas)
    Checkpoints(history, replica.name).check(replica.name, due, since->second, out);
}

std::optional<judge::Finding> untold_moment(const History& history,
                                            const judge::FaultRecord& fault) {
  constexpr std::int64_t kLogSlackUs = 250'000;  // between what happened and its line
  const auto near = [&](const auto& events, std::int64_t t_us) {
    return judge::events_between(events, t_us - kLogSlackUs, t_us + kLogSlackUs);
  };
  const auto moment = [&](const char* name, std::int64_t t_us) {
    return std::ranges::any_of(
        near(history.events.moments, t_us), [&](const judge::FaultMoment& e) {
          return e.fault_id == fault.fault_id && e.name == fault.victim && e.moment == name;
        });
  };
  if (!moment("sent", fault.sent_us)) return judge::Finding("signal-not-logged");
  if (fault.restarted_us && !moment("restarted", *fault.restarted_us))
    return judge::Finding("restart-not-logged");
  if (fault.token_back_us && !moment("token_back", *fault.token_back_us))
    return judge::Finding("token-return-not-logged");
  const auto& exits = history.events.exited;
  if (fault.reaped_us &&
      std::ranges::none_of(near(exits, *fault.reaped_us), [&](const judge::Exited& e) {
        return e.name == fault.victim && e.signal == fault.wtermsig.value_or(0) &&
               e.code == fault.exit_code.value_or(-1);
      }))
    return judge::Finding("exit-not-logged");
  if (judge::hits_network(fault) && fault.ready_us && moment("ready", *fault.ready_us))
    return std::nullopt;
  const auto& ups = history.events.up_down;
  if (fault.ready_us &&
      std::ranges::none_of(near(ups, *fault.ready_us),
                           [&](const judge::UpDown& e) { return e.up && e.name == fault.victim; }))
    return judge::Finding("return-not-logged");
  return std::nullopt;
}

std::optional<judge::Finding> untold_loss(const History& history, const judge::FaultRecord& fault) {
  if (!fault.dropped) return std::nullopt;
  const auto exits = judge::events_between(history.events.exited, fault.sent_us, judge::kForever);
  const bool told = std::any_of(exits.begin(), exits.end(), [&](const judge::Exited& e) {
    return e.name == fault.victim && e.dropped == fault.dropped;
  });
  if (told) return std::nullopt;
  return judge::Finding("power-loss-not-logged");
}

void check_planned(const History& history, judge::Findings& out) {
  scratch::Index<scratch::Text, scratch::Text> planned;  // withdrawal -> txid
  for (const WithdrawalRow& row : history.reference()->withdrawals)
    planned.emplace(row.withdrawal_id, row.txid);
  const auto check = [&](const auto& e, const char* event) {
    const auto found = planned.find(e.withdrawal_id);
    if (found != planned.end() && found->second == e.txid) return;
    out.violation(e.at, {"event-of-unplanned",
                         {{"process", e.process},
                          {"event", event},
                          {"withdrawal", e.withdrawal_id},
                          {"txid", e.txid}}});
  };
  for (const SessionOpened& e : history.events.opened) check(e, "session_opened");
  for (const ShareEvent& e : history.events.released) check(e, "share_released");
  for (const ShareEvent& e : history.events.received) check(e, "share_received");
  for (const Aggregated& e : history.events.aggregated) check(e, "aggregated");
  for (const SignedApplied& e : history.events.signed_applied) check(e, "signed_applied");
  for (const BroadcastEvent& e : history.events.broadcasts) check(e, "broadcast");
  for (const BroadcastResult& e : history.events.broadcast_results) check(e, "broadcast_result");
}

void check_export_index(const History& history, judge::Findings& out) {
  for (const Replica& replica : history.replicas) {
    if (replica.entries.empty()) continue;
    const std::uint64_t last = replica.entries.back().index;
    if (replica.state && replica.state->index != last) {
      out.violation(
          replica.state->at,
          {"state-export-index",
           {{"replica", replica.name}, {"index", replica.state->index}, {"last_index", last}}});
    }
    for (const TablesDigest& tables : replica.tables) {
      if (tables.index == last) continue;
      out.violation(tables.at,
                    {"tables-export-index",
                     {{"replica", replica.name}, {"index", tables.index}, {"last_index", last}}});
    }
  }
}

void check_stops_told(const History& history, judge::Findings& out) {
  std::set<std::string> begun;
  for (const judge::Lifecycle& e : history.events.lifecycle) {
    if (e.event == "shutdown_started") begun.insert(e.boot);
  }
  for (const judge::Lifecycle& e : history.events.lifecycle) {
    if (e.event == "stopped" && !begun.contains(e.boot))
      out.violation(e.at, {"stop-start-not-logged", {{"process", e.process}}});
  }
}

}  // namespace roulette::chaos::cluster

// safe-refusal: with fewer than t signers nothing is signed and nothing new accepted; what was
// accepted resumes.
//
// Invariant: a loss is counted from the moment the tool *saw* the last victim dead or stopped, so
// that a signal on its way is nobody's fault; detection may take kDetectionUs (400 ms of silence, a
// ping, a busy machine), not more.
#include <algorithm>
#include <cstdlib>

#include "chaos/cluster/judge/checkers.h"
#include "chaos/cluster/judge/timelines.h"
#include "chaos/cluster/judge/unfinished.h"
#include "chaos/judge/deadlines.h"
#include "chaos/judge/time_search.h"

namespace roulette::chaos::cluster {
namespace {

constexpr std::int64_t kDetectionUs = 1'000'000;
constexpr std::int64_t kLeastExercisedUs = 500'000;  // of refusing, after detection
constexpr std::size_t kDigitsOfR = 64;
constexpr std::int64_t kClockToleranceUs = 5'000;
constexpr std::size_t kMaxClockSettings = 4096;  // with more, no stamp is dated

// Dates a stamp in Unix time on CLOCK_MONOTONIC. Every event reads both clocks, and a coordinator
// writes one right after it has stamped a request.
class WallClock {
 public:
  struct Dates {
    std::int64_t earliest_us = 0, latest_us = 0;
  };

  explicit WallClock(const History& history) {
    const std::vector<judge::Phase>& phases = history.events.phases;
    auto phase = phases.begin();
    for (const RequestReceived& request : history.events.requests) {
      for (; phase != phases.end() && phase->t_us <= request.t_us; ++phase) read(*phase);
      read(request);
    }
    for (; phase != phases.end(); ++phase) read(*phase);
  }

  [[nodiscard]] bool was_read() const { return !settings_.empty(); }

  // A clock that was set back shows some times twice. A stamp that fits no setting has any date.
  [[nodiscard]] Dates dates_of(std::int64_t wall_us) const {
    constexpr Dates kAny{0, judge::kForever};
    if (settings_.size() > kMaxClockSettings) return kAny;
    Dates out{judge::kForever, INT64_MIN};
    for (std::size_t i = 0; i < settings_.size(); ++i) {
      const std::int64_t t_us = wall_us - settings_[i].offset_us;
      if (i > 0 && t_us + kClockToleranceUs < settings_[i - 1].last_us) continue;
      if (i + 1 < settings_.size() && t_us - kClockToleranceUs > settings_[i + 1].first_us)
        continue;
      out = {std::min(out.earliest_us, t_us), std::max(out.latest_us, t_us)};
    }
    return out.earliest_us <= out.latest_us ? out : kAny;
  }

 private:
  // Readings in a row that agree on Unix time less CLOCK_MONOTONIC.
  struct Setting {
    std::int64_t offset_us = 0, first_us = 0, last_us = 0;
    [[nodiscard]] bool agrees_with(std::int64_t other_us) const {
      return std::abs(offset_us - other_us) <= kClockToleranceUs;
    }
  };

  // A process that is preempted between its two readings finds the wall clock ahead, once.
  [[nodiscard]] bool last_was_preempted(std::int64_t next_offset_us) const {
    if (settings_.size() < 2) return false;
    const Setting& last = settings_.back();
    return last.first_us == last.last_us && last.offset_us > next_offset_us &&
           settings_[settings_.size() - 2].agrees_with(next_offset_us);
  }

  void read(const judge::EventHead& event) {
    if (event.wall_us == 0) return;
    const std::int64_t offset_us = event.wall_us - event.t_us;
    if (last_was_preempted(offset_us)) settings_.pop_back();
    if (settings_.empty() || !settings_.back().agrees_with(offset_us))
      settings_.push_back({offset_us, event.t_us, event.t_us});
    settings_.back().last_us = event.t_us;
  }

  std::vector<Setting> settings_;
};

class Refusal {
 public:
  Refusal(const History& history, const std::vector<judge::Interval>& losses, judge::Findings& out)
      : history_(history), losses_(losses), out_(out), affected_(losses.size()) {
    if (losses.empty()) return;
    for (const judge::RecordedOperation& op : history.operations) {
      if (op.get() || op.conflict()) continue;
      const auto [found, first] = first_sent_.emplace(op.key, op.invoked_us);
      if (!first) found->second = std::min(found->second, op.invoked_us);
    }
    for (const ShareEvent& e : history.events.released) shares_[e.session_digest].push_back(&e);
    for (const Aggregated& e : history.events.aggregated)
      completed_[e.session_digest].push_back(&e);
    for (const SessionOpened& e : history.events.opened)
      first_opened_.emplace(e.session_digest, e.t_us);
    find_new_keys();
    find_commands();
    find_open_payments();
  }

  void check() {
    for (std::size_t i = 0; i < losses_.size(); ++i) {
      check_sessions(losses_[i]);
      check_new_keys(losses_[i], affected_[i]);
      check_commands(losses_[i], affected_[i]);
      check_resumed(affected_[i]);
    }
  }

  [[nodiscard]] std::uint64_t refused() const { return refused_; }

 private:
  // The records that one loss concerns, in the order of their files.
  struct Proposal {
    judge::At at;
    scratch::Text key;
    std::int64_t t_us = 0, latest_us = 0;  // they differ if the wall clock was set
  };
  struct Affected {
    std::vector<const judge::RecordedOperation*> new_keys, open;
    std::vector<Proposal> proposals;
  };

  // Of the losses that began at `began_by` or earlier and ended later than `ended_after`.
  std::span<Affected> affected(std::int64_t began_by, std::int64_t ended_after) {
    const auto first = std::ranges::upper_bound(losses_, ended_after, {}, &judge::Interval::to);
    const auto end =
        std::ranges::upper_bound(first, losses_.end(), began_by, {}, &judge::Interval::from);
    return {affected_.begin() + (first - losses_.begin()), static_cast<std::size_t>(end - first)};
  }

  static std::int64_t detected(const judge::Interval& loss) { return loss.from + kDetectionUs; }

  // The coordinator acted at `t_us` as if it had not noticed the loss.
  void noticed_late(const judge::Interval& loss, std::int64_t t_us, const judge::At& at,
                    judge::Finding what) {
    deadlines_.report({{loss.from, t_us}, t_us - detected(loss)}, at, std::move(what), out_);
  }

  // The token's module lists what the token signed before a call met a fault. It lists only r,
  // because the signer may negate s.
  bool was_signed_by_token(const ShareEvent& repeated) const {
    const auto record = history_.tokens.find(repeated.signer.str());
    if (record == history_.tokens.end() || repeated.shares.empty()) return false;
    return std::ranges::all_of(repeated.shares, [&](const scratch::Text& share) {
      const std::string r = share.str().substr(0, kDigitsOfR);
      return std::ranges::any_of(record->second, [&](const TokenAnswer& call) {
        return call.t_us <= repeated.t_us && call.signed_before.find(r) != std::string::npos;
      });
    });
  }

  // A signer whose token is away still runs, and repeats what it signed before. In a scheme without
  // nonces a coordinator that takes a payment over opens the very same session.
  bool may_be_repeated(const SessionOpened& session, const Aggregated& completed,
                       const judge::Interval& loss) {
    const auto took_token = [&](const judge::FaultRecord& fault) {
      return fault.token_back_us && fault.sent_us <= session.t_us &&
             session.t_us <= *fault.token_back_us;
    };
    if (first_opened_.at(session.session_digest) >= loss.from ||
        std::ranges::none_of(history_.faults, took_token))
      return false;
    const auto& shares = shares_[session.session_digest];
    for (auto e = shares.begin(); e != shares.end(); ++e) {
      if (!(*e)->retry || (*e)->t_us < session.t_us || (*e)->t_us > completed.t_us) continue;
      const auto same = [&](const ShareEvent* earlier) {
        return std::ranges::equal(earlier->shares, (*e)->shares);
      };
      if (std::any_of(shares.begin(), e, same)) return true;
      if (e != shares.begin()) continue;
      // The first answer never leaves if its coordinator has gone.
      if (!was_signed_by_token(**e))
        out_.inconclusive({"repeated-share-unproven",
                           {{"signer", (*e)->signer},
                            {"session", session.session_digest},
                            {"share", history_.ref((*e)->at)}}});
      return true;
    }
    return false;
  }

  void check_sessions(const judge::Interval& loss) {
    for (const SessionOpened& session :
         judge::events_between(history_.events.opened, loss.from, loss.to - 1)) {
      out_.checked();
      for (const Aggregated* e : completed_[session.session_digest]) {
        if (e->boot != session.boot || e->t_us >= loss.to) continue;
        if (may_be_repeated(session, *e, loss)) continue;
        out_.violation(
            e->at, {"signed-without-quorum",
                    {{"session", session.session_digest}, {"opened", history_.ref(session.at)}}});
      }
      if (session.t_us < detected(loss)) continue;
      for (const ShareEvent* e : shares_[session.session_digest]) {
        if (e->t_us >= loss.to) continue;
        noticed_late(loss, session.t_us, e->at,
                     {"share-without-quorum",
                      {{"process", e->process},
                       {"session", session.session_digest},
                       {"after_ms", (session.t_us - loss.from) / 1000},
                       {"opened", history_.ref(session.at)}}});
      }
    }
  }

  void find_new_keys() {
    for (const judge::RecordedOperation& op : history_.operations) {
      if (op.get() || op.conflict() || !op.answered) continue;
      for (Affected& one : affected(first_sent_.at(op.key) - kDetectionUs, op.answered_us))
        one.new_keys.push_back(&op);
    }
  }

  void check_new_keys(const judge::Interval& loss, const Affected& records) {
    for (const judge::RecordedOperation* request : records.new_keys) {
      const judge::RecordedOperation& op = *request;
      if (op.ok()) {
        noticed_late(loss, op.invoked_us, op.answer_at,
                     {"accepted-without-quorum",
                      {{"key", op.key},
                       {"status", op.status},
                       {"after_ms", (op.answered_us - loss.from) / 1000}}});
      } else if (op.status == 503 && op.problem.contains("quorum-lost")) {
        out_.checked();
        ++refused_;
      } else if (op.status < 500) {
        out_.violation(op.answer_at,
                       {"refused-with-other-status", {{"key", op.key}, {"status", op.status}}});
      }
    }
  }

  // Refused before anything is proposed: no Withdraw was stamped meanwhile.
  void check_commands(const judge::Interval& loss, const Affected& records) {
    for (const Proposal& one : records.proposals) {
      if (one.latest_us >= loss.to) {
        out_.inconclusive({"proposal-undated"});
        continue;
      }
      noticed_late(loss, one.t_us, one.at,
                   {"proposed-without-quorum",
                    {{"key", one.key}, {"after_ms", (one.t_us - loss.from) / 1000}}});
    }
  }

  void find_commands() {
    const Replica* replica = history_.reference();
    const WallClock wall_clock(history_);
    if (!wall_clock.was_read()) return;
    for (const LedgerEntry& entry : replica->entries) {
      for (const LedgerCommand& c : entry.commands) {
        if (c.command != "withdraw" || c.outcome != "applied" || c.requested_at_us == 0) continue;
        const auto sent = first_sent_.find(c.key);
        if (sent == first_sent_.end()) continue;
        const WallClock::Dates dates = wall_clock.dates_of(c.requested_at_us);
        const std::int64_t at = std::clamp(sent->second, dates.earliest_us, dates.latest_us);
        for (Affected& one : affected(std::min(sent->second, at) - kDetectionUs, at))
          one.proposals.push_back({entry.at, c.key, at, dates.latest_us});
      }
    }
  }

  void find_open_payments() {
    if (history_.lasting_quorum_loss() || history_.interrupted || backlog_doubt(history_)) return;
    const auto done = first_signed(history_);
    for (const WithdrawalRow& row : history_.reference()->withdrawals) {
      if (!row.signed_tx.empty()) in_ledger_.insert(row.withdrawal_id);
    }
    for (const judge::RecordedOperation& op : history_.operations) {
      if (op.conflict() || !op.ok() || op.state == "rejected" || op.id.empty()) continue;
      const auto at = done.find(op.id);
      for (Affected& one :
           affected(at == done.end() ? judge::kForever : at->second, op.answered_us))
        one.open.push_back(&op);
    }
  }

  // What was accepted before the heal and not signed before the loss is signed in the end.
  void check_resumed(const Affected& records) {
    scratch::Set<scratch::Text> seen;
    for (const judge::RecordedOperation* op : records.open) {
      if (!seen.insert(op->id).second) continue;
      out_.checked();
      if (!in_ledger_.contains(op->id))
        out_.violation(op->answer_at, {"not-resumed", {{"key", op->key}}});
    }
  }

  const History& history_;
  const std::vector<judge::Interval>& losses_;
  judge::Findings& out_;
  judge::Deadlines deadlines_{history_};
  std::vector<Affected> affected_;  // by loss
  scratch::Set<scratch::Text> in_ledger_;
  scratch::Index<scratch::Text, std::int64_t> first_sent_, first_opened_;
  scratch::Index<scratch::Text, std::vector<const ShareEvent*>> shares_;
  scratch::Index<scratch::Text, std::vector<const Aggregated*>> completed_;
  std::uint64_t refused_ = 0;
};

}  // namespace

void check_safe_refusal(const History& history, judge::Findings& out) {
  const auto within = judge::phases_of(history.events).load_and_drain();
  if (!within) return out.inconclusive({"load-start-unknown"});
  const auto losses = Timelines(history).quorum_lost(history.plan(), *within);
  Refusal refusal(history, losses, out);
  refusal.check();
  std::size_t long_enough = 0;
  for (const judge::Interval& loss : losses) {
    long_enough +=
        loss.to == judge::kForever || loss.to - loss.from >= kDetectionUs + kLeastExercisedUs ? 1
                                                                                              : 0;
  }
  if (long_enough == 0) {
    out.not_exercised(
        {"quorum-never-lost", {{"least_ms", (kDetectionUs + kLeastExercisedUs) / 1000}}});
  } else if (refusal.refused() == 0) {
    out.inconclusive({"no-refusal-seen"});
  }
  out.note({"quorum-losses", {{"losses", long_enough}, {"refusals", refusal.refused()}}});
}

}  // namespace roulette::chaos::cluster

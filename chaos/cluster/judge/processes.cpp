// What processes did by their own and the tool's word: orderly-stop-finishes and limits-respected.
//
// Invariant: an orderly stop counts only as a whole (announced, drained, reaped with 0 within
// grace); a limit counts only beside its bound.
#include <algorithm>

#include "chaos/cluster/judge/checkers.h"
#include "chaos/cluster/judge/ledger_model.h"
#include "chaos/cluster/judge/told.h"
#include "chaos/cluster/judge/unfinished.h"
#include "chaos/cluster/plan/cluster_shape.h"
#include "chaos/judge/deadlines.h"
#include "chaos/judge/fault_proof.h"
#include "chaos/judge/time_search.h"
#include "common/wire/limits.h"
#include "coordinator/core/limits.h"
#include "ledger/core/limits.h"
#include "signer/core/limits.h"

namespace roulette::chaos::cluster {
namespace {

constexpr std::int64_t kSigkill = 9;
constexpr std::int64_t kGraceUs = limits::kDrain.us + 2'000'000;  // as the fault engine escalates
constexpr std::int64_t kClientPatienceUs =
    1'900'000;  // clients give up after 2 s: then nobody is answered

// What the daemons report, and the bound that each has: a daemon does not choose it.
struct KnownBound {
  std::string_view limit;
  std::size_t bound;
};
constexpr KnownBound kBounds[] = {
    {"pooled_nonces", limits::kNoncePoolPerConnection},
    {"pending_shares", limits::kPendingSharesPerConnection},
    {"kept_responses", limits::kRetryResponses},
    {"connections", limits::kSignerConnections},
    {"waiting_sends", limits::kWaitingSendsPerConnection * limits::kSignerConnections},
    {"open_requests", limits::kMaxOpenRequests},
    {"signing_withdrawals", limits::kMaxSigningWithdrawals},
    {"outstanding_per_signer", limits::kMaxOutstandingPerSigner},
    {"sends_in_flight", limits::kMaxSendsInFlight},
    {"queued_commands", limits::kMaxQueuedCommands},
    {"waiting_requests", limits::kMaxQueuedCommands},
    {"queued_reads", limits::kMaxQueuedReads},
};

// Nothing when the bound is the one that this limit has.
std::optional<judge::Finding> wrong_bound(const Limit& limit) {
  for (const KnownBound& known : kBounds) {
    if (known.limit != limit.name.view()) continue;
    if (limit.bound == static_cast<double>(known.bound)) return std::nullopt;
    return judge::Finding("bound-is-other", {{"bound", known.bound}});
  }
  return judge::Finding("limit-unknown");
}

bool is_daemon(const std::string& name) {
  return name.starts_with("signer-") || name.starts_with("coordinator-") ||
         name.starts_with("ledger-");
}

class Stops {
 public:
  Stops(const History& history, judge::Findings& out) : history_(history), out_(out) {
    for (const judge::Lifecycle& e : history.events.lifecycle) {
      if (e.event == "stopped") stopped_[e.boot] = &e;
    }
    for (const judge::FaultRecord& f : history.faults) {
      if (f.fired && judge::has_effect(f, fault::FaultEffect::Kills))
        kills_us_[f.victim].insert(f.sent_us);
    }
    for (const Answered& e : history.events.answers) answered_.emplace(e.boot, e.request);
    find_unsigned_sessions();
  }

  void run() {
    for (const judge::FaultRecord& fault : history_.faults) {
      if (fault.fired && judge::has_effect(fault, fault::FaultEffect::Stops) &&
          is_daemon(fault.victim))
        check_fault(fault);
    }
    for (const judge::UpDown& e : history_.events.up_down) {
      if (!e.up && e.why == "SIGTERM" && is_daemon(e.name)) check_announced(e);
    }
    for (const judge::Lifecycle& e : history_.events.lifecycle) {
      if (e.event == "shutdown_started" && is_daemon(e.process)) check_stop(e);
    }
  }

 private:
  // A stop that began at `from_us` ran out of time. No record says how much more it needed.
  void ran_out(std::int64_t from_us, const judge::At& at, judge::Finding what) {
    deadlines_.report({{from_us, from_us + kGraceUs}, kGraceUs - limits::kDrain.us}, at,
                      std::move(what), out_);
  }

  // A process that was killed for being slow may not have got as far as `what` says.
  void report(bool was_killed, std::int64_t from_us, const judge::At& at, judge::Finding what) {
    was_killed ? ran_out(from_us, at, std::move(what)) : out_.violation(at, std::move(what));
  }

  void took_too_long(const judge::Interval& stop, const judge::At& at, judge::Finding what) {
    deadlines_.report({stop, stop.to - stop.from - kGraceUs}, at, std::move(what), out_);
  }

  void check_fault(const judge::FaultRecord& fault) {
    out_.checked();
    if (!fault.shutdown_started)
      report(fault.escalated, fault.sent_us, fault.at,
             {"sigterm-ignored", {{"process", fault.victim}, {"fault", fault.fault_id}}});
    if (fault.escalated)
      return ran_out(fault.sent_us, fault.at,
                     {"sigterm-escalated", {{"process", fault.victim}, {"fault", fault.fault_id}}});
    if (!fault.exit_code)
      return out_.violation(fault.at, {"sigterm-without-exit-code",
                                       {{"process", fault.victim}, {"fault", fault.fault_id}}});
    if (*fault.exit_code != 0)
      return out_.violation(fault.at, {"sigterm-exit-code",
                                       {{"process", fault.victim},
                                        {"fault", fault.fault_id},
                                        {"exit_code", *fault.exit_code}}});
    if (fault.reaped_us && *fault.reaped_us - fault.sent_us > kGraceUs) {
      took_too_long({fault.sent_us, *fault.reaped_us}, fault.at,
                    {"sigterm-too-slow",
                     {{"process", fault.victim},
                      {"fault", fault.fault_id},
                      {"took_ms", (*fault.reaped_us - fault.sent_us) / 1000}}});
    }
  }

  // A SIGTERM the tool recorded must show in the victim's own log before its exit.
  void check_announced(const judge::UpDown& term) {
    const judge::Exited* exit = next_exit(term.name, term.t_us);
    const auto life = judge::events_between(history_.events.lifecycle, term.t_us,
                                     exit == nullptr ? judge::kForever : exit->t_us);
    const bool announced = std::any_of(life.begin(), life.end(), [&](const judge::Lifecycle& e) {
      return e.event == "shutdown_started" && e.process == term.name;
    });
    if (!announced)
      report(exit != nullptr && exit->signal == kSigkill, term.t_us, term.at,
             {"stop-not-announced", {{"process", term.name}}});
  }

  void check_stop(const judge::Lifecycle& start) {
    const judge::Exited* exit = next_exit(start.process, start.t_us);
    // After an exit for another reason, a kill hit the next incarnation and excuses nothing.
    const bool cut_short = exit == nullptr || exit->signal == kSigkill;
    if (killed_meanwhile(start) && cut_short) return;
    out_.checked();
    if (exit == nullptr)
      return out_.violation(start.at, {"stop-without-exit", {{"process", start.process}}});
    if (exit->signal != 0)
      return report(exit->signal == kSigkill, start.t_us, exit->at,
                    {"stop-ended-by-signal",
                     {{"process", start.process},
                      {"start", history_.ref(start.at)},
                      {"signal", exit->signal}}});
    if (exit->code != 0)
      return out_.violation(exit->at, {"stop-exit-code",
                                       {{"process", start.process},
                                        {"start", history_.ref(start.at)},
                                        {"exit_code", exit->code}}});
    if (exit->t_us - start.t_us > kGraceUs) {
      took_too_long({start.t_us, exit->t_us}, exit->at,
                    {"stop-too-slow",
                     {{"process", start.process}, {"took_ms", (exit->t_us - start.t_us) / 1000}}});
    }
    const judge::Lifecycle* stopped = stopped_[start.boot];
    if (stopped == nullptr)
      return out_.violation(start.at, {"stop-not-logged", {{"process", start.process}}});
    check_work(start, *stopped);
  }

  // A SIGKILL, or a power loss, that the plan sent on purpose while it was stopping.
  bool killed_meanwhile(const judge::Lifecycle& start) {
    const std::set<std::int64_t>& kills = kills_us_[start.process];
    const auto next = kills.lower_bound(start.t_us);
    return next != kills.end() && *next - start.t_us <= kGraceUs;
  }

  const judge::Exited* next_exit(const std::string& name, std::int64_t from) const {
    for (const judge::Exited& e :
         judge::events_between(history_.events.exited, from, judge::kForever)) {
      if (e.name == name) return &e;
    }
    return nullptr;
  }

  // In flight when the stop began: finished here, or by somebody else.
  void check_work(const judge::Lifecycle& start, const judge::Lifecycle& stopped) {
    if (!start.process.starts_with("coordinator-")) {
      if (!stopped.drained)
        ran_out(start.t_us, stopped.at, {"stopped-with-work", {{"process", start.process}}});
      return;
    }
    check_requests(start, stopped);
    check_sessions(start);
  }

  void check_requests(const judge::Lifecycle& start, const judge::Lifecycle& stopped) {
    // The client of an earlier request had gone.
    for (const RequestReceived& e : judge::events_between(
             history_.events.requests, stopped.t_us - kClientPatienceUs, start.t_us)) {
      if (e.boot != start.boot || answered_.contains({e.boot, e.request})) continue;
      out_.violation(e.at, {"stopped-without-answering",
                            {{"process", start.process}, {"request", e.request}}});
    }
  }

  void find_unsigned_sessions() {
    if (history_.lasting_quorum_loss() || history_.interrupted || backlog_doubt(history_)) return;
    scratch::Set<scratch::Text> held;
    for (const WithdrawalRow& row : history_.reference()->withdrawals) {
      if (!row.signed_tx.empty()) held.insert(row.withdrawal_id);
    }
    for (const SessionOpened& e : history_.events.opened) {
      if (!held.contains(e.withdrawal_id)) unsigned_[e.boot].push_back(&e);
    }
  }

  void check_sessions(const judge::Lifecycle& start) {
    for (const SessionOpened* e : unsigned_[start.boot]) {
      if (e->t_us > start.t_us) continue;
      out_.violation(e->at, {"stopped-while-signing",
                             {{"process", start.process}, {"withdrawal", e->withdrawal_id}}});
    }
  }

  const History& history_;
  judge::Findings& out_;
  judge::Deadlines deadlines_{history_};
  std::map<std::string, std::set<std::int64_t>> kills_us_;   // by victim
  scratch::Index<scratch::Text, const judge::Lifecycle*> stopped_;                    // by boot
  scratch::Index<scratch::Text, std::vector<const SessionOpened*>> unsigned_;  // by boot
  scratch::Set<std::pair<scratch::Text, std::uint64_t>> answered_;             // boot, request
};

}  // namespace

void check_orderly_stop(const History& history, judge::Findings& out) {
  Stops(history, out).run();
  check_requests_told(history, out);
  check_stops_told(history, out);
  const auto& life = history.events.lifecycle;
  const bool any = std::any_of(life.begin(), life.end(), [](const judge::Lifecycle& e) {
    return e.event == "shutdown_started";
  });
  if (!any) out.not_exercised({"no-orderly-stop"});
}

void check_limits(const History& history, judge::Findings& out) {
  std::set<std::string> reported;
  for (const LimitsEvent& e : history.events.limits) {
    reported.insert(e.process);
    if (e.limits.empty()) out.violation(e.at, {"no-limit-in-report", {{"process", e.process}}});
    for (const Limit& limit : e.limits) {
      out.checked();
      if (!limit.bound) {
        out.violation(e.at,
                      {"limit-without-bound", {{"process", e.process}, {"limit", limit.name}}});
      } else if (const auto wrong = wrong_bound(limit)) {
        out.violation(e.at,
                      judge::Finding("limit-with-wrong-bound", {{"process", e.process},
                                                         {"limit", limit.name},
                                                         {"bound", std::to_string(*limit.bound)}})
                          .because(*wrong));
      } else if (limit.value > *limit.bound) {
        out.violation(e.at, {"limit-exceeded",
                             {{"process", e.process},
                              {"limit", limit.name},
                              {"value", std::to_string(limit.value)},
                              {"bound", std::to_string(*limit.bound)}}});
      }
    }
  }
  for (const Role role : {Role::Signer, Role::Coordinator, Role::Ledger}) {
    for (std::uint16_t i = 0; i < instances_of(history.plan(), role); ++i) {
      const std::string name = ProcessName{role, i}.text();
      if (!reported.contains(name)) out.inconclusive({"limits-not-reported", {{"process", name}}});
    }
  }
  const std::uint32_t ancestors =
      replay(*history.reference(), history.settle_depth()).most_ancestors;
  out.checked();
  if (ancestors > limits::kMaxUnsettledAncestors) {
    out.violation({"too-many-ancestors",
                   {{"replica", history.reference()->name},
                    {"ancestors", ancestors},
                    {"bound", limits::kMaxUnsettledAncestors}}});
  }
}

}  // namespace roulette::chaos::cluster

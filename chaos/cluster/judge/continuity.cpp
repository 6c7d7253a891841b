// quorum-continuity: while a quorum stands, every outstanding operation gets signed in time.
//
// Invariant: an obligation is only counted when the whole time it allows lies inside one interval
// in which the quorum stood at every moment; so a pass says something, and a kill that comes too
// early to judge excuses nothing later.
#include <algorithm>
#include <cmath>

#include "chaos/cluster/judge/checkers.h"
#include "chaos/cluster/judge/timelines.h"
#include "chaos/fault/network_action.h"
#include "chaos/judge/deadlines.h"
#include "chaos/judge/fault_proof.h"
#include "chaos/judge/time_search.h"

namespace roulette::chaos::cluster {
namespace {

constexpr std::int64_t kLeastBoundUs = 2'000'000;  // docs/cluster/invariants.md
constexpr double kBoundFactor = 20;                // x the run's undisturbed p99
constexpr std::int64_t kEtcdLossUs = 1'500'000;    // per member that went down: it may have led
constexpr std::int64_t kRetryUs =
    2'000'000;  // a request answered 5xx is the client's to send again (<= 1 s)
// A call to a node that does not answer takes 2 s before the other node is asked, and a coordinator
// that dies with the call open leaves the sending to another.
constexpr std::int64_t kNodeCallUs = 4'000'000;
// One-way trips that a payment may need, with a retry, while a network fault delays each of them.
constexpr std::int64_t kDelayedTrips = 20;
// Round trips between sites that a payment needs without a fault, and that a failover may take.
constexpr std::int64_t kBaselineRoundTrips = 12;
constexpr std::int64_t kFailoverRoundTrips = 30;
constexpr std::int64_t kSignerSilenceUs = 400'000;  // after which a coordinator counts it as gone

// A busy machine multiplies the time for processing, but not the time on the network.
std::int64_t signing_bound_us(double baseline_p99_ms, Duration round_trip) {
  const double processing_us =
      baseline_p99_ms * 1000.0 - static_cast<double>(kBaselineRoundTrips * round_trip.us);
  return std::max<std::int64_t>(kLeastBoundUs, std::llround(processing_us * kBoundFactor)) +
         kFailoverRoundTrips * round_trip.us;
}

class Continuity {
 public:
  Continuity(const History& history, judge::Interval within, judge::Findings& out)
      : history_(history),
        out_(out),
        end_us_(within.to),
        lines_(history),
        quorate_(lines_.quorate(history.plan(), within)),
        with_node_(lines_.quorate_with_node(history.plan(), within)),
        signed_(first_signed(history)),
        ids_(ids_by_key(history)) {
    const auto p99 = undisturbed_signed_p99_ms(history);
    measured_ = p99.has_value();
    bound_us_ = signing_bound_us(p99.value_or(0), round_trip());
    for (const SessionOpened& e : history.events.opened) sessions_.emplace(e.withdrawal_id, e.t_us);
    note_fallbacks();
    note_delays();
  }

  void run() {
    scratch::Index<scratch::Text, std::vector<const judge::RecordedOperation*>> by_key;
    for (const judge::RecordedOperation& op : history_.operations) {
      if (!op.get() && !op.conflict()) by_key[op.key].push_back(&op);
    }
    for (const auto& [key, ops] : by_key.in_order()) check_key(key, ops);
    for (const judge::RecordedOperation& op : history_.operations) check_quorum_lost_answer(op);
    check_broadcasts();
    check_signing_during_cuts();
    out_.note({"operations-timed",
               {{"operations", operations_},
                {"intervals", quorate_.size()},
                {"bound_ms", bound_us_ / 1000}}});
    std::int64_t paused_us = 0;
    for (const judge::MachinePause& pause : history_.events.machine_pauses)
      paused_us += pause.to_us - pause.from_us;
    if (paused_us > 0)
      out_.note(
          {"machine-paused",
           {{"paused_ms", paused_us / 1000}, {"pauses", history_.events.machine_pauses.size()}}});
    if (waiting_ > 0) out_.note({"waited-for-coins", {{"operations", waiting_}}});
  }

 private:
  // Aggregated signatures that ended up in the ledger: while the node was down nobody had reason to
  // show them otherwise.
  void note_fallbacks() {
    scratch::Index<scratch::Text, scratch::Text> held;
    for (const Replica& replica : history_.replicas) {
      for (const WithdrawalRow& row : replica.withdrawals) {
        if (!row.signed_tx.empty()) held.emplace(row.withdrawal_id, row.signed_tx);
      }
    }
    for (const Aggregated& e : history_.events.aggregated) {
      const auto bytes = held.find(e.withdrawal_id);
      const bool nodes_up = lines_.steady("bitcoind", e.t_us, e.t_us) ==
                            history_.plan().nodes;
      if (bytes == held.end() || nodes_up) continue;
      const bool same = std::all_of(
          e.signatures.begin(), e.signatures.end(),
          [&](scratch::Text signature) { return bytes->second.contains(signature); });
      if (same) aggregated_.emplace(e.withdrawal_id, e.t_us);
    }
  }

  Duration round_trip() const {
    return milliseconds(history_.plan().sites.longest_round_trip_ms());
  }

  // A slow baseline can make the bound longer than a cut. A cluster that only waits for the network
  // to heal is then never late.
  void check_signing_during_cuts() {
    const std::int64_t failover_us = signing_bound_us(0, round_trip()) + kEtcdLossUs + kRetryUs;
    std::optional<std::vector<judge::Interval>> stalls;
    for (const judge::FaultRecord& fault : history_.faults) {
      if (!fault.fired || !fault.ready_us || !judge::has_effect(fault, fault::FaultEffect::Cuts))
        continue;
      const std::int64_t healed = fault.restarted_us.value_or(*fault.ready_us);
      const std::int64_t from = healed - failover_us;
      if (from < fault.sent_us || !inside(from, healed)) continue;
      if (!stalls) stalls = signing_stalls(history_);
      if (judge::one_contains(*stalls, from, healed))
        return out_.inconclusive({"signing-waited-for-healing", {{"at", history_.ref(fault.at)}}});
    }
  }

  void note_delays() {
    std::map<std::uint64_t, judge::TimeSpans<Delay>::Entry> by_fault;
    for (const judge::FaultRecord& fault : history_.faults) {
      if (!fault.fired || !fault.parameters.contains(fault::kDelayMs)) continue;
      std::int64_t trip_us = 0;
      for (const char* key : {fault::kDelayMs, fault::kJitterMs})
        trip_us += fault.parameters.contains(key) ? milliseconds(fault.parameters.at(key)).us : 0;
      auto& [time, delay] = by_fault[fault.fault_id];
      time = {fault.sent_us, fault.ready_us.value_or(judge::kForever)};
      delay.trip_us = trip_us;
      delay.victims.insert(fault.victim);
    }
    std::vector<judge::TimeSpans<Delay>::Entry> entries;
    for (const auto& [id, entry] : by_fault) entries.push_back(entry);
    delays_ = judge::TimeSpans<Delay>(std::move(entries));
  }

  // Slow signers excuse nothing while t others are up (rule any-quorum).
  std::int64_t allowed_for_delays_us(std::int64_t from, std::int64_t to) const {
    std::int64_t allowed_us = 0;
    std::set<std::string> slow;
    for (const Delay* delay : delays_.touching(from, to)) {
      allowed_us += kDelayedTrips * delay->trip_us;
      slow.insert(delay->victims.begin(), delay->victims.end());
    }
    const auto is_signer = [](const std::string& name) { return name.starts_with("signer-"); };
    if (slow.empty() || !std::ranges::all_of(slow, is_signer)) return allowed_us;
    const std::size_t enough = history_.plan().threshold + slow.size();
    return lines_.steady("signer", from, to) >= enough ? 0 : allowed_us;
  }

  std::optional<std::int64_t> signed_at(scratch::Text id) const {
    std::optional<std::int64_t> at;
    for (const auto* known : {&signed_, &aggregated_}) {
      const auto found = known->find(id);
      if (found != known->end() && (!at || found->second < *at)) at = found->second;
    }
    return at;
  }

  // From `from` on, with what each etcd loss in the window may cost, and each pause of the machine:
  // itself, and the election that members hold behind it.
  std::int64_t deadline(std::int64_t from, std::int64_t extra_us) const {
    std::int64_t at = from + bound_us_ + extra_us;
    while (true) {
      const auto& losses = lines_.etcd_losses();
      const auto n = std::ranges::upper_bound(losses, at) -
                     std::ranges::lower_bound(losses, from - kEtcdLossUs);
      std::int64_t longer = from + bound_us_ + extra_us + n * kEtcdLossUs;
      for (const judge::MachinePause* pause : pauses_.touching(from - kEtcdLossUs, at)) {
        longer += std::max<std::int64_t>(0, pause->to_us - std::max(pause->from_us, from)) +
                  kEtcdLossUs;
      }
      longer += allowed_for_delays_us(from, at);
      if (longer <= at) return at;
      at = longer;
    }
  }

  void check_key(scratch::Text key, const std::vector<const judge::RecordedOperation*>& ops) {
    const judge::RecordedOperation* accepted = nullptr;
    for (const judge::RecordedOperation* op : ops) {
      if (op->answered && op->status >= 400 && op->status < 500)
        return;  // refused: nothing to sign
      if (op->ok() && op->state == "rejected") return;
      if (op->ok() && (accepted == nullptr || op->answered_us < accepted->answered_us))
        accepted = op;
    }
    const auto id = ids_.find(key);
    const std::optional<std::int64_t> done =
        id == ids_.end() ? std::nullopt : signed_at(id->second);
    std::int64_t planned = 0;
    if (accepted != nullptr &&
        accepted->state == "requested") {  // coins come with blocks, not with a quorum
      const auto session = sessions_.find(accepted->id);
      if (session == sessions_.end()) {
        ++waiting_;
        return;
      }
      planned = session->second;
    }
    bool judged = false;
    for (const judge::RecordedOperation* op : ops)
      judged = check_request(*op, done, planned) || judged;
    if (accepted != nullptr) judged = check_accepted(*accepted, done, planned) || judged;
    if (judged) ++operations_;
  }

  // A request that reached a coordinator which stayed up.
  bool check_request(const judge::RecordedOperation& op, const std::optional<std::int64_t>& done,
                     std::int64_t planned) {
    const std::int64_t from = std::max(op.invoked_us, planned);
    if (done && *done <= from) return false;
    const bool again = op.answered && op.status >= 500;
    const std::int64_t until = deadline(from, again ? kRetryUs : 0);
    if (!lines_.up_throughout(op.coordinator, op.invoked_us, until) ||
        !inside(op.invoked_us, until))
      return false;
    judge(op, from, until, done, {"request-sent", {{"coordinator", op.coordinator}}});
    return true;
  }

  // An acknowledged one, in the first interval that gives it its time.
  bool check_accepted(const judge::RecordedOperation& op, const std::optional<std::int64_t>& done,
                      std::int64_t planned) {
    for (const judge::Interval& interval :
         judge::ending_from(quorate_, std::max(op.answered_us, planned))) {
      const std::int64_t from = std::max({interval.from, op.answered_us, planned});
      if (done && *done <= from) break;
      if (from >= interval.to) continue;
      const std::int64_t until = deadline(from, 0);
      if (until > interval.to) continue;
      judge(op, from, until, done,
            {"request-acknowledged", {{"answer", history_.ref(op.answer_at)}}});
      return true;
    }
    return false;
  }

  void judge(const judge::RecordedOperation& op, std::int64_t from, std::int64_t until,
             const std::optional<std::int64_t>& done, const judge::Finding& how) {
    out_.checked();
    if (done && *done <= until) return;
    if (!late_.insert(op.key).second) return;
    if (!measured_ && done) {  // a slow machine, or a cluster that stood still: nobody can tell
      if (late_.size() == 1) out_.inconclusive({"signing-time-unknown", {{"key", op.key}}});
      return;
    }
    if (done)
      return miss(
          {from, *done}, until, op.at,
          judge::Finding("signed-late",
                  {{"key", op.key}, {"from_us", from}, {"until_us", until}, {"signed_us", *done}})
              .because(how));
    miss({from, end_us_}, until, op.at,
         judge::Finding("never-signed", {{"key", op.key}, {"from_us", from}, {"until_us", until}})
             .because(how));
  }

  void miss(const judge::Interval& time, std::int64_t until, const judge::At& at,
            judge::Finding what) {
    deadlines_.report({time, time.to - until}, at, std::move(what), out_);
  }

  bool took_payments(const std::string& coordinator, std::int64_t from, std::int64_t to) {
    if (taken_.empty()) {
      for (const judge::RecordedOperation& op : history_.operations) {
        if (op.status == 202) taken_[op.coordinator].insert(op.answered_us);
      }
    }
    const std::set<std::int64_t>& taken = taken_[coordinator];
    const auto next = taken.lower_bound(from);
    return next != taken.end() && *next <= to;
  }

  // "quorum-lost" while t signers stood steadily: a refusal without a reason.
  void check_quorum_lost_answer(const judge::RecordedOperation& op) {
    if (!op.answered || op.status != 503 || !op.problem.contains("quorum-lost"))
      return;
    // A coordinator hears of a return no faster than the machine lets anything happen.
    const std::int64_t from = op.invoked_us - bound_us_;
    if (lines_.steady_for(op.coordinator, from, op.answered_us) <
        history_.plan().threshold)
      return;
    if (!lines_.up_throughout(op.coordinator, from, op.answered_us)) return;
    // On a busy machine signers fall silent for a moment: its clients ask again.
    if (took_payments(op.coordinator, from, op.answered_us)) return;
    deadlines_.report({{from, op.answered_us}, kSignerSilenceUs}, op.answer_at,
                      judge::Finding("quorum-lost-with-quorum",
                                     {{"coordinator", op.coordinator},
                                      {"key", op.key},
                                      {"signers", history_.plan().threshold},
                                      {"up_ms", bound_us_ / 1000}}),
                      out_);
  }

  // A signed payment reaches a node, in the first interval that gives it its time.
  void check_broadcasts() {
    const auto sent = first_sent();
    scratch::Set<scratch::Text> seen;
    for (const Replica& replica : history_.replicas) {
      for (const WithdrawalRow& row : replica.withdrawals) {
        const auto at = signed_.find(row.withdrawal_id);
        if (at == signed_.end() || !seen.insert(row.withdrawal_id).second) continue;
        const auto found = sent.find(row.withdrawal_id);
        check_broadcast(row, at->second, found == sent.end() ? judge::kForever : found->second);
      }
    }
  }

  void check_broadcast(const WithdrawalRow& row, std::int64_t at, std::int64_t done) {
    for (const judge::Interval& interval : judge::ending_from(with_node_, at)) {
      const std::int64_t from = std::max(interval.from, at);
      if (done <= from) break;
      if (from >= interval.to) continue;
      const std::int64_t until = deadline(from, kNodeCallUs);
      if (until > interval.to) continue;
      out_.checked();
      if (done <= until) return;
      return miss({from, done == judge::kForever ? end_us_ : done}, until, row.at,
                  {"not-broadcast-in-time",
                   {{"withdrawal", row.withdrawal_id}, {"from_us", from}, {"until_us", until}}});
    }
  }

  // When a node had it by an answer, or may have had it: a coordinator that died with its call open
  // left no answer, and whoever took over found the payment there and did not send it again.
  scratch::Index<scratch::Text, std::int64_t> first_sent() const {
    scratch::Index<scratch::Text, std::int64_t> out = first_held(history_);
    scratch::Index<std::pair<scratch::Text, scratch::Text>, const BroadcastEvent*>
        open;  // boot, withdrawal
    const auto& results = history_.events.broadcast_results;
    auto result = results.begin();
    for (const BroadcastEvent& e : history_.events.broadcasts) {
      for (; result != results.end() && result->t_us < e.t_us; ++result)
        open.erase({result->boot, result->withdrawal_id});
      open.insert_or_assign({e.boot, e.withdrawal_id}, &e);
    }
    for (; result != results.end(); ++result) open.erase({result->boot, result->withdrawal_id});
    for (const auto& [call, event] : open.in_any_order()) {
      // One that stayed up owes the answer: its silence is no excuse.
      if (lines_.up_throughout(event->process, event->t_us, event->t_us + kNodeCallUs)) continue;
      const auto known = out.emplace(event->withdrawal_id, event->t_us).first;
      known->second = std::min(known->second, event->t_us);
    }
    return out;
  }

  bool inside(std::int64_t from, std::int64_t until) const {
    return judge::one_contains(quorate_, from, until);
  }

  const History& history_;
  judge::Findings& out_;
  judge::Deadlines deadlines_{history_};
  std::int64_t end_us_;  // of the time that is judged
  Timelines lines_;
  std::vector<judge::Interval> quorate_, with_node_;
  scratch::Index<scratch::Text, std::int64_t> signed_, aggregated_, sessions_;
  scratch::Index<scratch::Text, scratch::Text> ids_;
  struct Delay {
    std::int64_t trip_us = 0;
    std::set<std::string> victims;
  };
  judge::TimeSpans<Delay> delays_;
  judge::TimeSpans<judge::MachinePause> pauses_ = judge::pauses_of(history_.events);
  scratch::Set<scratch::Text> late_;
  std::map<std::string, std::set<std::int64_t>> taken_;  // when a coordinator said yes to a payment
  std::int64_t bound_us_ = kLeastBoundUs;
  bool measured_ = false;  // from the run's own undisturbed phase
  std::uint64_t operations_ = 0, waiting_ = 0;
};

}  // namespace

void check_quorum_continuity(const History& history, judge::Findings& out) {
  const auto within = judge::phases_of(history.events).load_and_drain();
  if (!within) return out.inconclusive({"load-start-unknown"});
  Continuity(history, *within, out).run();
}

}  // namespace roulette::chaos::cluster

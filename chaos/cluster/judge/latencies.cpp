// The cluster's latencies and stalls: see timelines.h.
#include <algorithm>
#include <utility>

#include "chaos/cluster/judge/broadcast_outcome.h"
#include "chaos/cluster/judge/checkers.h"
#include "chaos/cluster/judge/timelines.h"
#include "chaos/judge/time_search.h"

namespace roulette::chaos::cluster {
namespace {

// session_opened to aggregated, of each withdrawal's first completed session.
std::vector<judge::Wait> signing_waits(const History& history) {
  scratch::Index<std::pair<scratch::Text, scratch::Text>, std::int64_t>
      opened;  // by boot and session
  for (const SessionOpened& e : history.events.opened)
    opened.emplace(std::pair{e.boot, e.session_digest}, e.t_us);
  scratch::Set<scratch::Text> done;
  std::vector<judge::Wait> out;
  for (const Aggregated& e : history.events.aggregated) {
    const auto found = opened.find({e.boot, e.session_digest});
    if (found != opened.end() && done.insert(e.withdrawal_id).second)
      out.push_back({found->second, e.t_us});
  }
  const auto end_us = judge::unanswered_until(history);
  for (const SessionOpened& e : history.events.opened) {
    if (done.insert(e.withdrawal_id).second)
      out.push_back({e.t_us, std::max(e.t_us, end_us), true});
  }
  return out;
}

judge::RecordedReply coordinator_reply(const judge::RecordedOperation& op) {
  return {op.ok(), op.state == "rejected" || op.client_error(), op.unanswered || op.status >= 500,
          op.state};
}

scratch::Index<scratch::Text, std::int64_t> times_by_key(
    const History& history, const scratch::Index<scratch::Text, std::int64_t>& by_id) {
  scratch::Index<scratch::Text, std::int64_t> out;
  const auto ids = ids_by_key(history);
  for (const auto& [key, id] : ids.in_any_order()) {
    if (const auto found = by_id.find(id); found != by_id.end()) out.emplace(key, found->second);
  }
  return out;
}

}  // namespace

scratch::Index<scratch::Text, std::int64_t> first_held(const History& history) {
  scratch::Index<scratch::Text, std::int64_t> out;
  for (const BroadcastResult& e : history.events.broadcast_results) {
    if (node_has_transaction(e.outcome.view())) out.emplace(e.withdrawal_id, e.t_us);
  }
  return out;
}

judge::PaymentProgress progress_until(const History& history,
                                      const scratch::Index<scratch::Text, std::int64_t>& by_id) {
  judge::PaymentProgress out{coordinator_reply, times_by_key(history, by_id), {}};
  // The sender of a payment may have died before it logged that.
  const auto paid = payments_by_key(history);
  for (const auto& [key, payments] : paid.in_any_order()) out.paid.insert(key);
  return out;
}

void measure_cluster(const History& history, judge::Verdict& verdict) {
  const judge::PhaseSamples signing =
      judge::samples_by_phase(history.events, signing_waits(history));
  verdict.signing_undisturbed = judge::quantiles_of(signing.undisturbed);
  verdict.signing_disturbed = judge::quantiles_of(signing.disturbed);
  judge::measure_payments(history, progress_until(history, first_held(history)), verdict);
}

std::optional<double> undisturbed_signed_p99_ms(const History& history) {
  std::vector<judge::Wait> waits =
      judge::payment_waits(history, progress_until(history, first_signed(history)));
  const auto pauses =
      judge::pauses_of(history.events);  // they say nothing of how long signing takes
  std::erase_if(waits, [&](const judge::Wait& wait) {
    return wait.unanswered || !pauses.touching(wait.start_us, wait.end_us).empty();
  });
  const judge::Quantiles calm =
      judge::quantiles_of(judge::samples_by_phase(history.events, waits).undisturbed);
  return calm.n == 0 ? std::nullopt : std::optional(calm.p99);
}

// Of each key, from its first request until it was signed or refused for good.
static std::vector<judge::Wait> owed_signatures(const History& history) {
  scratch::Index<scratch::Text, judge::Wait> owed;
  for (const judge::FirstInvoke& op : judge::first_invokes(history))
    owed[op.key] = {op.invoked_us, judge::kForever, true};
  for (const judge::RecordedOperation& op : history.operations) {
    if (owed.contains(op.key) && !op.get() && !op.conflict() && coordinator_reply(op).refused)
      owed[op.key].end_us = std::min(owed[op.key].end_us, op.answered_us);
  }
  const auto times = times_by_key(history, first_signed(history));
  for (const auto& [key, at_us] : times.in_any_order()) {
    if (owed.contains(key)) owed[key] = {owed[key].start_us, std::max(at_us, owed[key].start_us)};
  }
  std::vector<judge::Wait> out;
  for (const auto& [key, wait] : owed.in_order()) out.push_back(wait);
  std::ranges::stable_sort(out, {}, &judge::Wait::start_us);
  return out;
}

std::vector<judge::Interval> signing_stalls(const History& history) {
  std::vector<judge::Interval> waiting;
  std::vector<std::int64_t> signed_us;
  for (const judge::Wait& wait : owed_signatures(history)) {
    waiting.push_back({wait.start_us, wait.end_us});
    if (!wait.unanswered) signed_us.push_back(wait.end_us);
  }
  return judge::stalls_between(waiting, signed_us);
}

std::vector<judge::ServiceOutage> signing_outages(const History& history) {
  const std::int64_t end_us = std::max(judge::unanswered_until(history),
                                       judge::phases_of(history.events).drain.value_or(0));
  std::vector<judge::Wait> waits = owed_signatures(history);
  for (judge::Wait& wait : waits) {
    if (wait.end_us == judge::kForever) wait.end_us = std::max(end_us, wait.start_us);
  }
  return judge::service_outages(waits);
}

}  // namespace roulette::chaos::cluster

// A watched run as the page and other programs read it: openapi.cpp describes the fields.
//
// Invariant: times are milliseconds since the run's first record; what is not known is null, never
// 0. Text of users and files stays text.
#include <algorithm>
#include <array>
#include <cmath>
#include <cstdlib>
#include <utility>

#include "chaos/experiment/sequence_text.h"
#include "chaos/view/serve/first_screens.h"
#include "chaos/view/serve/limits.h"
#include "chaos/view/serve/watched_run.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::view::serve {
namespace {

using Json = ordered_json;

// Of the series, what may still change: records of one moment come within seconds.
constexpr std::size_t kBucketsThatChange = 4, kSecondsThatChange = 12;

constexpr std::array<const char*, kSteps> kStepNames{
    "asked", "accepted", "signed", "sent", "confirmed", "refused", "turned_away", "no_answer"};

std::int64_t ms(std::int64_t us) {
  return us / 1000;
}

Json ms_or_null(std::int64_t us) {
  return us > 0 ? Json(ms(us)) : Json(nullptr);
}

template <class Value>
Json or_null(bool known, const Value& value) {
  return known ? Json(value) : Json(nullptr);
}

template <class Value>
Json or_null(const std::optional<Value>& value) {
  return value ? Json(*value) : Json(nullptr);
}

double rounded(double value) {
  return std::round(value * 100) / 100;
}

Json quantile_json(const Latencies& all, double share) {
  return or_null(all.count() > 0, rounded(all.quantile_ms(share)));
}

// The newest `most` of them.
template <class Buckets>
Json buckets_json(std::int64_t width_us, std::int64_t first, const Buckets& buckets,
                  std::size_t most) {
  const std::size_t skip = buckets.size() - std::min(buckets.size(), most);
  Json rows = Json::array();
  for (std::size_t i = skip; i < buckets.size(); ++i) {
    Json row = buckets[i].counts;
    for (const double share : {0.5, 0.99})
      row.push_back(quantile_json(buckets[i].latencies, share));
    rows.push_back(std::move(row));
  }
  return {{"width_ms", ms(width_us)},
          {"first", first + static_cast<std::int64_t>(skip)},
          {"buckets", std::move(rows)}};
}

Json absence_json(const ProcessAbsence& one) {
  return Json::array({one.id, one.name, process_status_name(one.status), ms(one.from_us),
                      one.to_us ? Json(ms(*one.to_us)) : Json(nullptr), one.why});
}

Json waiting_json(const RunPicture::Waiting& waiting) {
  return {{"payments", waiting.payments},
          {"oldest_ms", or_null(waiting.payments > 0, ms(waiting.oldest_us))}};
}

Json health_json(const RunPicture& picture) {
  Json out = Json::array();
  for (const HealthChange& one : picture.health())
    out.push_back({{"since_ms", ms(one.at_us)},
                   {"state", one.state},
                   {"why", one.why},
                   {"threshold", or_null(one.threshold > 0, one.threshold)},
                   {"signers", or_null(one.signers > 0, one.signers)}});
  return out;
}

Json processes_json(const RunPicture& picture) {
  Json out = Json::array();
  for (const auto& [name, one] : picture.processes())
    out.push_back({{"name", name},
                   {"standing", process_status_name(one.status)},
                   {"since_ms", ms(one.since_us)},
                   {"why", one.why},
                   {"absences", one.absences},
                   {"unasked_exits", one.unasked_exits}});
  return out;
}

}  // namespace

// A finished run has the exact figures of its verdict.
Json WatchedRun::latency_json() const {
  const PhaseFigures::Sums sums = picture_.figures().sums();
  Json out;
  for (const auto& [phase, all] :
       {std::pair("undisturbed", &sums.baseline), std::pair("disturbed", &sums.disturbed)}) {
    for (const auto& [name, share] : {std::pair("p50", 0.5), std::pair("p99", 0.99)}) {
      const Json::json_pointer stated(formatted("/%s/%s", phase, name));
      const bool is_stated = stated_latency_.contains(stated) && stated_latency_.at(stated) > 0 &&
                             stated_latency_.at(stated).is_number();
      out[formatted("%s_%s_ms", phase, name)] =
          is_stated ? stated_latency_.at(stated) : quantile_json(*all, share);
    }
  }
  const double newest = picture_.p99_ms();
  out["newest_p99_ms"] = or_null(newest > 0, rounded(newest));
  return out;
}

Json WatchedRun::plan_json() const {
  const std::optional<experiment::Experiment>& plan = picture_.plan();
  Json out{{"clients", plan.has_value()},
           {"labels", {{"operation", outline_.operation}, {"operations", outline_.operations}}},
           {"steps", outline_.steps},
           {"periodic_events", outline_.periodic_events},
           {"groups", Json::array()},
           {"quorum", or_null(!outline_.quorum.empty(), outline_.quorum)},
           {"lane_order", outline_.lane_order},
           {"signers", nullptr},
           {"threshold", nullptr}};
  // A renewal changes the group that the system was started with.
  const HealthChange now = picture_.health().empty() ? HealthChange() : picture_.health().back();
  for (const experiment::TargetGroup& group : outline_.groups) {
    out["groups"].push_back({{"name", group.name},
                             {"label", group.label},
                             {"members", or_null(group.members > 0, group.members)},
                             {"needed", or_null(group.needed)}});
    if (!group.targets.empty()) out["groups"].back()["targets"] = group.targets;
    if (group.name != outline_.quorum) continue;
    out["signers"] = now.threshold > 0 ? now.signers : group.members;
    out["threshold"] = now.threshold > 0 ? Json(now.threshold) : or_null(group.needed);
  }
  if (!plan) return out;
  out["title"] = plan->title;
  out["of_own_system"] = outline_.approval_scope == "system";  // a released key, for old clients
  out["duration_s"] = plan->workload.duration_s;
  out["undisturbed_s"] = plan->workload.undisturbed_s;
  out["expect"] = experiment::expectation_name(plan->expect);
  return out;
}

// The next fault is the first one that is not due yet. After that it is the last one that is due
// but still waits, for its kill point or for room in the blast radius.
Json WatchedRun::schedule_json(std::int64_t now_us) const {
  const std::optional<experiment::Experiment>& plan = picture_.plan();
  const std::optional<std::int64_t> load_us = picture_.load_begin_us();
  const std::optional<experiment::Schedule>& schedule = picture_.schedule();
  if (!plan || !schedule || !load_us || state_ != RunState::Live) return nullptr;
  Json next, last;
  std::optional<std::pair<bool, std::int64_t>> nearest;
  for (const experiment::FaultInstance& fault : schedule->instances) {
    if (picture_.last_injected() == std::int64_t{fault.id}) last = fault_sentence(*plan, fault);
    const std::int64_t due_ms = ms(*load_us) + fault.at_ms.value_or(0);
    const std::pair distance(due_ms < ms(now_us), std::abs(due_ms - ms(now_us)));
    if (picture_.injected().contains(fault.id) || (nearest && *nearest <= distance)) continue;
    nearest = distance;
    next = {{"text", fault_sentence(*plan, fault)}, {"due_ms", due_ms}};
  }
  return {{"faults", schedule->instances.size()},
          {"injected", picture_.injected().size()},
          {"last", std::move(last)},
          {"next", std::move(next)},
          {"load_ends_ms", ms(*load_us) + std::int64_t{plan->workload.duration_s} * 1000}};
}

Json WatchedRun::stop_json() const {
  const std::optional<experiment::Experiment>& plan = picture_.plan();
  Json out = Json::array();
  if (!plan) return out;
  for (const experiment::StopRule& rule : plan->stop) {
    const double value = rule.metric == "error_rate" ? picture_.error_rate()
                         : rule.metric == "p99_ms"
                             ? picture_.p99_ms()
                             : static_cast<double>(picture_.unanswered().payments);
    out.push_back({{"metric", rule.metric},
                   {"value", rounded(value)},
                   {"above", rule.above},
                   {"for_ms", rule.for_ms}});
  }
  return out;
}

// A finished run has that of its report. A cluster without an experiment awaits no verdict.
Json WatchedRun::unjudged_screen_json() const {
  if (state_ == RunState::Broken) return first_screen_json(broken_run_screen(picture_));
  if (state_ == RunState::Finished || !picture_.plan()) return nullptr;
  return first_screen_json(live_run_screen(picture_, outline_.operation, caught_up_));
}

Json WatchedRun::read_json() const {
  std::uint64_t read = 0, all = 0, skipped = 0;
  for (const Source& source : sources_) {
    read += source.file.bytes_read();
    all += source.file.size();
    skipped += source.file.lines_skipped();
  }
  return {{"whole", caught_up_},
          {"share", all == 0 ? 0.0 : rounded(static_cast<double>(read) / static_cast<double>(all))},
          {"lines_skipped", skipped},
          {"payments_not_followed", picture_.given_up()},
          {"defect", defect_}};
}

Json WatchedRun::facts_json(Instant now) const {
  const RunPicture& p = picture_;
  Json totals;
  for (std::size_t i = 0; i < kSteps; ++i)
    totals[kStepNames[i]] = p.total(static_cast<PaymentStep>(i));
  if (!p.knows_blocks()) totals["confirmed"] = nullptr;
  Json phases = Json::array();
  for (const PhaseStart& phase : p.phases()) phases.push_back({phase.name, ms(phase.at_us)});
  const bool live = state_ == RunState::Live && p.begin_us() > 0;
  const std::int64_t now_us = live ? now.us - p.begin_us() : p.last_us();
  const std::optional<std::int64_t> load_us = p.load_begin_us();
  const auto usual = p.figures().baseline_per_s(
      sees_broadcasts() ? PaymentStep::Sent : PaymentStep::Accepted, p.last_us());
  return {{"id", dir_.filename().string()},
          {"state", run_state_name(state_)},
          {"first_screen", unjudged_screen_json()},
          {"begin_unix_ms", ms_or_null(p.begin_wall_us())},
          {"now_ms", ms(now_us)},
          {"begin_t_us", p.begin_us()},
          {"load_t_us", or_null(load_us.has_value(), p.begin_us() + load_us.value_or(0))},
          {"schedule", schedule_json(now_us)},
          {"last_ms", ms(p.last_us())},
          {"read", read_json()},
          {"plan", plan_json()},
          {"health", health_json(p)},
          {"heard_ms",
           {{"tool", ms_or_null(p.heard().tool)},
            {"clients", ms_or_null(p.heard().clients)},
            {"daemons", ms_or_null(p.heard().daemons)}}},
          {"phases", std::move(phases)},
          {"alarm", or_null(!p.alarm().empty(), p.alarm())},
          {"not_started", or_null(!p.not_started().empty(), p.not_started())},
          {"processes", processes_json(p)},
          {"absences_left_out", p.absences_left_out()},
          {"totals", std::move(totals)},
          {"settled", or_null(p.knows_blocks(), p.settled_below(outline_.settle_depth))},
          {"height", or_null(p.knows_blocks(), p.height())},
          {"unanswered", waiting_json(p.unanswered())},
          {"unsent", waiting_json(p.unsent())},
          {"last_sent_ms", ms_or_null(p.last_sent_us())},
          {"last_accepted_ms", ms_or_null(p.last_accepted_us())},
          {"usual_per_s", usual ? Json(rounded(*usual)) : Json(nullptr)},
          {"latency", latency_json()},
          {"stop", stop_json()}};
}

Json WatchedRun::as_json(Instant now, const ViewerState& seen) const {
  const Series& series = picture_.series();
  const bool whole = seen.series_width != series.width_us();
  Json out = facts_json(now);
  out["whole"] = whole;
  for (const char* list : {"absences", "planned_absences"}) out[list] = Json::array();
  for (const ProcessAbsence& one : picture_.absences()) {
    if (!whole && one.changed <= seen.version) continue;
    out["absences"].push_back(absence_json(one));
    if (one.planned) out["planned_absences"].push_back(one.id);
  }
  out["series"] = buckets_json(series.width_us(), 0, series.buckets(),
                               whole ? kMaxBuckets : kBucketsThatChange);
  out["recent"] = buckets_json(1'000'000, picture_.recent().first(), picture_.recent().buckets(),
                               whole ? kRecentSeconds : kSecondsThatChange);
  return out;
}

}  // namespace roulette::chaos::view::serve

// A watched run as the page and other programs read it: docs/CONSOLE.md has the fields.
//
// Invariant: times are milliseconds since the run's first record; what is not known is null, never
// 0. Text of users and files stays text.
#include <algorithm>
#include <array>
#include <cmath>

#include <nlohmann/json.hpp>

#include "chaos/serve/limits.h"
#include "chaos/serve/watched_run.h"

namespace roulette::serve {
namespace {

using Json = nlohmann::ordered_json;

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

double rounded(double value) {
  return std::round(value * 100) / 100;
}

template <class Buckets>
Json buckets_json(std::int64_t width_us, std::int64_t first, const Buckets& buckets,
                  std::size_t skip) {
  Json rows = Json::array();
  for (std::size_t i = skip; i < buckets.size(); ++i) {
    Json row = Json::array();
    for (const std::uint32_t count : buckets[i].counts) row.push_back(count);
    const bool some = buckets[i].latencies.count() > 0;
    row.push_back(some ? Json(rounded(buckets[i].latencies.quantile_ms(0.5))) : Json(nullptr));
    row.push_back(some ? Json(rounded(buckets[i].latencies.quantile_ms(0.99))) : Json(nullptr));
    rows.push_back(std::move(row));
  }
  return {{"width_ms", ms(width_us)},
          {"first", first + static_cast<std::int64_t>(skip)},
          {"buckets", std::move(rows)}};
}

std::size_t all_but(std::size_t size, std::size_t kept) {
  return size - std::min(size, kept);
}

Json absence_json(const Absence& one) {
  return Json::array({one.id, one.name, standing_name(one.standing), ms(one.from_us),
                      one.to_us ? Json(ms(*one.to_us)) : Json(nullptr), one.why});
}

Json waiting_json(const RunPicture::Waiting& waiting) {
  return {{"payments", waiting.payments},
          {"oldest_ms", waiting.payments > 0 ? Json(ms(waiting.oldest_us)) : Json(nullptr)}};
}

Json latency_json(const RunPicture& picture) {
  const auto quantile = [](const Latencies& all, double share) {
    return all.count() > 0 ? Json(rounded(all.quantile_ms(share))) : Json(nullptr);
  };
  const double newest = picture.p99_ms();
  return {{"undisturbed_p50_ms", quantile(picture.undisturbed(), 0.5)},
          {"undisturbed_p99_ms", quantile(picture.undisturbed(), 0.99)},
          {"disturbed_p50_ms", quantile(picture.disturbed(), 0.5)},
          {"disturbed_p99_ms", quantile(picture.disturbed(), 0.99)},
          {"newest_p99_ms", newest > 0 ? Json(rounded(newest)) : Json(nullptr)}};
}

Json count_or_null(std::uint32_t count) {
  return count > 0 ? Json(count) : Json(nullptr);
}

Json health_json(const RunPicture& picture) {
  Json out = Json::array();
  for (const HealthChange& one : picture.health())
    out.push_back({{"since_ms", ms(one.at_us)},
                   {"state", one.state},
                   {"why", one.why},
                   {"threshold", count_or_null(one.threshold)},
                   {"signers", count_or_null(one.signers)}});
  return out;
}

// A renewal changes the group that a cluster was started with.
Json with_current_group(Json plan, const RunPicture& picture) {
  if (picture.health().empty() || picture.health().back().threshold == 0) return plan;
  plan["threshold"] = picture.health().back().threshold;
  plan["signers"] = picture.health().back().signers;
  return plan;
}

Json processes_json(const RunPicture& picture) {
  Json out = Json::array();
  for (const auto& [name, one] : picture.processes())
    out.push_back({{"name", name},
                   {"standing", standing_name(one.standing)},
                   {"since_ms", ms(one.since_us)},
                   {"why", one.why},
                   {"absences", one.absences},
                   {"unasked_exits", one.unasked_exits}});
  return out;
}

}  // namespace

Json WatchedRun::plan_json() const {
  Json out;
  if (!plan_) {
    out["clients"] = false;
    out["threshold"] = threshold_ ? Json(*threshold_) : Json(nullptr);
    out["signers"] = signers_ ? Json(*signers_) : Json(nullptr);
    return out;
  }
  const bool own = plan_->system.has_value();
  out["title"] = plan_->title;
  out["clients"] = true;
  out["of_own_system"] = own;
  out["signers"] = own ? Json(nullptr) : Json(plan_->cluster.signers);
  out["threshold"] = own ? Json(nullptr) : Json(plan_->cluster.threshold);
  out["duration_s"] = plan_->workload.duration_s;
  out["undisturbed_s"] = plan_->workload.undisturbed_s;
  out["expect"] = chaos::expectation_name(plan_->expect);
  return out;
}

Json WatchedRun::stop_json() const {
  Json out = Json::array();
  if (!plan_) return out;
  for (const chaos::StopRule& rule : plan_->stop) {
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

Json WatchedRun::read_json() const {
  std::uint64_t read = 0, all = 0, skipped = 0;
  for (const Source& source : sources_) {
    read += source.file->bytes_read();
    all += source.file->size();
    skipped += source.file->lines_skipped();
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
  for (std::size_t i = 0; i < kSteps; ++i) totals[kStepNames[i]] = p.total(static_cast<Step>(i));
  if (!p.knows_blocks()) totals["confirmed"] = nullptr;
  Json phases = Json::array();
  for (const Phase& phase : p.phases()) phases.push_back({phase.name, ms(phase.at_us)});
  const bool live = state_ == RunState::Live;
  const bool own = plan_ && plan_->system;
  const auto usual = p.usual_per_s(own ? Step::Accepted : Step::Sent);
  return {
      {"id", dir_.filename().string()},
      {"state", run_state_name(state_)},
      {"begin_unix_ms", ms_or_null(p.begin_wall_us())},
      {"now_ms", ms(live && p.begin_us() > 0 ? now.us - p.begin_us() : p.last_us())},
      {"last_ms", ms(p.last_us())},
      {"read", read_json()},
      {"plan", with_current_group(plan_json(), p)},
      {"health", health_json(p)},
      {"heard_ms",
       {{"tool", ms_or_null(p.heard().tool)},
        {"clients", ms_or_null(p.heard().clients)},
        {"daemons", ms_or_null(p.heard().daemons)}}},
      {"phases", std::move(phases)},
      {"not_started", p.not_started().empty() ? Json(nullptr) : Json(p.not_started())},
      {"processes", processes_json(p)},
      {"absences_left_out", p.absences_left_out()},
      {"totals", std::move(totals)},
      {"settled", p.knows_blocks() ? Json(p.settled_below(chaos::kSettleDepth)) : Json(nullptr)},
      {"height", p.knows_blocks() ? Json(p.height()) : Json(nullptr)},
      {"unanswered", waiting_json(p.unanswered())},
      {"unsent", waiting_json(p.unsent())},
      {"last_sent_ms", ms_or_null(p.last_sent_us())},
      {"last_accepted_ms", ms_or_null(p.last_accepted_us())},
      {"usual_per_s", usual ? Json(rounded(*usual)) : Json(nullptr)},
      {"latency", latency_json(p)},
      {"stop", stop_json()}};
}

Json WatchedRun::as_json(Instant now) const {
  Json out = facts_json(now);
  out["whole"] = true;
  Json absences = Json::array();
  for (const Absence& one : picture_.absences()) absences.push_back(absence_json(one));
  out["absences"] = std::move(absences);
  out["series"] = buckets_json(picture_.series().width_us(), 0, picture_.series().buckets(), 0);
  out["recent"] =
      buckets_json(1'000'000, picture_.recent().first(), picture_.recent().buckets(), 0);
  return out;
}

Json WatchedRun::changes_as_json(Instant now, const Seen& seen) const {
  if (seen.series_width != picture_.series().width_us()) return as_json(now);
  Json out = facts_json(now);
  out["whole"] = false;
  Json absences = Json::array();
  for (const Absence& one : picture_.absences())
    if (one.changed > seen.version) absences.push_back(absence_json(one));
  out["absences"] = std::move(absences);
  const auto& buckets = picture_.series().buckets();
  const auto& recent = picture_.recent().buckets();
  out["series"] = buckets_json(picture_.series().width_us(), 0, buckets,
                               all_but(buckets.size(), kBucketsThatChange));
  out["recent"] = buckets_json(1'000'000, picture_.recent().first(), recent,
                               all_but(recent.size(), kSecondsThatChange));
  return out;
}

}  // namespace roulette::serve

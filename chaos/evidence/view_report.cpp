// report.json: all that a report shows. See views.h; web/render.mjs makes the page of it.
#include <algorithm>
#include <map>
#include <set>

#include "chaos/base/text/shallow_json.h"
#include "chaos/evidence/controls.h"
#include "chaos/evidence/event_chain.h"
#include "chaos/evidence/tested.h"
#include "chaos/evidence/views.h"
#include "chaos/judge/fault_proof.h"
#include "chaos/judge/verdict_summary.h"
#include "common/base/json_text.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence {
namespace {

using Json = ordered_json;

constexpr int kSlices = 480;               // of a lane
constexpr std::size_t kCurvePoints = 160;  // of a distribution
constexpr double kSoonMs = 1'000;  // as the verdict's availability has it
constexpr std::size_t kMostListed = 200;   // indeterminate operations
constexpr std::size_t kMostFaults = 500;   // proven ones, and as many others
constexpr std::int64_t kMostBars = 1'200;  // of a chart over time

Json parsed(std::string_view text) {
  Json read = parse_shallow<Json>(text);
  return read.is_discarded() ? Json() : read;
}

// ---- what was asked for ----

Json plan_json(const experiment::Experiment& e, const judge::Labels& labels) {
  Json radius = Json::object(), hypothesis = Json::array();
  for (const auto& [group, count] : e.blast_radius) radius[group] = count;
  for (const experiment::SteadyProbe& probe : e.steady_state)
    hypothesis.push_back({{"name", probe.name},
                          {"metric", probe.metric},
                          {"least", probe.least},
                          {"most", probe.most}});
  Json out{{"title", e.title},
           {"description", e.description},
           {"tags", e.tags},
           {"expect", experiment::expectation_name(e.expect)}};
  out.update(Json::parse(labels.plan_json));
  out["workload"] = {{"clients", e.workload.clients},
                     {"rate_per_s", e.workload.rate_per_s},
                     {"duration_s", e.workload.duration_s},
                     {"undisturbed_s", e.workload.undisturbed_s},
                     {"duplicate_share", e.workload.duplicate_share},
                     {"conflict_share", e.workload.conflict_share}};
  out["blast_radius"] = std::move(radius);
  out["floor"] = {{"settled", e.floor.settled},
                  {"kills", e.floor.kills},
                  {"points", e.floor.points}};
  out["require"] = e.require;
  out["hypothesis"] = std::move(hypothesis);
  return out;
}

// ---- what happened: times are milliseconds since the load began ----

// Of the run: when its load began and its records end, in us.
struct RunSpan {
  std::int64_t begin = 0, end = 0;
  [[nodiscard]] double ms(std::int64_t t_us) const {
    return static_cast<double>(t_us - begin) / 1000.0;
  }
  [[nodiscard]] std::int64_t slice(std::int64_t t_us) const {
    return end > begin ? (std::clamp(t_us, begin, end) - begin) * kSlices / (end - begin) : 0;
  }
  [[nodiscard]] std::int64_t bar_s() const {
    return 1 + std::max<std::int64_t>(end - begin, 0) / (kMostBars * 1'000'000);
  }
};

RunSpan span_of(const judge::Events& events) {
  RunSpan span;
  for (const judge::Phase& phase : events.phases) {
    if (phase.name == "undisturbed") span.begin = phase.t_us;
  }
  if (span.begin == 0 && !events.phases.empty()) span.begin = events.phases.front().t_us;
  if (!events.phases.empty()) span.end = events.phases.back().t_us;
  return span;
}

// Replaces the line numbers that lane_json() and faults_json() have left in place of hashes.
Status fill_in_hashes(const files::Producer& events, Json& lanes, Json& faults) {
  std::vector<std::pair<Json*, std::size_t>> places;  // each with its number of digits
  for (Json& lane : lanes) {
    for (Json& slice : lane["slices"]) places.emplace_back(&slice.back(), 16);
  }
  for (Json& fault : faults) {
    for (Json& moment : fault["moments"]) places.emplace_back(&moment["hash"], 64);
  }
  std::set<std::uint64_t> lines;
  for (const auto& [place, digits] : places) lines.insert(place->get<std::uint64_t>());
  auto hashes = leaf_hashes(events, lines);
  if (!hashes) return hashes.error();
  for (const auto& [place, digits] : places)
    *place = (*hashes)[place->get<std::uint64_t>()].substr(0, digits);
  return {};
}

// If there are many, those that begin in one slice become one, which covers them all.
std::vector<judge::Lane::Away> shown_outages(const judge::Lane& lane, const RunSpan& span) {
  if (std::ssize(lane.away) <= kSlices) return lane.away;
  std::map<std::int64_t, judge::Lane::Away> sliced;
  for (const judge::Lane::Away& one : lane.away) {
    const auto [place, is_first] = sliced.try_emplace(span.slice(one.time.from), one);
    if (is_first) continue;
    judge::Lane::Away& all = place->second;
    all.time = {std::min(all.time.from, one.time.from), std::max(all.time.to, one.time.to)};
    all.why = "several outages";
  }
  std::vector<judge::Lane::Away> out;
  for (const auto& [slice, all] : sliced) out.push_back(all);
  return out;
}

// If there are many, only the lowest and the last of each slice.
std::vector<std::pair<std::int64_t, int>> shown_changes(const judge::Details& details,
                                                        const RunSpan& span) {
  const auto& all = details.members_up;
  if (std::ssize(all) / 2 <= kSlices) return all;
  std::vector<std::pair<std::int64_t, int>> out;
  for (std::size_t i = 0, lowest = 0; i < all.size(); ++i) {
    // Before the load, members are still starting.
    if (all[i].second < all[lowest].second || all[i].first <= span.begin) lowest = i;
    if (i + 1 < all.size() && span.slice(all[i + 1].first) == span.slice(all[i].first)) continue;
    if (lowest != i) out.push_back(all[lowest]);
    out.push_back(all[i]);
    lowest = i + 1;
  }
  return out;
}

// By index: an even sample, the first faults without proof, and the last fault of each target,
// which shows whether that target recovered.
std::set<std::size_t> shown_faults(const judge::RunRecords& run) {
  const std::size_t stride = (run.faults.size() + kMostFaults - 1) / kMostFaults;
  std::set<std::size_t> out;
  std::map<std::string, std::size_t> last;
  for (std::size_t i = 0, unproven = 0; i < run.faults.size(); ++i) {
    const judge::FaultRecord& fault = run.faults[i];
    if ((!fault.counts() && ++unproven <= kMostFaults) || i % stride == 0) out.insert(i);
    if (!fault.fired || judge::takes_nothing_down(fault)) continue;
    std::size_t& latest = last.try_emplace(fault.victim, i).first->second;
    if (fault.sent_us >= run.faults[latest].sent_us) latest = i;
  }
  for (const auto& [victim, index] : last) out.insert(index);
  return out;
}

struct Slice {
  std::size_t step = 0;
  std::uint64_t records = 0;
  std::uint32_t line = 0;
};

// What a process did, in slices of the run that each name their first record, and when it was down.
// A fault is never in a slice: it is a mark of its own, at its exact moment.
Json lane_json(const Facts& facts, const judge::Lane& lane, const RunSpan& span) {
  std::string file;
  std::map<std::int64_t, Slice> sliced;
  const auto count = [&](const judge::Lane::Step& step) {
    if (step.t_us < span.begin || step.t_us >= span.end) return;
    Slice& slice = sliced[span.slice(step.t_us)];
    if (slice.records++ == 0) slice.line = step.at.line;
    slice.step = std::max(slice.step, step.kind);
    file = facts.records.source(step.at.file).file;
  };
  if (lane.steps) lane.steps(count);
  Json slices = Json::array(), away = Json::array();
  for (const auto& [number, slice] : sliced)
    slices.push_back({number, facts.details.steps.at(slice.step), slice.records, slice.line,
                      file == "events.ndjson" ? slice.line : 0U});
  for (const auto& [time, why, at] : shown_outages(lane, span)) {
    if (time.to <= span.begin || time.from >= span.end) continue;
    away.push_back({span.ms(std::max(time.from, span.begin)), span.ms(std::min(time.to, span.end)),
                    why, at.line});
    file = facts.records.source(at.file).file;
  }
  return {{"process", lane.process},
          {"role", lane.role},
          {"file", file},
          {"slices", std::move(slices)},
          {"away", std::move(away)}};
}

// `[[ms, members that serve]]`, each change.
Json members_json(const judge::Details& details, const RunSpan& span) {
  Json out = Json::array();
  for (const auto& [t_us, up] : shown_changes(details, span)) {
    const double at = std::max(0.0, span.ms(t_us));
    if (!out.empty() && out.back().at(0) == at) out.back().at(1) = up;
    else out.push_back({at, up});
  }
  return out;
}

Json faults_json(const judge::RunRecords& run, const RunSpan& span) {
  std::map<std::uint64_t, std::map<std::string, const judge::FaultMoment*>> moments;
  const std::set<std::size_t> shown = shown_faults(run);
  for (const std::size_t index : shown) moments.try_emplace(run.faults[index].fault_id);
  for (const judge::FaultMoment& moment : run.log().moments) {
    if (moments.contains(moment.fault_id)) moments[moment.fault_id].emplace(moment.moment, &moment);
  }
  Json out = Json::array();
  for (const std::size_t index : shown) {
    const judge::FaultRecord& fault = run.faults[index];
    const auto at = [&](const std::optional<std::int64_t>& t_us) {
      return t_us && *t_us > 0 ? Json(span.ms(*t_us)) : Json(nullptr);
    };
    Json records = Json::array();
    for (const auto& [name, moment] : moments[fault.fault_id])
      records.push_back({{"moment", name},
                         {"ms", span.ms(moment->t_us)},
                         {"record", run.where(moment->at)},
                         {"hash", moment->at.line}});
    out.push_back({{"id", fault.fault_id},
                   {"rule", fault.rule},
                   {"victim", fault.victim},
                   {"role", fault.role},
                   {"signal", fault.signal},
                   {"kills", judge::has_effect(fault, fault::FaultEffect::Kills)},
                   {"of_message", judge::takes_nothing_down(fault)},
                   {"recover", fault.recover},
                   {"point", fault.point},
                   {"occurrence", fault.occurrence},
                   {"trigger_process", fault.trigger_process},
                   {"fired", fault.fired},
                   {"proven", fault.counts()},
                   {"why_not", unproven_text(fault)},
                   {"sent_ms", at(fault.sent_us)},
                   {"reaped_ms", at(fault.reaped_us)},
                   {"ready_ms", at(fault.ready_us)},
                   {"record", run.where(fault.at)},
                   {"moments", std::move(records)}});
  }
  return out;
}

Json phases_json(const judge::Events& events, const RunSpan& span) {
  Json out = Json::array();
  for (const judge::Phase& phase : events.phases)
    out.push_back({{"name", phase.name}, {"ms", span.ms(phase.t_us)}});
  return out;
}

Json curve(std::vector<double> values) {
  std::sort(values.begin(), values.end());
  Json points = Json::array();
  const std::size_t n = values.size();
  for (std::size_t i = 0; i < std::min(n, kCurvePoints); ++i) {
    const std::size_t rank = n <= kCurvePoints ? i : i * (n - 1) / (kCurvePoints - 1);
    points.push_back({values[rank], static_cast<double>(rank + 1) / static_cast<double>(n)});
  }
  return {{"n", n}, {"points", std::move(points)}};
}

// The last thing that any fault did or undid, a return too; nothing when none was recorded.
std::optional<std::int64_t> last_fault_us(const judge::RunRecords& run) {
  std::optional<std::int64_t> last;
  for (const judge::FaultMoment& moment : run.log().moments)
    last = std::max(last.value_or(moment.t_us), moment.t_us);
  return last;
}

Json phase_figures(const std::vector<double>& values) {
  const auto quick = std::count_if(values.begin(), values.end(),
                                   [](double ms) { return ms <= kSoonMs; });
  const double share = static_cast<double>(quick) / static_cast<double>(values.size());
  const judge::Quantiles q = judge::quantiles(values);
  return {{"n", q.n}, {"p50", q.p50}, {"p99", q.p99}, {"max", q.max}, {"signed_within_1_s", share}};
}

Json latency_json(const Facts& facts, const RunSpan& span) {
  const judge::Phases phases = judge::phases_of(facts.records.log());
  std::map<std::string, std::vector<double>> by_phase;
  std::map<std::int64_t, std::vector<double>> by_second;
  std::map<std::int64_t, std::uint64_t> answered;  // by the second of the answer
  const std::int64_t bar_s = span.bar_s();
  const std::optional<std::int64_t> last_fault = last_fault_us(facts.records);
  for (const judge::Wait& wait : facts.details.waits) {
    const char* phase = "during";
    if (phases.disturbed && wait.start_us < *phases.disturbed) phase = "before";
    else if (last_fault && wait.start_us > *last_fault) phase = "after";
    by_phase[phase].push_back(wait.ms());
    by_second[(wait.start_us - span.begin) / 1'000'000 / bar_s * bar_s].push_back(wait.ms());
    if (!wait.unanswered) ++answered[(wait.end_us - span.begin) / 1'000'000 / bar_s * bar_s];
  }
  Json curves = Json::object(), figures = Json::object(), seconds = Json::array();
  for (const auto& [phase, values] : by_phase) figures[phase] = phase_figures(values);
  for (auto& [phase, values] : by_phase) curves[phase] = curve(std::move(values));
  for (auto& [second, values] : by_second) {
    const judge::Quantiles q = judge::quantiles(values);
    seconds.push_back({second, q.n, q.p50, q.p99, q.max});
  }
  Json rates = Json::array();
  for (const auto& [second, count] : answered) rates.push_back({second, count});
  return {{"answered", std::move(rates)},
          {"curves", std::move(curves)},
          {"phases", std::move(figures)},
          {"seconds", std::move(seconds)}};
}

// Operations whose first request told the client nothing, and what became of them.
Json indeterminate_json(const Facts& facts, const RunSpan& span) {
  Json rows = Json::array();
  for (const judge::UnknownOutcome& one : facts.details.unknown) {
    if (rows.size() == kMostListed) break;
    const bool resolved = one.resolved_us.has_value();
    rows.push_back({{"key", one.key},
                    {"ms", span.ms(one.asked_us)},
                    {"record", facts.records.where(one.at)},
                    {"coordinator", one.endpoint},
                    {"status", one.status ? Json(*one.status) : Json(nullptr)},
                    {"resolved_ms", resolved ? Json(span.ms(*one.resolved_us)) : Json(nullptr)},
                    {"resolved_by", one.resolved_by},
                    {"resolved_record", resolved ? facts.records.where(one.resolved_at) : ""},
                    {"txid", one.result},
                    {"state", resolved ? one.state : "never known to the client"}});
  }
  return {{"total", facts.details.unknown.size()}, {"rows", std::move(rows)}};
}

// `ms` is null for a block.
Json stories_json(const judge::Verdict& verdict, const RunSpan& span) {
  Json out = Json::array();
  for (const judge::ViolationTimeline& story : verdict.stories) {
    Json steps = Json::array();
    for (const judge::TimelineStep& step : story.steps)
      steps.push_back({{"ms", step.t_us ? Json(span.ms(*step.t_us)) : Json(nullptr)},
                       {"who", step.who},
                       {"what", step.what},
                       {"record", step.record}});
    out.push_back({{"rule", story.rule},
                   {"subject", story.subject},
                   {"title", story.title},
                   {"remedy", story.remedy},
                   {"steps", std::move(steps)}});
  }
  return out;
}

// The reasons that are no violation of an invariant.
std::vector<std::string> run_reasons(const judge::Verdict& verdict) {
  const std::vector<judge::Finding>& fail = verdict.findings.fail;
  std::vector<std::string> out;
  for (std::size_t i = 0; i < verdict.reasons.size(); ++i) {
    if (i >= fail.size() ||
        std::ranges::count(verdict.invariants, fail[i].invariant, &judge::InvariantResult::id) == 0)
      out.push_back(verdict.reasons[i]);
  }
  return out;
}

std::vector<std::string> recovered_roles(const judge::Verdict& verdict) {
  std::vector<std::string> out;
  for (const auto& [role, times] : judge::process_recoveries(verdict)) out.push_back(role);
  return out;
}

Json tested_json(std::string_view environment) {
  Json out = Json::array();
  for (const TestedItem& item : tested_of(environment))
    out.push_back({{"part", item.part},
                   {"kind", item.kind},
                   {"name", item.name},
                   {"value", item.value},
                   {"problem", item.problem},
                   {"at_end", item.at_end}});
  return out;
}

}  // namespace

Result<std::string> report_json(const Facts& facts, const files::Producer& events,
                                const AttachedTexts& attached) {
  const RunSpan span = span_of(facts.records.log());
  Json lanes = Json::array();
  for (const judge::Lane& lane : facts.details.lanes)
    lanes.push_back(lane_json(facts, lane, span));
  Json faults = faults_json(facts.records, span);
  if (const Status filled = fill_in_hashes(events, lanes, faults); !filled) return filled.error();
  const html::FirstScreen first = first_screen_of(facts.verdict);
  Json out = {{"format", "roulette-report"},
              {"version", 1},
              {"run", facts.run},
              {"plan", plan_json(facts.records.experiment, facts.verdict.labels)},
              {"verdict", parsed(judge::verdict_json(facts.verdict))},
              {"run_reasons", run_reasons(facts.verdict)},
              {"under_other_rules", judge::other_result_lines(facts.verdict)},
              {"coverage", judge::coverage_lines(facts.verdict)},
              {"steady_state", facts.verdict.steady_state},
              {"environment", parsed(facts.environment)},
              {"journal", parsed(facts.journal)},
              {"duration_ms", span.ms(span.end)},
              {"slices", kSlices},
              {"phases", phases_json(facts.records.log(), span)},
              {"lanes", std::move(lanes)},
              {"quorum", members_json(facts.details, span)},
              {"faults", std::move(faults)},
              {"latency", latency_json(facts, span)},
              {"indeterminate", indeterminate_json(facts, span)},
              {"attached", attached_json(attached)},
              {"controls", parsed(control_mapping_json(facts.verdict, facts.records))},
              {"tested", tested_json(facts.environment)},
              {"first_screen",
               {{"happened", first.happened}, {"strength", first.strength}, {"next", first.next}}},
              {"summary", facts.verdict.summary},
              {"headline", facts.verdict.headline},
              {"objectives", judge::objective_lines(facts.verdict)},
              {"outages", judge::outage_lines(facts.verdict)},
              {"recovered", recovered_roles(facts.verdict)},
              {"operation", facts.verdict.labels.operation},
              {"stories", stories_json(facts.verdict, span)},
              {"steps", facts.details.steps},
              {"labels", parsed(facts.verdict.labels.report_json)}};
  if (facts.records.faults.size() > kMostFaults) out["all_faults"] = facts.records.faults.size();
  if (span.bar_s() > 1) out["latency"]["row_s"] = span.bar_s();
  return json_line(out) + "\n";
}

}  // namespace roulette::chaos::evidence

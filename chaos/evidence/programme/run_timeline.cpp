// See run_timeline.h.
#include "chaos/evidence/programme/run_timeline.h"

#include <algorithm>

#include "chaos/experiment/registry.h"
#include "chaos/judge/wording.h"

namespace roulette::chaos::evidence::programme {
namespace {

std::vector<Moment> traced_records(const std::string& run_dir, const judge::Finding& violation) {
  for (const auto& entry : experiment::registry().all<RecordTracer>()) {
    std::vector<Moment> found = entry.second->trace(run_dir, violation);
    if (!found.empty()) return found;
  }
  return {};
}

// Where a checker has already written it.
std::vector<Moment> moments_of(const judge::Verdict& verdict) {
  std::vector<Moment> out;
  for (const judge::TimelineStep& step : verdict.stories.front().steps)
    out.push_back({step.t_us.value_or(0), step.who, step.what + step.aside, step.record});
  return out;
}

}  // namespace

std::string first_violation(const judge::Verdict& verdict) {
  for (const judge::InvariantResult& result : verdict.invariants)
    if (!result.violations.empty()) return result.violations.front();
  return "";
}

std::vector<Moment> records_of(const std::string& run_dir, const judge::Verdict& verdict) {
  for (const judge::InvariantResult& result : verdict.invariants)
    if (!result.findings.empty()) return traced_records(run_dir, result.findings.front());
  return {};
}

std::vector<Moment> timeline_of(const std::string& run_dir, const judge::Verdict& verdict) {
  return verdict.stories.empty() ? records_of(run_dir, verdict) : moments_of(verdict);
}

std::string remedy_in(const judge::Verdict& verdict, const judge::Finding& finding) {
  const std::vector<judge::ViolationTimeline>& all = verdict.stories;
  const auto first = std::ranges::find(all, finding.code, &judge::ViolationTimeline::rule);
  if (first == all.end()) return judge::remedy_of(finding);
  for (const judge::ViolationTimeline& timeline : all) {
    const auto names_subject = [&](const auto& argument) {
      return finding.text_argument(argument.first) == timeline.subject;
    };
    if (timeline.rule == finding.code && !timeline.subject.empty() &&
        std::ranges::any_of(finding.arguments, names_subject))
      return timeline.remedy;
  }
  // A finding need not name its timeline's subject, and only the first few have a timeline.
  const std::vector<judge::Finding>& fail = verdict.findings.fail;
  const auto first_found = std::ranges::find(fail, finding.code, &judge::Finding::code);
  return first_found != fail.end() && *first_found == finding ? first->remedy : "";
}

}  // namespace roulette::chaos::evidence::programme

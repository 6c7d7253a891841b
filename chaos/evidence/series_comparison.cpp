// See series_comparison.h.
#include "chaos/evidence/series_comparison.h"

#include "chaos/experiment/registry.h"
#include "chaos/experiment/subject_plan.h"
#include "chaos/judge/judged_run.h"
#include "common/base/strings.h"

namespace roulette::chaos::evidence {

std::string SeriesComparison::take(const std::string& run, const Derived& derived) {
  const judge::RunRecords& records = *derived.judged->records;
  const std::string key = experiment::subject_of(records.experiment).judge_key();
  const auto make = experiment::registry().at<judge::RunJudge>(key).series;
  if (make == nullptr) return "";
  if (!checks_.contains(key)) checks_.emplace(key, make());
  const std::vector<judge::Finding> found = checks_.at(key)(run, records);
  if (found.empty() || derived.verdict.verdict == judge::VerdictKind::Fail) return "";
  return run + " and the runs before it show " + counted(found.size(), "violation") + ": " +
         judge::text_of(found.front());
}

}  // namespace roulette::chaos::evidence

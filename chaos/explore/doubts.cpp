// See doubts.h.
#include "chaos/explore/doubts.h"

#include <algorithm>
#include <ranges>
#include <string_view>
#include <vector>

#include "chaos/judge/stall_doubt.h"
#include "chaos/record/undelivered_request.h"

namespace roulette::chaos::explore {
namespace {

// These say that a run tested too little, and nothing about what the system did. A run that proves
// the same faults and passes makes up for them.
constexpr std::string_view kHarmlessDoubts[] = {
    "fault-did-not-happen",   "fault-not-fired",      "fault-not-proven",
    "floor-completed",        "floor-faults",         "floor-points",
    "hit-other-instance",     "interrupted",          "no-fault-injected",
    "no-fault-tested",        "point-never-occurred", "point-too-rare",
    "required-not-exercised", "sender-unknown",       "missed-while-stalled",
    "builds-not-mixed",       "survey-only"};

// A stop causes these even in a correct system: something had no time to happen. That does not
// excuse what was already overdue.
constexpr std::string_view kUnfinishedDoubts[] = {
    "cell-not-separated", "nothing-checked",         "part-not-back",
    "return-not-shown",   "nothing-after-procedure", "nothing-after-upgrade"};

// Their causes decide.
constexpr std::string_view kSummaryDoubts[] = {"required-inconclusive"};

// The system has met a timeout of its own. A shorter delay makes up for it: see shorter_delays().
// One doubt lists all problems at the end of a run, and none of the others is harmless.
bool is_undelivered(const judge::Finding& doubt) {
  const std::string problems = doubt.text_argument("problem");
  for (const auto& one : std::views::split(problems, std::string_view("; "))) {
    if (std::string_view(one.begin(), one.end()).find(record::kUndeliveredCode) ==
        std::string::npos)
      return false;
  }
  return doubt.code == "run-problem" && !problems.empty();
}

bool is_summary(const WorkloadCells& workload, const judge::Finding& doubt) {
  return !doubt.causes.empty() && (std::ranges::count(kSummaryDoubts, doubt.code) > 0 ||
                                   lists(workload.summary_doubts, doubt.code));
}

bool is_unfinished(const WorkloadCells& workload, const judge::Finding& doubt) {
  if (doubt.arguments.contains(judge::kOverdueArgument)) return false;
  return std::ranges::count(kUnfinishedDoubts, doubt.code) > 0 ||
         lists(workload.unfinished_doubts, doubt.code) || doubt.arguments.contains("after_stop");
}

const judge::Finding* first_lasting(const WorkloadCells& workload,
                                    const std::vector<judge::Finding>& doubts, bool stopped) {
  for (const judge::Finding& doubt : doubts) {
    if (is_summary(workload, doubt)) {
      if (const judge::Finding* cause = first_lasting(workload, doubt.causes, stopped))
        return cause;
    } else if (std::ranges::count(kHarmlessDoubts, doubt.code) == 0 && !is_undelivered(doubt) &&
               !lists(workload.harmless_doubts, doubt.code) &&
               !(stopped && is_unfinished(workload, doubt))) {
      return &doubt;
    }
  }
  return nullptr;
}

// The reasons leave out some doubts where there is another one, so the claims are asked too.
std::vector<judge::Finding> all_doubts(const judge::Verdict& verdict) {
  std::vector<judge::Finding> out = verdict.findings.inconclusive;
  for (const judge::Claim& claim : verdict.claims)
    out.insert(out.end(), claim.doubts.begin(), claim.doubts.end());
  return out;
}

}  // namespace

bool is_sound(const judge::Verdict& verdict) {
  const auto is_about_one_fault = [](const judge::Finding& doubt) {
    return doubt.code == "fault-not-proven" || doubt.code == "fault-not-fired" ||
           doubt.code == "point-never-occurred" || is_undelivered(doubt);
  };
  return verdict.today() == judge::VerdictKind::Pass ||
         (verdict.today() == judge::VerdictKind::Inconclusive &&
          std::ranges::all_of(all_doubts(verdict), is_about_one_fault));
}

bool has_undelivered_request(const judge::Verdict& verdict, const std::string& tap) {
  return std::ranges::any_of(all_doubts(verdict), [&tap](const judge::Finding& doubt) {
    return doubt.text_argument("problem").find("tap " + tap + ": " + record::kUndeliveredCode) !=
           std::string::npos;
  });
}

bool had_nothing_to_roll_back(const judge::Verdict& verdict) {
  return std::ranges::any_of(verdict.findings.inconclusive, [](const judge::Finding& doubt) {
    return doubt.code == "fault-not-proven" && !doubt.causes.empty() &&
           doubt.causes.front().code == "nothing-to-roll-back";
  });
}

bool has_stalled(const judge::Verdict& verdict) {
  return std::ranges::any_of(all_doubts(verdict), judge::is_stall_doubt);
}

std::optional<judge::Finding> lasting_doubt(const WorkloadCells& workload,
                                            const judge::Verdict& verdict) {
  const std::vector<judge::Finding> doubts = all_doubts(verdict);
  if (std::ranges::any_of(doubts, judge::shows_long_stall)) return std::nullopt;
  const judge::Finding* doubt =
      first_lasting(workload, doubts, interruption_of(verdict).has_value());
  return doubt == nullptr ? std::nullopt : std::optional(*doubt);
}

std::optional<record::Interruption> interruption_of(const judge::Verdict& verdict) {
  for (const judge::Finding& doubt : verdict.findings.inconclusive) {
    if (doubt.code != "interrupted") continue;
    const std::string why = doubt.text_argument("why");
    const auto by = record::stopper_named(doubt.text_argument("by"));  // from rules 4 on
    return record::Interruption{by.value_or(record::stopper_in_older_journal(why)), why};
  }
  return std::nullopt;
}

std::string doubt_besides_stop(const experiment::Experiment& file, const judge::Verdict& verdict) {
  const std::optional<record::Interruption> stop = interruption_of(verdict);
  if (stop && !record::is_operators_stop(stop->by)) return "interrupted";
  if (!file.system) return "";
  const std::vector<judge::Finding> doubts = all_doubts(verdict);
  // Only an exploration makes up for a request that never arrived.
  if (const auto held = std::ranges::find_if(doubts, is_undelivered); held != doubts.end())
    return held->code;
  const judge::Finding* doubt = first_lasting(workload_cells(file), doubts, stop.has_value());
  return doubt == nullptr ? "" : doubt->code;
}

}  // namespace roulette::chaos::explore

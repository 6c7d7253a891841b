// See contents.h.
#include "chaos/evidence/exploration/contents.h"

#include <utility>

#include "chaos/evidence/bundle_files.h"
#include "chaos/explore/trial_file.h"
#include "chaos/view/exploration/views.h"

namespace roulette::chaos::evidence {

static_assert(explore::kMostRuns <= 99'999, "the names of the runs' bundles must stay sorted");

bool has_verdict(const explore::RunEntry& run) {
  return run.verdict != "error";
}

Result<std::map<std::string, std::string>> exploration_views(
    const explore::Exploration& exploration, const experiment::Experiment& explored) {
  std::map<std::string, std::string> out{{"junit.xml", view::exploration_junit(exploration)},
                                         {kReportFile, view::exploration_html(exploration)}};
  for (const explore::ExplorationFinding& finding : exploration.findings) {
    const std::string& name = finding.reproduction;
    if (name.empty()) continue;
    if (!name.starts_with("reproduce-") || !name.ends_with(".yaml") || out.contains(name))
      return Error{ErrorKind::Corrupt, name + " is not a valid name for a reproduction file"};
    Result<std::string> text = explore::reproduction_text(explored, exploration, finding);
    if (!text) return text.error().with_context(name);
    out.emplace(name, std::move(text).value());
  }
  return out;
}

TestResults cell_results(const explore::Exploration& exploration) {
  TestResults out;
  out.verdict = explore::verdict_of(exploration);
  for (const explore::Cell& cell : exploration.cells) {
    (cell.has_held()     ? out.passed
     : cell.has_failed() ? out.failed
                         : out.warned)
        .push_back(cell.result.id);
  }
  return out;
}

}  // namespace roulette::chaos::evidence

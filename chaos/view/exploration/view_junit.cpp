// An exploration as JUnit XML. See views.h.
#include "chaos/record/cell_suites.h"
#include "chaos/view/exploration/sentences.h"
#include "chaos/view/exploration/views.h"
#include "common/base/strings.h"

namespace roulette::chaos::view {
namespace {

using record::CellResult;
using record::CellStatus;

constexpr char kSummarySuite[] = "(exploration)", kSearchSuite[] = "(search)";

CellResult summary_case(const std::string& name, CellStatus status, const std::string& message) {
  CellResult out;
  out.point = kSummarySuite;
  out.id = name;
  out.status = status;
  out.reason = message;
  return out;
}

// CI systems show skipped cases as green, so an inconclusive verdict must be an error.
CellResult verdict_case(const explore::Exploration& exploration) {
  const judge::VerdictKind verdict = explore::verdict_of(exploration);
  const CellStatus status = verdict == judge::VerdictKind::Pass   ? CellStatus::Exercised
                            : verdict == judge::VerdictKind::Fail ? CellStatus::Failed
                                                                  : CellStatus::Unproven;
  return summary_case("verdict", status,
                      std::string(judge::verdict_name(verdict)) + ": " + summary_of(exploration) +
                          (exploration.ending.empty() ? "" : "; " + exploration.ending));
}

CellResult finding_case(const explore::Exploration& exploration, std::size_t index) {
  const explore::ExplorationFinding& finding = exploration.findings[index];
  std::string message = explanation_of(exploration, finding) + " " + cause_of(exploration, finding);
  for (const std::string& cell : sentences_of(exploration, finding.cells))
    message += " " + as_sentence(cell);
  if (!finding.also_runs.empty()) message += " " + recurrence_of(finding);
  for (const std::string& cell : sentences_of(exploration, finding.also_cells))
    message += " " + as_sentence(cell);
  if (!finding.remedy.empty()) message += " To fix it: " + as_sentence(finding.remedy);
  if (!finding.reproduction.empty())
    message += " To reproduce it: roulette run FOLDER/" + finding.reproduction;
  return summary_case("finding " + std::to_string(index + 1) + ": " + name_of(finding),
                      CellStatus::Failed, message);
}

}  // namespace

std::string exploration_junit(const explore::Exploration& exploration,
                              const std::string& strength) {
  std::vector<CellResult> cases{verdict_case(exploration)};
  for (std::size_t i = 0; i < exploration.findings.size(); ++i)
    cases.push_back(finding_case(exploration, i));
  for (const explore::Cell& cell : exploration.cells) {
    CellResult& one = cases.emplace_back(cell.result);
    one.reason = std::string(status_row(one.status).word) + ": " +
                 (one.reason.empty() ? meaning_of(one.status) : one.reason) + " (" + cell.sentence +
                 ")";
    if (cell.tier != explore::Tier::Search) continue;
    one.point = kSearchSuite;
    if (one.status == CellStatus::Unproven) one.status = CellStatus::NotRun;
  }
  std::vector<JunitSuite> suites =
      record::cell_suites(cases, [](const CellResult& one) { return one.id; });
  for (JunitSuite& suite : suites) {
    if (suite.name != kSummarySuite || strength.empty()) continue;
    // A case that passed has no message, so the waivers would be missing.
    suite.properties.emplace_back("summary", summary_of(exploration));
    suite.properties.emplace_back("coverage", "strength: " + strength);
  }
  return junit_text("roulette explore: " + exploration.title, suites);
}

}  // namespace roulette::chaos::view

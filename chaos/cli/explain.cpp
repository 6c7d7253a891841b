// `roulette explain RUN`: why a run has its verdict, and the first violation as a story across
// processes. Of an exploration: its grid and findings, then the story of the first finding.
//
// Judges nothing: the verdict is the checkers', the story stands in the records (run_timeline.h).
#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <iostream>
#include <vector>

#include "chaos/base/text/masks.h"
#include "chaos/cli/command.h"
#include "chaos/evidence/programme/findings_page.h"
#include "chaos/evidence/programme/run_timeline.h"
#include "chaos/evidence/views.h"
#include "chaos/explore/record/stored_strength.h"
#include "chaos/judge/run_journal.h"
#include "chaos/judge/verdict_summary.h"
#include "chaos/judge/wording.h"
#include "chaos/view/exploration/sentences.h"
#include "chaos/view/exploration/views.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::cli {
namespace {

namespace fs = std::filesystem;
using evidence::programme::Moment;

struct ExplainOptions {
  std::string run_dir;
  bool json = false, findings = false;
};

constexpr std::size_t kMostLines = 80;

std::string remedy_of_reason(const judge::Verdict& verdict, std::size_t index) {
  return evidence::programme::remedy_in(verdict, judge::finding_of_reason(verdict, index));
}

void print_story(const std::vector<Moment>& story, const std::string& run_dir) {
  const std::int64_t began = story.front().t_us;
  for (std::size_t i = 0; i < story.size() && i < kMostLines; ++i) {
    const Moment& m = story[i];
    char when[32] = "";  // a block has no time of this clock
    if (m.t_us != 0)
      std::snprintf(when, sizeof when, "+%9.3f ms", static_cast<double>(m.t_us - began) / 1000);
    std::printf("  %13s  %-14s %s   [%s]\n", when, m.process.c_str(),
                unmasked(m.text, run_dir).c_str(), m.where.c_str());
  }
  if (story.size() > kMostLines)
    std::printf("  ... and %zu more: --json prints them all\n", story.size() - kMostLines);
}

void print_text(const judge::Verdict& verdict, const std::string& run_dir,
                const std::string& violation, const std::vector<Moment>& story) {
  const auto shown = [&run_dir](const std::string& text) {
    return unmasked(judge::with_short_keys(text), run_dir);
  };
  std::cout << shown(verdict.summary) << ".\n"
            << verdict.headline << "\n"
            << run_dir << ": " << judge::verdict_name(verdict.verdict) << " ("
            << verdict.faults_fired << " of " << counted(verdict.faults_requested, "fault")
            << " fired, " << counted(verdict.load_settled, verdict.labels.operation) << " "
            << judge::completed_word(verdict) << ")" << std::endl;
  if (verdict.reasons.empty())
    std::printf("Every required invariant was checked and holds.\n");
  const std::vector<std::string> reasons = judge::abridged_reasons(verdict);
  for (std::size_t i = 0; i < reasons.size(); ++i) {
    if (!reasons[i].empty()) std::printf("- %s\n", shown(reasons[i]).c_str());
    if (reasons[i] != verdict.reasons[i]) continue;
    if (const std::string advice = remedy_of_reason(verdict, i); !advice.empty())
      std::printf("    %s\n", shown(advice).c_str());
  }
  for (const std::string& id : judge::not_applicable(verdict))
    std::printf("Did not apply: %s\n", id.c_str());
  for (const std::string& line : judge::other_result_lines(verdict))
    std::printf("%s\n", line.c_str());
  for (const std::string& line : judge::coverage_lines(verdict))
    std::printf("Coverage: %s\n", shown(line).c_str());
  if (violation.empty()) return;
  if (verdict.stories.empty()) {
    std::printf("\nTimeline of the first violation:\n  %s\n", shown(violation).c_str());
  } else {
    const judge::ViolationTimeline& first = verdict.stories.front();
    std::printf("\nTimeline of %s:\n  %s\n", first.subject.c_str(), shown(first.title).c_str());
  }
  if (story.empty())
    std::printf("  (it concerns no single %s; see docs/audit/verdict.md)\n",
                verdict.labels.operation.c_str());
  else
    print_story(story, run_dir);
}

json explanation_json(const judge::Verdict& verdict, const std::string& run_dir) {
  json out{{"verdict", judge::verdict_name(verdict.verdict)},
           {"rules", judge::kCurrentRules},
           {"summary", verdict.summary},
           {"headline", verdict.headline},
           {"reasons", json::array()},
           {"violation", evidence::programme::first_violation(verdict)},
           {"story", json::array()}};
  out["first_screen"] = json(html::first_screen_json(evidence::first_screen_of(verdict)));
  for (std::size_t i = 0; i < verdict.reasons.size(); ++i) {
    const judge::Finding& finding = judge::finding_of_reason(verdict, i);
    out["reasons"].push_back({{"text", verdict.reasons[i]},
                              {"code", finding.code},
                              {"remedy", remedy_of_reason(verdict, i)}});
  }
  std::vector<Moment> records = evidence::programme::records_of(run_dir, verdict);
  if (records.empty()) records = evidence::programme::timeline_of(run_dir, verdict);
  for (const Moment& m : records)
    out["story"].push_back(
        {{"t_us", m.t_us == 0 ? json(nullptr) : json(m.t_us)},
         {"process", m.process}, {"text", m.text}, {"record", m.where}});
  return out;
}

// An exploration has observed more than one run shows, and may have withdrawn its remedy.
Result<int> explain_run(const std::string& run_dir, bool as_json, bool with_remedy = true) {
  Result<judge::Verdict> verdict = judge::judge_finished(run_dir);
  if (!verdict) return verdict.error();
  if (!with_remedy && !verdict->stories.empty()) {
    const std::string withdrawn = verdict->stories.front().remedy;
    for (judge::ViolationTimeline& timeline : verdict->stories) {
      if (timeline.remedy == withdrawn) timeline.remedy.clear();
    }
  }
  if (as_json)
    std::cout << json_document(explanation_json(*verdict, run_dir)) << std::flush;
  else
    print_text(*verdict, run_dir, evidence::programme::first_violation(*verdict),
               evidence::programme::timeline_of(run_dir, *verdict));
  if (const std::string remedy = judge::remedy_line(*verdict); !as_json && !remedy.empty())
    std::printf("\n%s\n", judge::with_short_keys(remedy).c_str());
  return kExitPass;
}

Result<int> explain_exploration(const fs::path& folder, bool as_json) {
  const Result<explore::Exploration> read = explore::read_exploration(folder);
  if (!read) return read.error();
  if (!as_json) {
    std::cout << view::grid_text(*read, folder, explore::stored_strength(folder)) << std::flush;
    if (read->findings.empty() || view::run_of(read->findings.front()).empty()) return kExitPass;
    std::cout << "\nThe run of finding 1:" << std::endl;
    const explore::ExplorationFinding& first = read->findings.front();
    return explain_run((folder / view::run_of(first)).string(), false, !first.remedy.empty());
  }
  json out{{"verdict", judge::verdict_name(verdict_of(*read))},
           {"summary", view::summary_of(*read)},
           {"headline", view::effort_of(*read)},
           {"reasons", json::array()}};
  for (const explore::ExplorationFinding& finding : read->findings)
    out["reasons"].push_back({{"text", finding.text},
                              {"code", finding.code},
                              {"remedy", finding.remedy},
                              {"cells", finding.cells},
                              {"run", view::run_of(finding)},
                              {"reproduction", finding.reproduction}});
  std::cout << json_document(out) << std::flush;
  return kExitPass;
}

Result<int> explain_command(const ExplainOptions& options) {
  if (options.findings == !options.run_dir.empty() || (options.findings && options.json))
    return Error{ErrorKind::Usage, "name a run folder (RUN), or give --findings alone"};
  if (options.findings) {
    std::cout << evidence::programme::findings_markdown();
    return kExitPass;
  }
  const fs::path folder = fs::path(options.run_dir).lexically_normal();
  return explore::is_exploration(folder) ? explain_exploration(folder, options.json)
                                         : explain_run(folder.string(), options.json);
}

const Registration kExplainCommand(Task::Results, "explain", [](Command& c) {
  c.summary = "Explain a verdict, with the timeline of the first violation";
  c.example = "roulette explain runs/RUN";
  c.exit_codes = "0: the run was explained, whatever its verdict.";
  auto& o = c.runs(explain_command);
  c.text("RUN", o.run_dir, "Folder of a run or of an exploration; required without --findings");
  c.toggle("--json", o.json, "Print the result as JSON");
  c.toggle("--findings", o.findings, "Print the reference of all finding codes, as Markdown");
});

}  // namespace
}  // namespace roulette::chaos::cli

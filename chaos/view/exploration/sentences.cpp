// See sentences.h.
#include "chaos/view/exploration/sentences.h"

#include <algorithm>
#include <utility>

#include "chaos/base/text/duration_text.h"
#include "chaos/base/text/words.h"
#include "common/base/strings.h"

namespace roulette::chaos::view {
namespace {

using explore::Cell;
using explore::Exploration;
using explore::ExplorationFinding;
using explore::RunEntry;
using explore::Tier;
using judge::VerdictKind;
using record::CellStatus;

// "40 of 104 planned cells held, 1 violated, 63 not tried".
std::string tally_of(const std::vector<record::CellResult>& cells) {
  std::string others;
  for (const record::CellStatusRow& row : record::cell_statuses()) {
    const std::size_t count = count_cells(cells, row.status);
    if (count > 0 && row.status != CellStatus::Exercised)
      others.insert(0, ", " + std::to_string(count) + " " + std::string(row.word));
  }
  return std::to_string(count_cells(cells, CellStatus::Exercised)) + " of " +
         counted(cells.size(), "planned cell") + " held" + others;
}

std::string search_words(const Exploration& exploration) {
  std::size_t all = 0, held = 0, failed = 0;
  for (const Cell& cell : exploration.cells) {
    if (cell.tier != Tier::Search) continue;
    ++all;
    held += cell.has_held() ? 1 : 0;
    failed += cell.has_failed() ? 1 : 0;
  }
  if (all == 0) return "";
  return "; the search held " + std::to_string(held) + " of " + counted(all, "further cell") +
         (failed == 0 ? "" : ", and " + std::to_string(failed) + " failed");
}

std::string runs_and_time(const Exploration& exploration) {
  std::size_t ended = 0;
  for (std::size_t i = 0; i < exploration.runs.size(); ++i)
    ended += is_under_way(exploration, i) ? 0 : 1;
  return counted(ended, "run") + " in " + duration_text(exploration.used_s);
}

// The plain summary of the run that shows it best; empty if there is none.
std::string run_summary(const Exploration& exploration, const ExplorationFinding& finding) {
  const auto run = std::ranges::find(exploration.runs, run_of(finding), &RunEntry::folder);
  return run == exploration.runs.end() ? "" : run->summary;
}

ResultLines lines_of_failure(const Exploration& exploration) {
  if (exploration.findings.empty())
    return {"A run failed, and no fault has been blamed for it.", "",
            "Read the timeline of that run, fix the cause, and explore again."};
  const ExplorationFinding& finding = exploration.findings.front();
  const std::string summary = run_summary(exploration, finding);
  std::string happened = as_sentence(with_short_hashes(summary.empty() ? finding.text : summary));
  const std::vector<std::string> faults = sentences_of(exploration, finding.cells);
  if (!finding.repeated_run.empty() && faults.size() == 1)
    happened += " The fault: " + as_sentence(faults.front());
  if (finding.reproduction.empty())
    return {happened, "", "Read finding 1 and its timeline, fix the cause, and explore again."};
  return {happened, "",
          "Fix finding 1, test the fix with `" + finding.reproduction + "`, and explore again."};
}

// A cell that has used up its attempts rules out a pass, however long the exploration goes on.
ResultLines lines_of_open_result(const Exploration& exploration) {
  std::size_t open = 0, undecidable = 0;
  for (const Cell& cell : exploration.cells) {
    if (cell.tier != Tier::Search && !cell.has_held()) ++(cell.is_open() ? open : undecidable);
  }
  const std::string unfinished =
      "No violation was found so far. " + (exploration.ending.empty()
                                               ? "It has not ended."
                                               : "Ended: " + as_sentence(exploration.ending));
  if (undecidable > 0)
    return {
        "No violation was found, but " + counted(undecidable, "cell") + " could not be decided.",
        "", "This is not a pass. Fix what each undecided cell names, and explore again."};
  if (open == 0) return {unfinished, "", "This is not a pass. Read how its last run ended."};
  const std::string time =
      exploration.left_s < 1 ? "" : " (about " + duration_text(exploration.left_s) + ")";
  return {
      unfinished, "",
      "This is not a pass. Explore again for the " + counted(open, "remaining cell") + time + "."};
}

std::string uncounted_runs_words(const explore::RepetitionRate& rate) {
  std::vector<std::string> out;
  if (rate.inconclusive > 0)
    out.push_back(counted(rate.inconclusive, "more run") + " ended inconclusive");
  if (rate.failed_early > 0)
    out.push_back(counted(rate.failed_early, "more run") + " failed for another cause");
  return out.empty() ? "" : " (" + joined(out, ", and ") + ")";
}

// Copies share no damage, so only the earlier runs on the same copy can have left any.
std::string cause_without_cells(const Exploration& exploration, const ExplorationFinding& finding) {
  const auto first = std::ranges::find(exploration.runs, finding.first_run, &RunEntry::folder);
  const auto had_faults = [&](const RunEntry& run) {
    return run.copy == first->copy && !run.cells.empty();
  };
  if (first != exploration.runs.end() && std::any_of(exploration.runs.begin(), first, had_faults))
    return "It happened before any fault of its run, or harmed only the operations of an earlier "
           "run. So an earlier fault may have left the damage.";
  return finding.history.empty() ? "It happened before any fault."
                                 : "It harmed only operations from before any fault.";
}

}  // namespace

ResultLines result_lines_of(const Exploration& exploration) {
  const VerdictKind verdict = verdict_of(exploration);
  ResultLines out{"The system survived every planned fault.", "",
                  "Read what was not covered, then run `roulette bundle`."};
  if (verdict == VerdictKind::Fail) out = lines_of_failure(exploration);
  if (verdict == VerdictKind::Inconclusive) out = lines_of_open_result(exploration);
  const std::vector<record::CellResult> planned = planned_results(exploration);
  const auto decided = std::ranges::count_if(exploration.cells, [](const Cell& cell) {
    return cell.tier != Tier::Search && (cell.has_held() || cell.has_failed());
  });
  out.tested = planned.empty()
                   ? "No fault"
                   : std::to_string(decided) + " of " + counted(planned.size(), "planned fault");
  out.tested += ", with " + runs_and_time(exploration);
  return out;
}

std::string summary_of(const Exploration& exploration) {
  const VerdictKind verdict = verdict_of(exploration);
  const std::vector<record::CellResult> planned = planned_results(exploration);
  const std::string tally =
      (planned.empty() ? "no cell was planned" : tally_of(planned)) + limits_of(exploration);
  if (verdict == VerdictKind::Pass) return "No violation was found: " + tally;
  if (verdict == VerdictKind::Inconclusive)
    return "No violation was found, but the exploration is incomplete: " + tally;
  const std::vector<ExplorationFinding>& findings = exploration.findings;
  if (findings.empty()) return "A run failed, and its cause has not been isolated: " + tally;
  const auto once = std::ranges::count(findings, "", &ExplorationFinding::repeated_run);
  return "Found " + counted(findings.size(), "violation") +
         (once == 0 ? "" : " (" + std::to_string(once) + " not repeated)") + ": " + tally;
}

std::string limits_of(const Exploration& exploration) {
  return search_words(exploration) + skipped_words(exploration.skipped) +
         untested_words(exploration);
}

std::string skipped_words(const std::vector<std::string>& kinds) {
  if (kinds.empty()) return "";
  return "; " + counted(kinds.size(), "kind") + " of fault SKIPPED: " + joined(kinds, ", ");
}

std::string untested_words(const Exploration& exploration) {
  const explore::Observation& seen = exploration.observation;
  std::string out;
  if (!exploration.spared_parts.empty())
    out += "; parts NOT HIT: " + joined(exploration.spared_parts, ", ");
  if (!exploration.waivers.empty()) out += "; WAIVED: " + joined(exploration.waivers, ", ");
  if (!seen.not_intercepted.empty())
    out += "; system calls and power loss of " + joined(seen.not_intercepted, ", ") + " not tested";
  if (!seen.rare.empty()) out += "; " + counted(seen.rare.size(), "rare point") + " not tested";
  return exploration.untested.empty() ? out : out + "; " + exploration.untested;
}

std::string effort_of(const Exploration& exploration) {
  const std::string left = exploration.left_s < 1 ? ""
                                                  : " The rest of the plan takes about " +
                                                        duration_text(exploration.left_s) + ".";
  if (exploration.ending.empty()) return runs_and_time(exploration) + " so far." + left;
  return runs_and_time(exploration) + ". Ended: " + as_sentence(exploration.ending) + left;
}

std::vector<std::string> not_covered(const Exploration& exploration) {
  std::vector<std::string> out = exploration.not_planned;
  for (const std::string& spot : exploration.observation.blind_spots) record::note_once(out, spot);
  return out;
}

std::vector<std::string> undecided_cells(const Exploration& exploration) {
  std::vector<std::string> out;
  for (const CellStatus status : {CellStatus::Unproven, CellStatus::Unreachable}) {
    for (const record::CellResult& cell : planned_results(exploration)) {
      if (cell.status == status)
        out.push_back(cell.id + ", " + std::string(status_row(status).word) + ": " +
                      with_short_hashes(cell.reason));
    }
  }
  return out;
}

std::vector<record::CellResult> planned_results(const Exploration& exploration) {
  std::vector<record::CellResult> out;
  for (const Cell& cell : exploration.cells) {
    if (cell.tier != Tier::Search) out.push_back(cell.result);
  }
  return out;
}

const char* meaning_of(CellStatus status) {
  switch (status) {
    case CellStatus::Exercised:
      return "the fault was injected and proven, and the system survived it";
    case CellStatus::NotRun:
      return "its turn has not come";
    case CellStatus::Unreachable:
      return "the point was not reached, so the fault was not injected";
    case CellStatus::Unproven:
      return "the fault has no proof, or its run left a doubt";
    case CellStatus::Suspected:
      return "the likeliest cause of a violation, but no further run has shown that";
    case CellStatus::Failed:
      break;
  }
  return "a run that repeated the fault showed the violation again";
}

const std::string& name_of(const ExplorationFinding& finding) {
  return finding.invariant.empty() ? finding.code : finding.invariant;
}

const std::string& run_of(const ExplorationFinding& finding) {
  return finding.repeated_run.empty() ? finding.first_run : finding.repeated_run;
}

std::string explanation_of(const Exploration& exploration, const ExplorationFinding& finding) {
  // A summary may be the finding's own text, or quote it.
  const std::string summary = run_summary(exploration, finding);
  const bool adds = !summary.empty() && summary.find(finding.text) == std::string::npos;
  std::string out =
      adds ? as_sentence(summary) + " (" + finding.text + ")" : as_sentence(finding.text);
  if (!finding.decisive_step.empty())
    out += " The decisive step: " + as_sentence(finding.decisive_step);
  return with_short_hashes(out);
}

std::string cause_of(const Exploration& exploration, const ExplorationFinding& finding) {
  if (finding.cells.empty()) return cause_without_cells(exploration, finding);
  const explore::RepetitionRate rate = rate_of(exploration, finding);
  const std::string cells = finding.cells.size() == 1 ? "this cell alone" : "these cells together";
  const std::string runs = counted(rate.runs, "run"), more = uncounted_runs_words(rate);
  if (finding.repeated_run.empty())
    return "It has not been repeated" + (rate.runs == 0 ? "" : " in " + runs + " of " + cells) +
           more + ". The likeliest cause:";
  const std::string share = std::to_string(rate.failed) + " of " + runs;
  if (rate.failed < rate.runs)
    return "It failed in " + share + " of " + cells + more +
           ", so it also depends on timing or on the system's state:";
  if (rate.runs < explore::kRepetitions)
    return "So far it has failed in " + share + " of " + cells + more + ":";
  return "Caused by " + cells + ", in " + share + more + ":";
}

std::string recurrence_of(const ExplorationFinding& finding) {
  if (finding.also_runs.empty()) return "";
  return "It also showed in " + counted(finding.also_runs.size(), "other run") +
         ", probably for the same cause" +
         (finding.also_cells.empty() ? "." : ". The likeliest cells there:");
}

std::vector<std::string> sentences_of(const Exploration& exploration,
                                      const std::vector<std::string>& ids) {
  std::vector<std::string> out;
  for (const std::size_t i : cells_named(exploration, ids)) {
    const Cell& cell = exploration.cells[i];
    out.push_back(cell.sentence.empty() ? cell.result.id : cell.sentence);
  }
  return out;
}

std::vector<RunEntry> unexplained_failures(const Exploration& exploration) {
  std::vector<RunEntry> out;
  for (const RunEntry& run : exploration.runs) {
    const auto explains = [&run](const ExplorationFinding& finding) {
      return finding.first_run == run.folder ||
             std::ranges::count(finding.also_runs, run.folder) > 0;
    };
    if (run.verdict == "fail" && !is_repetition(run.purpose) &&
        std::ranges::none_of(exploration.findings, explains))
      out.push_back(run);
  }
  return out;
}

std::string as_sentence(const std::string& text) {
  return text.empty() || text.ends_with('.') ? text : text + ".";
}

std::string with_short_hashes(const std::string& text) {
  constexpr std::size_t kShortestHash = 32, kCharactersKept = 12;
  std::string out;
  for (auto at = text.begin(); at != text.end();) {
    const auto end = std::find_if_not(
        at + 1, text.end(), [&](char c) { return is_alphanumeric(*at) && is_alphanumeric(c); });
    const std::string word(std::exchange(at, end), end);
    const bool is_hash = consists_of(word, "0123456789abcdef") || word.starts_with("bcrt1");
    out += is_hash && word.size() >= kShortestHash ? word.substr(0, kCharactersKept) + "..." : word;
  }
  return out;
}

}  // namespace roulette::chaos::view

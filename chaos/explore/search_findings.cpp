// The half of Search that repeats, shrinks and groups findings. See search.h.
#include <algorithm>
#include <iterator>
#include <ranges>
#include <utility>

#include "chaos/explore/causes.h"
#include "chaos/explore/closing.h"
#include "chaos/explore/kind_table.h"
#include "chaos/explore/search.h"

namespace roulette::chaos::explore {
namespace {

constexpr std::size_t kSingleSuspects = 3, kEarlierSuspects = 2;
constexpr std::size_t kSuspectsOfSurvey = 8;  // all of its cells would take too long with holds
constexpr std::size_t kMostRunsForFinding = 48;

// At least its first fault: a run that sees a violation stops at once.
bool is_injected(const CellOutcome& cell) {
  return cell.injection == InjectionStatus::Proven || !cell.victim_names.empty();
}

// Whether `other` kills too, at the same point, and does more: to a disk, or with a second fault.
bool is_plain_crash_for(const WorkloadCells& workload, const Cell& cell, const Cell& other) {
  const bool does_more = other.changes_disk || other.rules.size() > 1;
  return does_more && is_plain_crash(workload, cell) && cell.result.point == other.result.point &&
         (cell.victim == other.victim || cell.victim.kind == TargetKind::Sender);
}

// The parts and their complements, as in Zeller's delta debugging: halves first, then single cells.
std::deque<CellList> smaller_lists(const CellList& failing) {
  std::deque<CellList> out;
  for (std::size_t size = (failing.size() + 1) / 2; failing.size() > 1; size = (size + 1) / 2) {
    for (std::size_t from = 0; from < failing.size(); from += size) {
      CellList& rest = out.emplace_back();
      for (std::size_t i = 0; i < failing.size(); ++i) {
        if (i < from || i >= from + size) rest.push_back(failing[i]);
      }
    }
    if (size == 1) break;
  }
  return out;
}

CellList injected_cells(const Trial& trial, const RunOutcome& outcome) {
  CellList out;
  for (std::size_t i = 0; i < trial.cells.size(); ++i) {
    if (is_injected(outcome.cells.at(i))) out.push_back(trial.cells[i]);
  }
  return out;
}

// The likeliest cells, alone and as a pair. One that held the harmed operation's own message may
// have lost a race, so it gets further chances between the others.
std::deque<CellList> likely_lists(const Trial& trial, const std::vector<std::size_t>& ranked,
                                  bool held_its_message) {
  std::deque<CellList> out;
  for (std::size_t rank = 0; rank < std::min(ranked.size(), kSingleSuspects); ++rank) {
    if (rank == 2) {
      const auto [first, second] = std::minmax(ranked[0], ranked[1]);
      out.push_back({trial.cells[first], trial.cells[second]});
    }
    out.push_back({trial.cells[ranked[rank]]});
    if (rank > 0 && held_its_message) out.push_back({trial.cells[ranked[0]]});
  }
  if (ranked.size() == 1 && held_its_message) out.push_back({trial.cells[ranked[0]]});
  return out;
}

// The restarts do within one run what the start of the failed run did. The likeliest suspect comes
// first, and the others after the best of that run's own cells. Cells that have failed before would
// only show their own finding again. Returns whether it has added a list.
bool add_earlier_suspects(const WorkloadCells& workload, const Exploration& exploration,
                          const CellList& suspects, std::deque<CellList>& lists) {
  const auto has_failed = [&exploration](std::size_t i) {
    return exploration.cells[i].result.status == record::CellStatus::Failed;
  };
  if (suspects.empty() || std::ranges::any_of(suspects, has_failed)) return false;
  std::vector<std::string> parts;
  for (const Cell& cell : exploration.cells) {
    if (cell.victim.kind == TargetKind::Part && !cell.rules.empty() && !cell.rules[0].trigger)
      record::note_once(parts, cell.victim.name);
  }
  CellList restarts = closing_cells(workload, exploration, parts);
  std::erase_if(restarts, has_failed);
  for (std::size_t rank = 0; rank < std::min(suspects.size(), kEarlierSuspects); ++rank) {
    CellList list{suspects[rank]};
    std::ranges::remove_copy(restarts, std::back_inserter(list), suspects[rank]);
    const auto place = static_cast<std::ptrdiff_t>(std::min(2 * rank, lists.size()));
    lists.insert(lists.begin() + place, std::move(list));
  }
  return true;
}

// A failed run can leave damage that fails the next one, whatever its cells are. That violates no
// invariant of the next run's own operations. Harm to earlier operations alone therefore counts
// only in the second of two runs with the same cells. So does a wrong answer before the first
// fault, if a fault followed. A smaller cause must show the same violation, after its first fault.
bool repeats(const ExplorationFinding& finding, const RunOutcome& outcome, bool is_second_run) {
  if (outcome.only_harms_earlier && !is_second_run) return false;
  if (outcome.failed_early() && (!is_second_run || !finding.repeated_run.empty() ||
                                 std::ranges::none_of(outcome.cells, is_injected)))
    return false;
  return outcome.verdict == judge::VerdictKind::Fail &&
         (outcome.finding.code == finding.code ||
          (finding.repeated_run.empty() &&
           (!outcome.finding.invariant.empty() || outcome.is_about_fault)));
}

}  // namespace

bool Search::is_hold(const Cell& cell) const {
  return role_of(workload_, cell) == KindRole::Hold;
}

ExplorationFinding& Search::finding_of(const Investigation& investigation) const {
  return *std::ranges::find(exploration_.findings, investigation.first_run,
                            &ExplorationFinding::first_run);
}

bool Search::lacks_rate(const ExplorationFinding& finding) const {
  if (finding.repeated_run.empty()) return false;
  const RepetitionRate rate = rate_of(exploration_, finding);
  return rate.runs + rate.inconclusive + rate.failed_early < kRepetitions;
}

Trial Search::next_repetition() const {
  const Investigation& current = investigations_.front();
  const ExplorationFinding& finding = finding_of(current);
  if (current.candidates.empty())
    return {Purpose::Repeat, cells_named(exploration_, finding.cells)};
  return {finding.repeated_run.empty() ? Purpose::Repeat : Purpose::Shrink,
          current.candidates.front()};
}

void Search::take_failure(const Trial& trial, const RunOutcome& outcome) {
  ExplorationFinding& finding = exploration_.findings.emplace_back(outcome.finding);
  finding.first_run = outcome.folder;
  finding.after_s = exploration_.used_s;
  for (const std::size_t cell : injected_cells(trial, outcome)) set_back_.insert(cell);
  Investigation& investigation = investigations_.emplace_back(suspect(trial, outcome));
  if (join_known_cause(investigation)) {
    investigations_.pop_back();
    drop_unused_hold();
  }
}

void Search::resume(const Trial& trial, const RunOutcome& first) {
  investigations_.push_back(suspect(trial, first));
}

// For the newest finding. After the likeliest cells comes the hold alone, since the cells of a run
// share one long hold; then all that were injected. A hold does not explain harm to an operation
// that a fault has hit.
Search::Investigation Search::suspect(const Trial& trial, const RunOutcome& outcome) {
  std::vector<std::size_t> ranked = outcome.suspects;
  if (!outcome.harm_without_fault && ranked.size() > 1)
    std::erase_if(ranked,
                  [&](std::size_t i) { return is_hold(exploration_.cells[trial.cells[i]]); });
  ExplorationFinding& finding = exploration_.findings.back();
  Investigation out{finding.first_run, likely_lists(trial, ranked, outcome.held_its_message)};
  out.tries_earlier_cells =
      add_earlier_suspects(workload_, exploration_, outcome.earlier_suspects, out.candidates);
  finding.cells.clear();
  if (!ranked.empty()) {
    const std::size_t cell = trial.cells[ranked.front()];
    out.suspects = {cell};
    // After resume(), it has been marked for this run already.
    if (const Cell& was = exploration_.cells[cell];
        !is_open(was) && was.result.run_folder != outcome.folder)
      out.decided.emplace(cell, was);
    finding.cells = {exploration_.cells[cell].result.id};
    decide(cell, record::CellStatus::Suspected, outcome.finding.text, outcome,
           outcome.cells[ranked.front()]);
  } else if (out.tries_earlier_cells && !trial.cells.empty()) {
    ++exploration_.cells[trial.cells.front()].attempts;  // as in clear_suspects()
  }
  CellList injected = injected_cells(trial, outcome);
  if (trial.purpose == Purpose::Survey) {
    ranked.resize(std::min(ranked.size(), kSuspectsOfSurvey));
    std::ranges::sort(ranked);
    injected.clear();
    for (const std::size_t i : ranked) injected.push_back(trial.cells[i]);
  }
  if (injected.size() > 1 && outcome.held_ms > 0 && outcome.harm_without_fault) {
    if (const auto hold = hold_of_at_least(outcome.held_ms)) out.candidates.push_back({*hold});
  }
  out.candidates.push_back(injected);
  return out;
}

// Removes its finding, if that only adds a run to an earlier one.
bool Search::join_known_cause(const Investigation& investigation) {
  std::vector<ExplorationFinding>& findings = exploration_.findings;
  const ExplorationFinding& finding = finding_of(investigation);
  const std::optional<std::size_t> index = known_cause_of(workload_, exploration_, finding);
  if (!index) return false;
  findings[*index].also_runs.push_back(finding.first_run);
  for (const std::string& id : finding.cells) record::note_once(findings[*index].also_cells, id);
  findings.erase(findings.begin() + (&finding - findings.data()));
  return true;
}

// Adds the cell if the plan has only a shorter hold. Nothing if it has none at all, or is full.
std::optional<std::size_t> Search::hold_of_at_least(std::uint32_t for_ms) {
  std::vector<Cell>& cells = exploration_.cells;
  const auto planned =
      std::ranges::find_if(cells, [this](const Cell& cell) { return is_hold(cell); });
  if (!workload_.hold || planned == cells.end()) return std::nullopt;
  for_ms = std::min(for_ms, workload_.hold->most_ms);
  for (std::size_t i = 0; i < cells.size(); ++i) {
    if (is_hold(cells[i]) && cells[i].cost_ms >= for_ms) return i;
  }
  if (cells.size() >= kMostCells - 1) return std::nullopt;
  cells.push_back(longer_hold(*workload_.hold, *planned, for_ms));
  return cells.size() - 1;
}

// The one that hold_of_at_least() has added, if no finding needed it.
void Search::drop_unused_hold() {
  std::vector<Cell>& cells = exploration_.cells;
  if (investigates() || cells.empty() || cells.back().danger != 0 || !is_hold(cells.back())) return;
  const auto had_it = [&](const RunEntry& run) { return lists(run.cells, cells.back().result.id); };
  if (std::ranges::none_of(exploration_.runs, had_it)) cells.pop_back();
}

// A pause that is too short for a takeover does harm only if it wins a race at its end.
void Search::try_if_longer_suspect(std::size_t added) {
  if (!investigates()) return;
  Investigation& current = investigations_.front();
  if (current.suspects.size() != 1 || !finding_of(current).repeated_run.empty()) return;
  const Cell &cell = exploration_.cells[added], &was = exploration_.cells[current.suspects.front()];
  if (cell.rules.size() != 1 || was.rules.size() != 1 || cell.result.point != was.result.point ||
      cell.result.fault != was.result.fault || cell.victim != was.victim ||
      duration_ms(cell.rules.front()) <= duration_ms(was.rules.front()))
    return;
  // It gets the suspect's further chances too. The first candidate may be in flight.
  current.candidates.push_front({added});
  std::ranges::replace(current.candidates | std::views::drop(2), current.suspects, CellList{added});
}

void Search::take_repetition(const Trial& trial, const RunOutcome& outcome) {
  Investigation& current = investigations_.front();
  const bool was_repeated = !finding_of(current).repeated_run.empty();
  const bool only_measures = current.candidates.empty();
  const bool is_second_run = !current.tried.empty() && current.tried.back() == trial.cells;
  current.tried.push_back(trial.cells);
  if (outcome.verdict == judge::VerdictKind::Pass) take_pass(trial, outcome);
  if (!only_measures) {
    // Meanwhile, the run of another copy may have put a longer suspect first.
    const auto own = std::ranges::find(current.candidates, trial.cells);
    current.candidates.erase(own == current.candidates.end() ? current.candidates.begin() : own);
  }
  const bool has_repeated = !only_measures && repeats(finding_of(current), outcome, is_second_run);
  if (has_repeated) take_smaller_cause(trial, outcome);
  const bool is_repeated = !finding_of(current).repeated_run.empty();
  std::erase_if(current.candidates, [&](const CellList& one) {
    return is_repeated && std::ranges::count(current.tried, one) > 0;
  });
  // It may have failed for damage that is over now.
  if (!only_measures && !has_repeated && outcome.verdict == judge::VerdictKind::Fail &&
      (!was_repeated || outcome.only_harms_earlier) &&
      std::ranges::count(current.tried, trial.cells) == 1)
    current.candidates.push_front(trial.cells);
  if (current.tried.size() >= kMostRunsForFinding) current.candidates.clear();
  // The first suspect may have been another cell than the one that has now failed. Restarts that
  // were only added must not join a cause.
  const bool has_joined =
      is_repeated && !was_repeated && !current.tries_earlier_cells && join_known_cause(current);
  if (!has_joined && (!current.candidates.empty() || lacks_rate(finding_of(current)))) return;
  investigations_.pop_front();
  drop_unused_hold();
}

// The suspects so far have not been shown to do harm, and are tried again in their turn. Where the
// blame goes to cells that were decided already, that costs an attempt, or the search might not
// end.
void Search::clear_suspects(Investigation& investigation) {
  for (const std::size_t i : investigation.suspects) {
    if (const auto before = investigation.decided.extract(i)) {
      exploration_.cells[i] = before.mapped();
      continue;
    }
    decide(i, record::CellStatus::NotRun, "", {}, {});
    if (investigation.tries_earlier_cells && finding_of(investigation).repeated_run.empty())
      ++exploration_.cells[i].attempts;
  }
}

void Search::take_smaller_cause(const Trial& trial, const RunOutcome& outcome) {
  Investigation& current = investigations_.front();
  clear_suspects(current);
  current.suspects = injected_cells(trial, outcome);
  ExplorationFinding& finding = finding_of(current);
  const ExplorationFinding before = std::exchange(finding, outcome.finding);
  finding.first_run = before.first_run;
  finding.repeated_run = outcome.folder;
  finding.after_s = before.repeated_run.empty() ? exploration_.used_s : before.after_s;
  finding.also_runs = before.also_runs;
  finding.also_cells = before.also_cells;
  for (std::size_t i = 0; i < trial.cells.size(); ++i) {
    if (!is_injected(outcome.cells[i])) continue;
    if (const Cell& cell = exploration_.cells[trial.cells[i]]; !is_open(cell))
      current.decided.emplace(trial.cells[i], cell);
    decide(trial.cells[i], record::CellStatus::Failed, finding.text, outcome, outcome.cells[i]);
    finding.cells.push_back(exploration_.cells[trial.cells[i]].result.id);
  }
  current.candidates = smaller_causes(current.suspects, outcome);
}

// Without some of the cells; or with a weaker fault, or only the retry after it; or with the hold
// alone, if the harm came to an operation that no fault had touched.
std::deque<CellList> Search::smaller_causes(const CellList& failing,
                                            const RunOutcome& outcome) const {
  const std::vector<Cell>& cells = exploration_.cells;
  if (failing.size() != 1) return smaller_lists(failing);
  std::deque<CellList> out;
  const Cell& cell = cells[failing.front()];
  const bool retried =
      cell.result.victim_names.size() > 1 && cell.result.victim_names.back() == experiment::kClient;
  const bool hits_part = std::ranges::count(cell.rules, RuleForm::Signal, &CellRule::form) > 0;
  for (std::size_t i = 0; i < cells.size(); ++i) {
    const bool only_holds = is_hold(cells[i]) && cells[i].danger > 0;
    const bool only_retries = retried && role_of(workload_, cells[i]) == KindRole::LateRetry;
    if (is_open(cells[i]) && (is_plain_crash_for(workload_, cells[i], cell) || only_retries ||
                              (only_holds && hits_part && outcome.harm_without_fault)))
      out.push_back({i});
  }
  return out;
}

}  // namespace roulette::chaos::explore

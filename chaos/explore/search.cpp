// See search.h.
#include "chaos/explore/search.h"

#include <algorithm>
#include <span>
#include <tuple>
#include <utility>

#include "chaos/experiment/prng.h"
#include "chaos/explore/kind_table.h"

namespace roulette::chaos::explore {
namespace {

using judge::VerdictKind;
using record::CellStatus;

constexpr std::size_t kMostCellsInRun = 200;
constexpr std::size_t kCellsInHold = 8;  // about so many
constexpr std::size_t kSingleSuspects = 3;
constexpr std::size_t kMostRunsForFinding = 32;

constexpr char kNoVerdictReason[] =
    "this run has no verdict, so it may have failed: explore again with --fresh";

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

// Before a restart, a sequence waits for the operations of other kinds of cells, which may take the
// rest of a hold. So among cells that share a hold, those that restart the same part stay together.
// A late retry repeats operations from around every earlier fault, and therefore comes last.
void arrange(const WorkloadCells& workload, const std::vector<Cell>& cells, CellList& batch) {
  const auto group = [&](std::size_t i) {
    const Cell& cell = cells[i];
    const KindRole role = role_of(workload, cell);
    const bool restarts = role == KindRole::Crash || role == KindRole::Stop;
    const int rank = cell.changes_disk             ? 0
                     : role == KindRole::Hold      ? 1
                     : restarts                    ? 2
                     : role == KindRole::LateRetry ? 4
                                                   : 3;
    return std::tuple(rank, restarts && cell.victim.kind != TargetKind::Sender,
                      restarts ? cell.result.victims : "");
  };
  for (std::size_t from = 0; from < batch.size(); from += kCellsInHold) {
    const std::size_t count = std::min(kCellsInHold, batch.size() - from);
    std::ranges::stable_sort(std::span(batch).subspan(from, count), {}, group);
  }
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

CellPlan doubt_of(const RunOutcome& outcome) {
  return {{gap_cell(outcome.folder,
                    "this run left a doubt that no other run can remove: " + outcome.summary)},
          {}};
}

}  // namespace

bool is_open(const Cell& cell) {
  const CellStatus status = cell.result.status;
  const bool undecided = status == CellStatus::NotRun || status == CellStatus::Unreachable ||
                         status == CellStatus::Unproven;
  return undecided && cell.attempts < kMostAttempts;
}

bool Search::is_hold(const Cell& cell) const {
  return role_of(workload_, cell) == KindRole::Hold;
}

void Search::add(const CellPlan& plan) {
  std::vector<Cell>& cells = exploration_.cells;
  for (const Cell& cell : plan.cells) {
    const auto same = [&](const Cell& known) { return known.result.id == cell.result.id; };
    if (std::ranges::any_of(cells, same)) continue;
    cells.push_back(cell);
    if (std::ranges::count(exploration_.rows, cell.result.point) == 0)
      exploration_.rows.push_back(cell.result.point);
  }
  std::ranges::copy(plan.not_planned, std::back_inserter(exploration_.not_planned));
}

std::optional<Trial> Search::next(double load_s) const {
  if (investigates()) {
    const bool repeated = !exploration_.findings.back().repeated_run.empty();
    return Trial{repeated ? Purpose::Shrink : Purpose::Repeat, candidates_.front()};
  }
  CellList cells = batch(load_s);
  if (cells.empty()) return std::nullopt;
  return Trial{Purpose::Cells, std::move(cells)};
}

// A disk fault can undo what any earlier fault caused, so it comes first, and only one in a run. A
// cell that may have made a run inconclusive is tried without others.
CellList Search::batch(double load_s) const {
  const std::vector<Cell>& cells = exploration_.cells;
  experiment::Prng prng(exploration_.seed);
  std::vector<std::tuple<std::uint32_t, std::int64_t, std::uint64_t, std::size_t>> open;
  for (std::size_t i = 0; i < cells.size(); ++i) {
    const std::uint64_t tie = prng.next();
    if (is_open(cells[i]))
      open.emplace_back(cells[i].attempts, -std::int64_t{cells[i].danger}, tie, i);
  }
  std::ranges::sort(open);
  CellList out;
  double cost_s = 0;
  const auto take = [&](std::size_t i) {
    out.push_back(i);
    cost_s += cells[i].cost_ms / 1000.0;
  };
  const auto shares_runs = [&](std::size_t i) {
    return cells[i].result.status != CellStatus::Unproven;
  };
  for (const auto& entry : open) {
    const std::size_t i = std::get<3>(entry);
    if (out.empty() && cells[i].changes_disk && shares_runs(i)) take(i);
  }
  for (const auto& entry : open) {
    const std::size_t i = std::get<3>(entry);
    if (cells[i].changes_disk || !shares_runs(i)) continue;
    const bool full = cost_s + cells[i].cost_ms / 1000.0 > load_s ||
                      out.size() >= std::min(most_cells_, kMostCellsInRun);
    if (full && !out.empty()) break;
    take(i);
  }
  if (out.empty() && !open.empty()) take(std::get<3>(open.front()));
  arrange(workload_, cells, out);
  return out;
}

void Search::decide(std::size_t cell, CellStatus status, const std::string& reason,
                    const RunOutcome& outcome, const CellOutcome& seen) {
  Cell& decided = exploration_.cells.at(cell);
  decided.rule = seen.rule;
  record::CellResult& result = decided.result;
  result.status = status;
  result.reason = reason;
  result.run_folder = outcome.folder;
  result.victim_names = seen.victim_names;
  result.fault_id = seen.fault_id;
  result.took_ms = seen.took_ms;
}

void Search::record(const Trial& trial, const RunOutcome& outcome) {
  const bool failed = outcome.verdict == VerdictKind::Fail;
  // Without a plan, the next call starts a new exploration.
  const bool stop_leaves_doubt =
      outcome.stopped_by_rule || (outcome.interrupted && outcome.has_lasting_doubt);
  if (!failed && stop_leaves_doubt && trial.purpose != Purpose::Observe) add(doubt_of(outcome));
  if (!failed && (!outcome.verdict || outcome.interrupted)) return;
  if (trial.purpose == Purpose::Repeat || trial.purpose == Purpose::Shrink)
    return take_repetition(trial, outcome);
  if (failed) return take_failure(trial, outcome);
  outcome.verdict == VerdictKind::Pass ? take_pass(trial, outcome) : take_doubt(trial, outcome);
}

// Without a plan there is no pass, and the next call starts a new exploration.
void Search::rule_out_pass(std::size_t run, const std::string& why) {
  if (!exploration_.cells.empty()) add({{gap_cell("run " + std::to_string(run + 1), why)}, {}});
}

void Search::record_error(bool began_load, bool logged) {
  if (began_load)
    rule_out_pass(exploration_.runs.size() - 1, kNoVerdictReason);
  else if (!logged && !exploration_.cells.empty())
    exploration_.runs.pop_back();
}

void Search::record_other_build(const std::string& why) {
  rule_out_pass(exploration_.runs.size() - 1, why);
}

// A call that is killed leaves no `ending`. Older versions did not tell their errors apart.
void Search::account_for_errors() {
  const std::vector<RunEntry>& runs = exploration_.runs;
  for (std::size_t i = 0; i < runs.size(); ++i) {
    const bool was_killed = i + 1 == runs.size() && exploration_.ending.empty();
    if (runs[i].verdict == "error" &&
        (was_killed || exploration_.version < kAccountedErrorsVersion))
      rule_out_pass(i, kNoVerdictReason);
  }
}

void Search::take_pass(const Trial& trial, const RunOutcome& outcome) {
  most_cells_ = std::max(most_cells_, std::min(most_cells_, kMostCellsInRun) * 2);
  for (std::size_t i = 0; i < trial.cells.size(); ++i) {
    const CellOutcome& seen = outcome.cells.at(i);
    Cell& cell = exploration_.cells.at(trial.cells[i]);
    if (!is_open(cell)) continue;
    if (seen.injection == InjectionStatus::Proven) {
      decide(trial.cells[i], CellStatus::Exercised, "", outcome, seen);
    } else if (seen.injection != InjectionStatus::NotTried || i == 0) {
      decide(trial.cells[i], CellStatus::Unreachable, seen.reason, outcome, seen);
      ++cell.attempts;
    }
  }
}

// Nothing is held. The cells that may have caused the doubt are set aside, and the rest run again.
void Search::take_doubt(const Trial& trial, const RunOutcome& outcome) {
  if (outcome.has_lasting_doubt) add(doubt_of(outcome));
  bool explained = false;
  const auto set_aside = [&](std::size_t i, CellStatus status, const std::string& reason) {
    decide(trial.cells[i], status, reason.empty() ? outcome.summary : reason, outcome,
           outcome.cells[i]);
    ++exploration_.cells[trial.cells[i]].attempts;
  };
  for (std::size_t i = 0; i < trial.cells.size(); ++i) {
    const CellOutcome& seen = outcome.cells.at(i);
    if (seen.injection == InjectionStatus::NotReached)
      set_aside(i, CellStatus::Unreachable, seen.reason);
    if (seen.injection != InjectionStatus::NotProven) continue;
    set_aside(i, CellStatus::Unproven, seen.reason);
    explained = true;
  }
  const bool any_tried = std::ranges::any_of(outcome.cells, [](const CellOutcome& one) {
    return one.injection != InjectionStatus::NotTried;
  });
  if (!any_tried && !trial.cells.empty()) set_aside(0, CellStatus::Unproven, "");
  if (explained || outcome.suspects.empty()) return;
  set_aside(outcome.suspects.front(), CellStatus::Unproven, "");
  if (trial.cells.size() > 1) most_cells_ = std::max<std::size_t>(2, trial.cells.size() / 2);
}

void Search::take_failure(const Trial& trial, const RunOutcome& outcome) {
  ExplorationFinding& finding = exploration_.findings.emplace_back(outcome.finding);
  finding.first_run = outcome.folder;
  finding.after_s = exploration_.used_s;
  suspect(trial, outcome);
}

void Search::resume(const Trial& trial, const RunOutcome& first) {
  suspect(trial, first);
}

// The likeliest cells, alone and as a pair; then the hold alone, since the cells of a run share
// one long hold; then all that were injected. A hold does not explain harm to an operation that a
// fault has hit.
void Search::suspect(const Trial& trial, const RunOutcome& outcome) {
  tried_.clear();
  candidates_.clear();
  suspects_.clear();
  std::vector<std::size_t> ranked = outcome.suspects;
  if (!outcome.harm_without_fault && ranked.size() > 1)
    std::erase_if(ranked,
                  [&](std::size_t i) { return is_hold(exploration_.cells[trial.cells[i]]); });
  ExplorationFinding& finding = exploration_.findings.back();
  finding.cells.clear();
  for (const std::size_t i : ranked) {
    if (candidates_.size() < kSingleSuspects) candidates_.push_back({trial.cells[i]});
    if (!suspects_.empty()) continue;
    suspects_.push_back(trial.cells[i]);
    finding.cells.push_back(exploration_.cells[trial.cells[i]].result.id);
    decide(trial.cells[i], CellStatus::Suspected, outcome.finding.text, outcome, outcome.cells[i]);
  }
  if (ranked.size() > 2) {
    const auto [first, second] = std::minmax(ranked[0], ranked[1]);
    candidates_.insert(candidates_.begin() + 2, CellList{trial.cells[first], trial.cells[second]});
  }
  CellList injected;
  for (std::size_t i = 0; i < trial.cells.size(); ++i) {
    if (is_injected(outcome.cells.at(i))) injected.push_back(trial.cells[i]);
  }
  if (injected.size() > 1 && outcome.held_ms > 0 && outcome.harm_without_fault) {
    if (const auto hold = hold_of_at_least(outcome.held_ms)) candidates_.push_back({*hold});
  }
  candidates_.push_back(injected);
}

// Adds the cell if the plan has only a shorter hold. Nothing if it has none at all.
std::optional<std::size_t> Search::hold_of_at_least(std::uint32_t for_ms) {
  std::vector<Cell>& cells = exploration_.cells;
  const auto planned =
      std::ranges::find_if(cells, [this](const Cell& cell) { return is_hold(cell); });
  if (!workload_.hold || planned == cells.end()) return std::nullopt;
  for_ms = std::min(for_ms, workload_.hold->most_ms);
  for (std::size_t i = 0; i < cells.size(); ++i) {
    if (is_hold(cells[i]) && cells[i].cost_ms >= for_ms) return i;
  }
  cells.push_back(longer_hold(*workload_.hold, *planned, for_ms));
  return cells.size() - 1;
}

void Search::take_repetition(const Trial& trial, const RunOutcome& outcome) {
  tried_.push_back(trial.cells);
  if (outcome.verdict == VerdictKind::Pass) take_pass(trial, outcome);
  CellList failing;
  for (std::size_t i = 0; i < trial.cells.size(); ++i) {
    if (is_injected(outcome.cells.at(i))) failing.push_back(trial.cells[i]);
  }
  if (outcome.verdict == VerdictKind::Fail) {
    // Earlier suspects have not been shown to do harm, and are tried again in their turn.
    for (const std::size_t cell : suspects_) decide(cell, CellStatus::NotRun, "", {}, {});
    suspects_ = failing;
    ExplorationFinding& finding = exploration_.findings.back();
    const ExplorationFinding before = std::exchange(finding, outcome.finding);
    finding.first_run = before.first_run;
    finding.repeated_run = outcome.folder;
    finding.after_s = before.repeated_run.empty() ? exploration_.used_s : before.after_s;
    for (std::size_t i = 0; i < trial.cells.size(); ++i) {
      if (!is_injected(outcome.cells[i])) continue;
      decide(trial.cells[i], CellStatus::Failed, finding.text, outcome, outcome.cells[i]);
      finding.cells.push_back(exploration_.cells[trial.cells[i]].result.id);
    }
    shrink(failing, outcome);
  } else {
    candidates_.pop_front();
  }
  // A race is given a second chance, as the only injected cell or as the whole list.
  const bool repeated = !exploration_.findings.back().repeated_run.empty();
  std::erase_if(candidates_, [&](const CellList& one) {
    return std::ranges::count(tried_, one) > (repeated ? 0 : 1);
  });
  if (tried_.size() >= kMostRunsForFinding) candidates_.clear();
  std::vector<Cell>& cells = exploration_.cells;
  if (cells.empty()) return;  // the observing run has failed
  const CellList newest{cells.size() - 1};
  if (!investigates() && cells.back().danger == 0 && std::ranges::count(tried_, newest) == 0 &&
      cells.back().result.status == CellStatus::NotRun && cells.back().attempts == 0)
    cells.pop_back();  // it was added for this finding, and not needed
}

// Without some of the cells; or with a weaker fault, or only the retry after it; or with the hold
// alone, if the harm came to an operation that no fault had touched.
void Search::shrink(const CellList& failing, const RunOutcome& outcome) {
  const std::vector<Cell>& cells = exploration_.cells;
  candidates_ = smaller_lists(failing);
  if (failing.size() != 1) return;
  const Cell& cell = cells[failing.front()];
  const bool retried =
      cell.result.victim_names.size() > 1 && cell.result.victim_names.back() == experiment::kClient;
  const bool hits_part = std::ranges::count(cell.rules, RuleForm::Signal, &CellRule::form) > 0;
  for (std::size_t i = 0; i < cells.size(); ++i) {
    const bool only_holds = is_hold(cells[i]) && cells[i].danger > 0;
    const bool only_retries = retried && role_of(workload_, cells[i]) == KindRole::LateRetry;
    if (is_open(cells[i]) && (is_plain_crash_for(workload_, cells[i], cell) || only_retries ||
                              (only_holds && hits_part && outcome.harm_without_fault)))
      candidates_.push_back({i});
  }
}

}  // namespace roulette::chaos::explore

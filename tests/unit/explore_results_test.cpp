// What a run that did not fail means for its cells, and for the verdict of the exploration.
#include <algorithm>
#include <string>

#include <catch2/catch.hpp>

#include "chaos/explore/record/cell_labels.h"
#include "tests/unit/made_up_runs.h"

namespace roulette::chaos::explore::test {
namespace {

RunOutcome with_doubt(RunOutcome outcome) {
  outcome.verdict = VerdictKind::Inconclusive;
  outcome.is_sound = false;
  return outcome;
}

Cell second_fault_of(MadeUpRuns& runs) {
  return runs.service
      .second_faults(runs.cell(kKillAtPayment), {step_of("node.find", StepKind::Answer)})
      .cells.at(0);
}

}  // namespace

TEST_CASE("an exploration passes when every cell has held, and not before") {
  MadeUpRuns runs(GENERATE(as<const char*>(), kPayouts, kSigners));
  const std::size_t slow = runs.start_closed({kKillAtPayment});
  runs.explore();
  CHECK(runs.with(CellStatus::NotRun) == Sentences{kKillAtPayment});
  CHECK(verdict_of(runs.state) == VerdictKind::Inconclusive);
  runs.end(slow, runs.outcome(slow));
  CHECK(verdict_of(runs.state) == VerdictKind::Pass);
}

TEST_CASE("a doubt about one fault keeps the other cells, and its cell is tried again alone") {
  MadeUpRuns runs;
  const std::size_t run = runs.start_closed({kLostClaim, kKillAtPayment});
  RunOutcome outcome = runs.outcome(run);
  outcome.verdict = VerdictKind::Inconclusive;
  outcome.cells[0].injection = InjectionStatus::NotProven;
  runs.end(run, outcome);
  CHECK(runs.cell(kKillAtPayment).has_held());
  CHECK(runs.with(CellStatus::Unproven) == Sentences{kLostClaim});
  CHECK(runs.schedule().next_cells(600).size() == 1 + closing_cells(runs.state).size());
  runs.explore();
  CHECK(verdict_of(runs.state) == VerdictKind::Pass);
}

TEST_CASE("no cell holds in a run that has not proven its closing cells") {
  MadeUpRuns runs;
  runs.unreachable = ids_of(runs.state, closing_cells(runs.state));
  runs.explore();
  CHECK(runs.with(CellStatus::Exercised) == kNoSentences);
  CHECK(verdict_of(runs.state) == VerdictKind::Inconclusive);
}

TEST_CASE("a cell that is never reached, or makes its runs inconclusive, prevents a pass") {
  MadeUpRuns runs;
  const bool is_reached = GENERATE(false, true);
  if (is_reached)
    runs.verdict = when_all({kLostClaim}, VerdictKind::Inconclusive);
  else
    runs.unreachable = {kLostClaim};
  runs.explore();
  CHECK(runs.with(is_reached ? CellStatus::Unproven : CellStatus::Unreachable) ==
        Sentences{kLostClaim});
  CHECK(runs.with(CellStatus::Exercised).size() == runs.state.cells.size() - 1);
  CHECK(verdict_of(runs.state) == VerdictKind::Inconclusive);
}

TEST_CASE("runs that pass make up for one that was stopped, unless it left a lasting doubt") {
  MadeUpRuns runs;
  const std::size_t run = runs.start_closed({kLostClaim});
  RunOutcome outcome = with_doubt(runs.outcome(run));
  outcome.interrupted = true;
  outcome.has_lasting_doubt = GENERATE(false, true);
  runs.end(run, outcome);
  CHECK(runs.with(CellStatus::Exercised) == kNoSentences);
  CHECK(runs.cell(kLostClaim).attempts == 0);
  runs.explore();
  CHECK((verdict_of(runs.state) == VerdictKind::Pass) == !outcome.has_lasting_doubt);
}

TEST_CASE("a later call tries the cells of a run that was killed, and cannot pass") {
  MadeUpRuns runs;
  rule_out_pass(runs.start_closed({kLostClaim}), "it has no verdict", runs.state);
  runs.explore();
  CHECK(runs.cell(kLostClaim).has_held());
  CHECK(verdict_of(runs.state) == VerdictKind::Inconclusive);
}

TEST_CASE("a second fault that no recovery reaches moves to the search") {
  MadeUpRuns runs;
  const Cell second = second_fault_of(runs);
  add_cells({{second}, {}}, runs.state);
  for (std::uint32_t i = 0; i < kMostAttempts; ++i) {
    CHECK(runs.cell(second.result.id).tier != Tier::Search);
    const std::size_t run = runs.start_closed({second.result.id});
    RunOutcome outcome = runs.outcome(run);
    outcome.cells[0].injection = InjectionStatus::NotReached;
    runs.end(run, outcome);
  }
  runs.explore();
  CHECK(runs.with(CellStatus::Unreachable) == Sentences{second.result.id});
  CHECK(verdict_of(runs.state) == VerdictKind::Pass);
}

TEST_CASE("a rollback with nothing to roll back is listed as not tested, if its run is sound") {
  MadeUpRuns runs;
  const std::size_t run = runs.start_closed({kLostClaim});
  RunOutcome outcome = with_doubt(runs.outcome(run));
  outcome.is_sound = GENERATE(false, true);
  outcome.cells[0].injection = InjectionStatus::NotProven;
  outcome.cells[0].had_nothing_to_roll_back = true;
  const std::size_t omissions = runs.state.not_planned.size();
  runs.end(run, outcome);
  CHECK(runs.cell(kLostClaim).is_open() == !outcome.is_sound);
  CHECK(runs.state.not_planned.size() == omissions + (outcome.is_sound ? 1 : 0));
  runs.explore();
  CHECK(runs.cell(kLostClaim).has_held() == !outcome.is_sound);
  CHECK(verdict_of(runs.state) == VerdictKind::Pass);
}

TEST_CASE("a fault of the search that follows a rollback is not a waived rollback") {
  MadeUpRuns runs;
  Cell cell = second_fault_of(runs);
  cell.tier = Tier::Search;
  cell.rules.front().recover = CellRecovery{targets::RecoverHow::RolledBack};
  CHECK_FALSE(is_waived_rollback(cell));
  cell.rules.resize(1);
  CHECK(is_waived_rollback(cell));
}

TEST_CASE("a second fault that once left a doubt stays in the plan, although later runs miss it") {
  MadeUpRuns runs;
  const Cell second = second_fault_of(runs);
  add_cells({{second}, {}}, runs.state);
  for (std::uint32_t i = 0; i < kMostAttempts; ++i) {
    const std::size_t run = runs.start_closed({second.result.id});
    RunOutcome outcome = runs.outcome(run);
    outcome.cells[0].injection = i == 0 ? InjectionStatus::NotProven : InjectionStatus::NotReached;
    runs.end(run, outcome);
  }
  runs.explore();
  CHECK(runs.with(CellStatus::Unproven) == Sentences{second.result.id});
  CHECK(verdict_of(runs.state) == VerdictKind::Inconclusive);
}

TEST_CASE("a cell that the search met first is required once the plan has it") {
  MadeUpRuns runs;
  const Cell second = second_fault_of(runs);
  Cell searched = second;
  searched.tier = Tier::Search;
  add_cells({{searched, second, searched}, {}}, runs.state);
  CHECK(runs.cell(second.result.id).tier == second.tier);
}

TEST_CASE("a cell of the search is required only if a stall may hide what it has done") {
  MadeUpRuns runs;
  runs.cell(kLostClaim).tier = Tier::Search;
  const std::size_t run = runs.start_closed({kLostClaim});
  RunOutcome outcome = with_doubt(runs.outcome(run));
  outcome.has_stalled = true;
  outcome.interrupted = GENERATE(false, true);
  const bool has_fired = GENERATE(false, true);
  if (!has_fired) outcome.cells[0].injection = InjectionStatus::NotReached;
  runs.end(run, outcome);
  CHECK((runs.cell(kLostClaim).tier != Tier::Search) == has_fired);
}

TEST_CASE("a fault in a procedure that is never reached prevents a pass") {
  std::string text = kPayouts;
  text.insert(text.find("      taps:"),
              "      procedures: {rotate: {command: [rotate], repeatable: true}}\n");
  MadeUpRuns runs(text.c_str());
  CellRule loss{.kind = "lose-request", .target = {TargetKind::Tap, "db"}};
  loss.trigger = CellTrigger{.point = "db.rotate.request.before"};
  loss.during_recovery = true;
  const CellRule procedure{.kind = "procedure", .target = {TargetKind::Procedure, "rotate"}};
  const Cell missed = labelled_cell("", {}, {procedure, loss});
  add_cells({{missed}, {}}, runs.state);
  for (std::uint32_t i = 0; i < kMostAttempts; ++i) {
    const std::size_t run = runs.start_closed({missed.result.id});
    RunOutcome outcome = runs.outcome(run);
    outcome.cells[0].injection = InjectionStatus::NotReached;
    runs.end(run, outcome);
  }
  runs.explore();
  CHECK(runs.with(CellStatus::Unreachable) == Sentences{missed.result.id});
  CHECK(verdict_of(runs.state) == VerdictKind::Inconclusive);
}

TEST_CASE("the cells of runs that met a stall are tried again, also if all first runs met it") {
  MadeUpRuns runs;
  for (std::uint32_t i = 0; i < runs.copies; ++i) runs.start(runs.schedule().next_cells(600));
  for (std::size_t run = 0; run < runs.copies; ++run) {
    RunOutcome outcome = with_doubt(runs.outcome(run));
    outcome.has_stalled = true;
    runs.end(run, outcome);
  }
  CHECK(runs.with(CellStatus::Exercised) == kNoSentences);
  runs.explore();
  CHECK(verdict_of(runs.state) == VerdictKind::Pass);
}

TEST_CASE("a sound run holds the closing cells, although runs beside it used up their attempts") {
  MadeUpRuns runs;
  for (std::uint32_t i = 0; i <= kMostAttempts; ++i) runs.start(runs.schedule().next_cells(600));
  for (std::size_t run = 0; run < kMostAttempts; ++run)
    runs.end(run, with_doubt(runs.outcome(run)));
  CHECK(runs.schedule().next_cells(600).empty());
  runs.end(kMostAttempts, runs.outcome(kMostAttempts));
  runs.explore();
  CHECK(verdict_of(runs.state) == VerdictKind::Pass);
}

}  // namespace roulette::chaos::explore::test

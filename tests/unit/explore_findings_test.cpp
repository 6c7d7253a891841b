// How an exploration repeats a failure, finds the fewest cells that show it, and groups failures.
#include <algorithm>
#include <string>

#include <catch2/catch.hpp>

#include "tests/unit/made_up_runs.h"

namespace roulette::chaos::explore::test {
namespace {

constexpr char kLostInsert[] = "db.insert.answer.before/lose";
constexpr char kLostUpdate[] = "db.update.answer.before/lose";

// `blamed`: the position of the cell that its records point to.
void fail_run(MadeUpRuns& runs, const Sentences& cells, std::optional<std::size_t> blamed,
              const std::string& mechanism = "") {
  const std::size_t run = runs.start_closed(cells);
  RunOutcome outcome = runs.outcome(run);
  outcome.verdict = VerdictKind::Fail;
  outcome.culprit = blamed;
  outcome.finding.mechanism = mechanism;
  runs.end(run, outcome);
}

}  // namespace

TEST_CASE("the likeliest cell of a failure is repeated three times, alone") {
  MadeUpRuns runs;
  runs.copies = GENERATE(1U, 4U);
  runs.verdict = when_all({kKillAtPayment}, VerdictKind::Fail);
  fail_run(runs, {kLostClaim, kKillAtPayment}, 1);
  CHECK(runs.with(CellStatus::Suspected) == Sentences{kKillAtPayment});
  runs.explore(false);
  const ExplorationFinding& finding = runs.state.findings.at(0);
  CHECK(runs.with(CellStatus::Failed) == Sentences{kKillAtPayment});
  CHECK(rate_of(runs.state, finding).runs == 3);
  CHECK(rate_of(runs.state, finding).failed == 3);
  CHECK(runs.cell(kLostClaim).is_open());
  CHECK_THAT(reproduction_text(runs.service.file, runs.state, finding).value(),
             Catch::Contains("node.pay.answer.before") && !Catch::Contains("db.claim"));
}

TEST_CASE("a failure that its likeliest cell does not repeat is replayed and halved") {
  MadeUpRuns runs;
  runs.copies = GENERATE(1U, 4U);
  const std::string restart = ids_of(runs.state, closing_cells(runs.state)).at(0);
  const Sentences causes = GENERATE_COPY(
      Sentences{kLostInsert}, Sentences{kLostInsert, kLostUpdate}, Sentences{kLostClaim, restart});
  runs.verdict = when_all(causes, VerdictKind::Fail);
  fail_run(runs, {kLostInsert, kLostClaim, kKillAtPayment, kLostUpdate}, 2);
  runs.explore(false);
  REQUIRE(runs.state.findings.size() == 1);
  CHECK(runs.state.findings[0].cells == causes);
  CHECK(rate_of(runs.state, runs.state.findings[0]).failed == 3);
  CHECK_THAT(runs.with(CellStatus::Failed), Catch::UnorderedEquals(causes));
  CHECK(runs.cell(kKillAtPayment).is_open());
}

TEST_CASE("the cell after the likeliest one is tried before the whole run is replayed") {
  MadeUpRuns runs;
  runs.verdict = when_all({kLostClaim}, VerdictKind::Fail);
  fail_run(runs, {kLostInsert, kLostClaim, kLostUpdate}, 0);
  runs.explore(false);
  CHECK(runs.state.findings.at(0).cells == Sentences{kLostClaim});
  for (const RunEntry& run : runs.state.runs)
    CHECK((!is_repetition(run.purpose) || run.cells.size() == 1));
}

TEST_CASE("a finding has only cells whose faults have fired") {
  MadeUpRuns runs;
  runs.verdict = when_all({kLostInsert, kLostUpdate}, VerdictKind::Fail);
  runs.unreachable = {kKillAtPayment};
  fail_run(runs, {kLostInsert, kKillAtPayment, kLostClaim, kLostUpdate}, 3);
  CHECK_FALSE(lists(runs.state.findings.at(0).history, kKillAtPayment));
  runs.unreachable = {kLostClaim};
  runs.explore(false);
  CHECK(runs.state.findings.at(0).cells == Sentences{kLostInsert, kLostUpdate});
  CHECK_FALSE(runs.cell(kLostClaim).has_failed());
}

TEST_CASE("a failure that does not repeat still fails the exploration, which goes on") {
  MadeUpRuns runs;
  fail_run(runs, {kLostClaim, kKillAtPayment}, 0);
  runs.explore();
  CHECK_FALSE(has_reproduction(runs.state));
  CHECK(runs.with(CellStatus::Suspected) == Sentences{kLostClaim});
  CHECK(runs.with(CellStatus::Exercised).size() == runs.state.cells.size() - 1);
  CHECK(verdict_of(runs.state) == VerdictKind::Fail);
}

TEST_CASE("a run that failed before its first fault blames no cell, and repeats no finding") {
  MadeUpRuns runs;
  SECTION("a run of cells") {
    fail_run(runs, {kLostClaim}, std::nullopt);
    CHECK(fails_without_faults(runs.state));
    CHECK(std::ranges::none_of(runs.state.cells, &Cell::has_failed));
    CHECK_FALSE(next_repetition(runs.state, true).has_value());
  }
  SECTION("a repetition") {
    fail_run(runs, {kLostClaim}, 0);
    runs.unreachable = {kLostClaim};
    runs.verdict = when_all({}, VerdictKind::Fail);
    const std::size_t run =
        runs.start(next_repetition(runs.state, true).value().cells, Purpose::Repeat);
    runs.end(run, runs.outcome(run));
    CHECK_FALSE(has_reproduction(runs.state));
    CHECK(rate_of(runs.state, runs.state.findings.at(0)).failed_early == 1);
  }
}

TEST_CASE("failures with the same mechanism, or else the same kind of fault, are one finding") {
  MadeUpRuns runs;
  const std::string mechanism = GENERATE("", "paid again after a restart");
  for (const char* id : {kLostClaim, kLostUpdate, kKillAtPayment})
    fail_run(runs, {id}, 0, mechanism);
  const Sentences also =
      mechanism.empty() ? Sentences{kLostUpdate} : Sentences{kLostUpdate, kKillAtPayment};
  CHECK(runs.state.findings.size() == (mechanism.empty() ? 2U : 1U));
  CHECK(runs.state.findings.at(0).also_cells == also);
}

TEST_CASE("a repeated finding makes the others wait, unless the exploration keeps going") {
  MadeUpRuns runs;
  runs.verdict = when_all({kLostClaim}, VerdictKind::Fail);
  for (const char* id : {kLostClaim, kKillAtPayment}) fail_run(runs, {id}, 0);
  while (const std::optional<Repetition> next = next_repetition(runs.state, false)) {
    REQUIRE(next->finding == 0);
    const std::size_t run = runs.start(next->cells, Purpose::Repeat);
    runs.end(run, runs.outcome(run));
  }
  CHECK(next_repetition(runs.state, true).value().finding == 1);
}

TEST_CASE("an exploration that keeps going ends, whatever its runs end in") {
  MadeUpRuns runs(GENERATE(as<const char*>(), kPayouts, kSigners));
  const VerdictKind verdict = GENERATE(VerdictKind::Fail, VerdictKind::Inconclusive);
  runs.verdict = when_all(GENERATE(Sentences{}, Sentences{kLostClaim}), verdict);
  runs.explore();
  CHECK(verdict_of(runs.state) == verdict);
}

}  // namespace roulette::chaos::explore::test

// Which cells each run of an exploration gets, and the file that it gets them in.
#include <algorithm>
#include <set>
#include <string>

#include <catch2/catch.hpp>

#include "chaos/experiment/document_text.h"
#include "chaos/experiment/sequence_text.h"
#include "chaos/experiment/yaml_tree.h"
#include "tests/unit/made_up_runs.h"

namespace roulette::chaos::explore::test {

TEST_CASE("runs that overlap share only the closing cells, and have at most one disk cell, first") {
  MadeUpRuns runs(GENERATE(as<const char*>(), kPayouts, kSigners));
  const CellList closing = closing_cells(runs.state);
  REQUIRE_FALSE(closing.empty());
  std::set<std::size_t> given(closing.begin(), closing.end());
  for (CellList cells; !(cells = runs.schedule().next_cells(600)).empty();) {
    runs.start(cells);
    CHECK(experiment::closing_rules(trial_experiment(runs.service.file, runs.state, 600).value()) ==
          closing.size());
    REQUIRE(cells.size() > closing.size());
    CHECK(std::equal(closing.rbegin(), closing.rend(), cells.rbegin()));
    cells.resize(cells.size() - closing.size());
    for (const std::size_t i : cells) {
      CHECK(given.insert(i).second);
      CHECK((i == cells.front() || !runs.state.cells[i].changes_disk));
    }
  }
  CHECK(given.size() == runs.state.cells.size());
}

TEST_CASE("the cells that extend the plan run first and alone, and then long and quick ones") {
  MadeUpRuns runs;
  const auto start_next = [&runs] {
    const CellList cells = runs.schedule().next_cells(600);
    runs.start(cells);
    return cells;
  };
  const CellList first = start_next();
  CHECK(first.size() == 1 + closing_cells(runs.state).size());
  CHECK(runs.state.cells[first.front()].result.id == kKillAtPayment);
  CHECK(runs.state.cells[start_next().front()].extends_plan);  // the kill before the payment
  const auto is_absence = [&](std::size_t i) { return runs.state.cells[i].tier == Tier::Absences; };
  CHECK(std::ranges::none_of(start_next(), is_absence));
  CHECK(std::ranges::any_of(start_next(), is_absence));
}

TEST_CASE("the search comes after the plan, and is no part of the time that is left") {
  MadeUpRuns runs;
  runs.cell(kLostClaim).tier = Tier::Search;
  runs.cell(kLostClaim).danger = 2 * kAtEffect;
  for (CellList cells;
       !lists(ids_of(runs.state, cells = runs.schedule().next_cells(0)), kLostClaim);) {
    CHECK(runs.schedule().left_s(0) > 0);
    const std::size_t run = runs.start(cells);
    runs.end(run, runs.outcome(run));
  }
  CHECK(runs.with(CellStatus::NotRun) == Sentences{kLostClaim});
  CHECK(runs.schedule().left_s(0) == 0);
  CHECK(verdict_of(runs.state) == VerdictKind::Pass);
}

TEST_CASE("the estimates of cells follow the times that runs have measured") {
  MadeUpRuns runs;
  const double planned_s = runs.schedule().cell_s(runs.cell(kLostClaim));
  RunEntry& slow = runs.state.runs.emplace_back();
  slow.took_s = 100;
  slow.cells_s = 90;
  Cell& held = runs.cell(kKillAtPayment);
  held.result.status = CellStatus::Exercised;
  held.result.took_ms = held.cost_ms + 33'000;
  CHECK(runs.schedule().cell_s(runs.cell(kLostClaim)) > planned_s + 2.5);
  CHECK(runs.schedule().overhead_s() == Approx(10));
}

TEST_CASE("with a long hold, a run restarts only one part while other cells can fill it") {
  std::string text = kPayouts;
  text.insert(text.find("cookie: c"), "hold_blocks_s: 50, ");
  MadeUpRuns runs(text.c_str());
  for (Cell& cell : runs.state.cells) cell.extends_plan = false;
  std::set<std::string> restarted;
  for (const std::size_t i : runs.schedule().next_cells(600)) {
    const Cell& cell = runs.state.cells[i];
    const CellRule& rule = cell.rules.front();
    if (cell.tier != Tier::Closing && rule.recover && rule.kind != "SIGSTOP")
      restarted.insert(rule.target.kind == TargetKind::Sender ? "api"
                       : rule.target.name.empty()             ? "store"
                                                              : rule.target.name);
  }
  CHECK(restarted.size() == 1);
}

TEST_CASE("a fault waits for its point as long as a slow service needs, and then for a lease") {
  MadeUpRuns runs;
  runs.state.observation.operation_ms = 60'000;
  runs.start_closed({kLostClaim});
  const auto wait_ms = [&runs] {
    return trial_experiment(runs.service.file, runs.state, 600).value().sequence.value().wait_ms;
  };
  CHECK(wait_ms() == 124'000);
  runs.cell(kLostClaim).attempts = 1;
  CHECK(wait_ms() == 2 * 124'000 + 20'000);
}

TEST_CASE("a document that is written as YAML is read back as the same tree") {
  const std::string wide(120, 'x');
  const json tree = {
      {"words", {"true", "Null", "010", "1e3", ".inf", "-", "", "a: b", "# c", "${x}", "é\n\t\""}},
      {"prose", {"# " + wide + " - a: b", wide + "  x", " " + wide, wide + " ${x}"}},
      {"nested", {{{"a", wide}, {"b", {wide, {wide, 1}}}}, json::object(), json::array(), 1.5}},
      {"a key: with #", {{"null", nullptr}, {"yes", false}}}};
  const std::string text = experiment::yaml_document(tree);
  json read;
  REQUIRE(experiment::parse_yaml(text, "tree.yaml", read));
  CHECK(read == tree);
  CHECK(text.find("${") == std::string::npos);
}

}  // namespace roulette::chaos::explore::test

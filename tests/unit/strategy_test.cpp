// The loop that carries out a series, with a strategy and runs that are made up, and how the
// verdict of a run reaches its cells.
#include "chaos/engine/strategy/strategy.h"

#include <algorithm>
#include <iostream>
#include <sstream>
#include <utility>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/cluster/matrix/strategy/cell_grid.h"
#include "tests/unit/runtime_fixture.h"

using namespace roulette;
using namespace roulette::chaos::base;
using namespace roulette::chaos::engine;
using chaos::judge::VerdictKind;

namespace {

RunResult judged(VerdictKind kind) {
  RunEnd end;
  end.verdict.verdict = kind;
  return {end};
}

RunResult passed() {
  return judged(VerdictKind::Pass);
}

RunResult broken() {
  return {Error{ErrorKind::Io, "the disk is full"}};
}

RunResult stopped(RunResult run) {
  run.stopped = true;
  return run;
}

// Plans one run for each of `results` and concludes `conclusion`, whatever they are.
struct FakeStrategy final : Strategy {
  explicit FakeStrategy(std::vector<RunResult> all) : results(std::move(all)) {}

  Result<std::optional<PlannedRun>> next() override {
    if (!planning) return planning.error();
    if (started == results.size()) return std::optional<PlannedRun>();
    return std::optional(PlannedRun{{}, "", started == retry_at});
  }
  Status record(const RunResult&) override { return ++recorded == 1 ? first_record : Status{}; }
  Result<int> conclude() override {
    concluded = true;
    return conclusion;
  }

  int carry_out() {
    std::streambuf* const terminal = std::cerr.rdbuf(printed.rdbuf());
    const int code =
        run_series(*this, {}, [this](const chaos::experiment::Experiment&, const RunOptions&) {
          return results.at(started++);
        });
    std::cerr.rdbuf(terminal);
    return code;
  }

  std::vector<RunResult> results;
  Status planning, first_record;
  Result<int> conclusion = kExitPass;
  std::optional<std::size_t> retry_at;
  std::size_t started = 0, recorded = 0;
  bool concluded = false;
  std::ostringstream printed;
};

// Has room for two runs, of which the newer one ends first.
struct TwoRuns final : Runner {
  explicit TwoRuns(FakeStrategy& strategy) : series(strategy) {}

  bool has_room() const override { return running.size() < 2; }
  bool was_signalled() const override { return series.started == signal_after; }
  void start(const PlannedRun& /*planned*/, const RunOptions& /*options*/) override {
    running.push_back(series.results.at(series.started++));
    most = std::max(most, running.size());
    if (series.started == planning_fails_after) series.planning = broken().end.error();
  }
  std::optional<RunResult> wait() override {
    if (has_room() && std::exchange(announced, series.started) != series.started)
      return std::nullopt;
    RunResult out = running.back();
    running.pop_back();
    return out;
  }

  FakeStrategy& series;
  std::vector<RunResult> running;
  std::size_t most = 0, announced = 0, signal_after = 99, planning_fails_after = 99;
};

}  // namespace

TEST_CASE("a series with several runs at once records each that it started, however it ends") {
  FakeStrategy series({passed(), passed(), passed(), passed()});
  TwoRuns runner(series);
  const auto runs_until = [&](int code) {
    CHECK(run_series(series, {}, runner) == code);
    CHECK(runner.most == 2);
    CHECK(series.recorded == series.started);
    return series.started;
  };
  SECTION("it is complete") {
    CHECK(runs_until(kExitPass) == 4);
  }
  SECTION("one run is stopped") {
    series.results.at(1).stopped = true;
    CHECK(runs_until(kExitInconclusive) == 2);
  }
  SECTION("a signal comes between two runs") {
    runner.signal_after = 2;
    CHECK(runs_until(kExitInconclusive) == 2);
  }
  SECTION("the next run cannot be planned") {
    runner.planning_fails_after = 2;
    CHECK(runs_until(exit_code(ErrorKind::Io)) == 2);
  }
}

TEST_CASE("a complete series has the result that its strategy concludes") {
  const int code = GENERATE(kExitPass, kExitFail, kExitInconclusive);
  FakeStrategy series({passed(), passed(), passed()});
  series.conclusion = code;
  CHECK(series.carry_out() == code);
  CHECK(series.recorded == 3);
}

TEST_CASE("a stopped series starts no further run, is reported, and is never a pass") {
  FakeStrategy series({passed(), stopped(GENERATE(passed(), broken())), passed()});
  CHECK(series.carry_out() == kExitInconclusive);
  CHECK(series.started == 2);
  CHECK(series.recorded == 2);
  CHECK(series.concluded);
}

TEST_CASE("a series that is stopped in its last run is not a pass") {
  CHECK(FakeStrategy({passed(), stopped(passed())}).carry_out() == kExitInconclusive);
}

TEST_CASE("a failure found before a series was stopped remains a failure") {
  FakeStrategy series({judged(VerdictKind::Fail), stopped(passed())});
  series.conclusion = kExitFail;
  CHECK(series.carry_out() == kExitFail);
}

TEST_CASE("an error in one run is printed and prevents a pass, and the other runs go on") {
  FakeStrategy series({broken(), passed(), passed()});
  CHECK(series.carry_out() == kExitInconclusive);
  CHECK(series.started == 3);
  CHECK_THAT(series.printed.str(), Catch::Contains("error: the disk is full"));
}

TEST_CASE("a run whose result cannot be recorded prevents a pass") {
  FakeStrategy series({passed(), passed()});
  series.first_record = Error{ErrorKind::Corrupt, "a record is damaged"};
  CHECK(series.carry_out() == kExitInconclusive);
  CHECK_THAT(series.printed.str(), Catch::Contains("error: a record is damaged"));
}

TEST_CASE("a retry replaces the error of the run before it and no other") {
  FakeStrategy once({broken(), passed()});
  once.retry_at = 1;
  CHECK(once.carry_out() == kExitPass);
  CHECK_THAT(once.printed.str(), Catch::Contains("the disk is full"));
  FakeStrategy twice({broken(), broken(), passed()});
  twice.retry_at = 2;
  CHECK(twice.carry_out() == kExitInconclusive);
}

TEST_CASE("a series without runs is not a pass") {
  CHECK(FakeStrategy(std::vector<RunResult>{}).carry_out() == kExitInconclusive);
}

TEST_CASE("an error of the strategy itself gives that error's exit code") {
  FakeStrategy unplanned({passed()});
  unplanned.planning = Error{ErrorKind::Usage, "no such step"};
  CHECK(unplanned.carry_out() == kExitUsage);
  CHECK_FALSE(unplanned.concluded);
  FakeStrategy unwritten({passed()});
  unwritten.conclusion = Error{ErrorKind::Io, "the report cannot be written"};
  CHECK(unwritten.carry_out() == kExitInternal);
}

TEST_CASE("a cell stays exercised only if its run passed, and a violation always shows") {
  using S = chaos::record::CellStatus;
  const auto after = [](const RunResult& run, const std::vector<S>& tried) {
    const runtime::test::TemporaryFolder folder;
    chaos::cluster::MatrixReport planned;
    planned.cells.resize(tried.size() + 1);
    chaos::cluster::CellGrid grid(planned, folder.path(), false);
    for (std::size_t i = 0; i < tried.size(); ++i) {
      chaos::record::CellResult cell;
      cell.status = tried[i];
      cell.run_folder = grid.folder();
      grid.end_cell(i, cell);
    }
    REQUIRE(grid.end_run(run.end).ok());
    CHECK(std::filesystem::exists(grid.folder() / "cells.json"));
    std::vector<S> out;
    for (const chaos::record::CellResult& cell : grid.report().cells) out.push_back(cell.status);
    return out;
  };
  const std::vector both{S::Exercised, S::Unreachable};
  const RunResult failed = judged(VerdictKind::Fail), open = judged(VerdictKind::Inconclusive);
  CHECK(after(passed(), both) == std::vector{S::Exercised, S::Unreachable, S::NotRun});
  CHECK(after(failed, both) == std::vector{S::Failed, S::Unreachable, S::NotRun});
  CHECK(after(open, both) == std::vector{S::Unproven, S::Unreachable, S::NotRun});
  CHECK(after(broken(), both) == std::vector{S::Unproven, S::Unreachable, S::NotRun});
  CHECK(after(failed, {S::Unreachable}) == std::vector{S::Failed, S::NotRun});
}

TEST_CASE("progress shows times as a person would write them") {
  CHECK(duration_text(-3) == "0 s");
  CHECK(duration_text(59.6) == "1 min 00 s");
  CHECK(duration_text(7805) == "2 h 10 min");
}

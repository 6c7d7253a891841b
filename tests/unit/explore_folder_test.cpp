// Which exploration a call continues, and what it says when it starts a new one.
#include "chaos/explore/strategy/explore_folder.h"

#include <filesystem>
#include <fstream>
#include <iostream>
#include <sstream>
#include <string>
#include <utility>

#include <catch2/catch.hpp>

#include "chaos/explore/plan.h"
#include "tests/unit/runtime_fixture.h"

namespace roulette::chaos::explore {
namespace {

constexpr char kFolderTestFile[] = R"(title: t
description: d
extensions:
  - name: quorum-roulette
    version: 1
    system:
      chain: {rpc: "http://127.0.0.1:1", cookie: c}
      parts: {api: {command: [api]}}
      payment:
        request: {url: "http://localhost:3/", body: {i: "{id}", to: "{address}", n: "{amount_sat}"}}
        accepted: [200]
    workload: {clients: 1, rate_per_s: 0, duration_s: 100}
)";

struct OpenedExploration {
  std::string path, printed;
};

// Leaves the exploration with one cell, which has had this many attempts.
OpenedExploration open_and_plan(const experiment::Experiment& file, const ExploreOptions& options,
                                std::uint32_t attempts = 0) {
  std::ostringstream printed;
  std::streambuf* const terminal = std::cerr.rdbuf(printed.rdbuf());
  Result<ExploreFolder> opened = open_explore_folder(file, options);
  std::cerr.rdbuf(terminal);
  if (!opened) FAIL(opened.error().message);
  ExploreFolder folder = std::move(opened).value();
  Cell cell;
  cell.result.id = "db.COMMIT.before/SIGKILL/api";
  cell.result.point = "db.COMMIT.before";
  cell.result.fault = "SIGKILL";
  cell.result.victims = "api";
  cell.result.status = record::CellStatus::NotRun;
  cell.rules.emplace_back().kind = "SIGKILL";
  cell.rules.back().trigger = CellTrigger{cell.result.point};
  cell.attempts = attempts;
  folder.exploration.rows = {cell.result.point};
  folder.exploration.cells = {cell};
  REQUIRE(folder.save().ok());
  const Result<Exploration> stored = read_exploration(folder.path);
  if (!stored) FAIL(stored.error().message);
  return {folder.path.string(), printed.str()};
}

}  // namespace

TEST_CASE("a new exploration names the unfinished one that it does not continue, and why") {
  const runtime::test::TemporaryFolder runs;
  ExploreOptions options;
  options.runs_dir = runs.path().string();
  experiment::Experiment file = experiment::parse_experiment(kFolderTestFile, "e.yaml").value();
  const OpenedExploration first = open_and_plan(file, options);
  CHECK(first.printed.empty());
  const std::string line = "started a new exploration; the unfinished exploration in " +
                           first.path + " is not continued: ";
  SECTION("the file was edited") {
    file.text += "# edited\n";
    CHECK(open_and_plan(file, options).printed == line + "it explored another file\n");
  }
  SECTION("the seed differs, and the first seed is then still continued") {
    ++file.seed;
    CHECK(open_and_plan(file, options).printed == line + "it has another seed\n");
    --file.seed;
    CHECK(open_and_plan(file, options).path == first.path);
  }
  SECTION("an earlier release began it, and it stays as it is") {
    Exploration old = read_exploration(first.path).value();
    const std::filesystem::path folder = first.path;
    old.version = kExplorationVersion - 1;
    std::ofstream(folder / kExplorationFile) << exploration_json(old);
    const OpenedExploration second = open_and_plan(file, options);
    CHECK(second.path != first.path);
    CHECK_THAT(second.printed, Catch::Contains("is not continued: an earlier release began it"));
    CHECK(exploration_json(read_exploration(folder).value()) == exploration_json(old));
  }
  SECTION("one with nothing left to try is named only for its own file and seed") {
    CHECK(open_and_plan(file, options, kMostAttempts).path == first.path);
    ++file.seed;
    CHECK(open_and_plan(file, options).printed.empty());
    --file.seed;
    CHECK(open_and_plan(file, options).printed == "started a new exploration; the exploration in " +
                                                      first.path +
                                                      " is not continued: it is complete\n");
  }
}

}  // namespace roulette::chaos::explore

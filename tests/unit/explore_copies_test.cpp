// Which systems can be copied, what the folder of a copy holds, and how copies share an
// exploration. No namespace is made here.
#include "chaos/explore/strategy/explore_copies.h"

#include <fstream>
#include <string>

#include <catch2/catch.hpp>

#include "chaos/explore/closing.h"
#include "chaos/explore/search.h"
#include "chaos/explore/strategy/trials_in_flight.h"
#include "tests/unit/runtime_fixture.h"

namespace {

namespace fs = std::filesystem;

roulette::Result<std::vector<fs::path>> copied_of(const std::string& node, const std::string& api,
                                                  const std::string& copy) {
  const std::string text = R"(title: t
description: d
extensions:
  - name: quorum-roulette
    version: 1
    system:
      chain: {rpc: "http://)" +
                           node + R"(:1", cookie: c}
      parts: {api: )" + api +
                           R"(}
      payment:
        request: {url: "http://localhost:3/", body: {i: "{id}", to: "{address}", n: "{amount_sat}"}}
        accepted: [200]
    workload: {clients: 1, rate_per_s: 0, duration_s: 100}
    explore: {copy: [)" + copy +
                           "]}\n";
  const auto file = roulette::chaos::experiment::parse_experiment(text, "copied.yaml");
  if (!file) FAIL(file.error().message);
  return roulette::chaos::explore::folders_to_copy(
      *file, roulette::chaos::experiment::explore_scope(*file).value());
}

}  // namespace

TEST_CASE("copies: a system is refused with the part or the address that cannot be copied") {
  const auto [node, api, named] = GENERATE(table<std::string, std::string, std::string>(
      {{"127.0.0.1", "{pid_file: api.pid, executable: /bin/sh}", "part api"},
       {"192.0.2.1", "{command: [api]}", "192.0.2.1:1"},
       {"127.example", "{command: [api]}", "127.example:1"},
       {"127.0.0.2", "{command: [api], data: {dir: /absent/data}}", "/absent/data"}}));
  const auto refused = copied_of(node, api, "");
  REQUIRE_FALSE(refused);
  CHECK(refused.error().kind == roulette::ErrorKind::Usage);
  CHECK_THAT(refused.error().message, Catch::Contains(named));
}

TEST_CASE("copies: a data directory in a listed folder need not exist") {
  const roulette::runtime::test::TemporaryFolder temporary;
  const std::string all = fs::canonical(temporary.path()) / "all";
  const auto copied = copied_of("127.0.0.1", "{command: [api], data: {dir: " + all + "/api}}",
                                all + "-too, " + all);
  REQUIRE(copied);
  CHECK(*copied == std::vector<fs::path>{all, all + "-too"});
  CHECK(fs::is_empty(all));
}

TEST_CASE("copies: each has the original's files, and one that has had a run keeps its own") {
  const roulette::runtime::test::TemporaryFolder temporary;
  const fs::path data = fs::canonical(temporary.path()), own = data / "exploration";
  fs::create_directory(own);
  std::ofstream(data / "key") << "1";
  fs::permissions(data / "key", fs::perms::owner_read);
  fs::create_symlink("key", data / "link");
  roulette::chaos::engine::CopyPlan plan{2, own / "copies", {data}, {own}, 0};
  const auto copies = make_copies(plan);
  REQUIRE(copies);
  const fs::path first = copies->at(0).view.writable.front().source;
  const fs::path second = copies->at(1).view.writable.front().source;
  CHECK(copies->at(0).series != copies->at(1).series);
  for (const fs::path& copy : {first, second}) {
    CHECK(fs::status(copy / "key").permissions() == fs::perms::owner_read);
    CHECK(fs::read_symlink(copy / "link") == "key");
    CHECK(fs::is_empty(copy / "exploration"));
    std::ofstream(copy / "written") << "2";
  }
  plan.used = 1;
  REQUIRE(make_copies(plan));
  CHECK(fs::exists(first / "written"));
  CHECK_FALSE(fs::exists(second / "written"));
  CHECK_FALSE(fs::exists(data / "written"));
  fs::remove_all(first);
  CHECK_FALSE(make_copies(plan));
}

TEST_CASE("copies: their shares of the approved minutes do not exceed what is left") {
  using roulette::chaos::explore::Purpose;
  roulette::chaos::explore::TrialsInFlight trials(3);
  double in_log_s = 700, given_s = 0;
  for (const std::uint32_t copy : {1U, 2U, 3U}) {
    REQUIRE(trials.free_copy() == copy);
    const double left_s = in_log_s - trials.reserved_s();
    given_s += trials.add({Purpose::Cells, {copy}, copy}, {left_s, 100, 300}).value();
    in_log_s -= 100;
  }
  CHECK(given_s == 700);
  CHECK_FALSE(trials.free_copy());
  CHECK(trials.remove(2).cells == roulette::chaos::explore::CellList{2});
  CHECK(trials.free_copy() == 2U);
  CHECK(trials.reserved_s() == 200);
}

TEST_CASE("copies: each needs its own closing run, and each that was killed rules out a pass") {
  namespace explore = roulette::chaos::explore;
  using roulette::chaos::judge::VerdictKind;
  explore::Exploration state;
  const auto add_run = [&](explore::Purpose purpose, std::uint32_t copy, const char* verdict) {
    explore::RunEntry& run = state.runs.emplace_back();
    run.folder = "runs/" + std::to_string(state.runs.size());
    run.purpose = purpose;
    run.copy = copy;
    run.verdict = verdict;
  };
  explore::Cell& cell = state.cells.emplace_back();
  cell.result.id = "a";
  cell.result.status = roulette::chaos::record::CellStatus::Exercised;
  cell.result.run_folder = "runs/1";
  cell.rules.emplace_back();
  add_run(explore::Purpose::Cells, 1, "pass");
  state.runs.back().cells = {"a"};
  add_run(explore::Purpose::Cells, 2, "pass");
  explore::Search search(state, {});
  const std::vector first{search.next(60).value()};
  CHECK(first.front().copy == 1U);
  CHECK(search.next(60, first).value().copy == 2U);
  SECTION("both are closed") {
    add_run(explore::Purpose::Close, 2, "pass");
    CHECK(verdict_of(state) == VerdictKind::Inconclusive);
    add_run(explore::Purpose::Close, 1, "pass");
    CHECK(verdict_of(state) == VerdictKind::Pass);
    CHECK(unclosed_copies(state).empty());
  }
  SECTION("the call is killed after it has decided to end") {
    add_run(explore::Purpose::Close, 1, "error");
    add_run(explore::Purpose::Close, 2, "pass");
    state.ending = "a run was stopped";
    search.account_for_errors();
    add_run(explore::Purpose::Close, 1, "pass");
    CHECK(verdict_of(state) == VerdictKind::Inconclusive);
  }
  SECTION("the next call does not take the runs of a killed one for its own") {
    add_run(explore::Purpose::Close, 1, "error");
    add_run(explore::Purpose::Close, 2, "error");
    CHECK((is_under_way(state, 2) && is_under_way(state, 3)));
    search.account_for_errors();
    add_run(explore::Purpose::Close, 1, "error");
    for (std::size_t run = 0; run < state.runs.size(); ++run)
      CHECK(is_under_way(state, run) == (run == 4));
  }
}

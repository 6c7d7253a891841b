// Which systems can be copied, what the folder of a copy holds, and how many runs a machine gets.
// No namespace is made here.
#include "chaos/explore/strategy/explore_copies.h"

#include <fstream>
#include <string>

#include <sys/stat.h>
#include <catch2/catch.hpp>

#include "chaos/engine/strategy/copy_folders.h"
#include "tests/unit/runtime_fixture.h"

namespace {

namespace fs = std::filesystem;
namespace engine = roulette::chaos::engine;

roulette::Status checked(const std::string& node, const std::string& api) {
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
)";
  const auto file = roulette::chaos::experiment::parse_experiment(text, "copied.yaml");
  if (!file) FAIL(file.error().message);
  return roulette::chaos::explore::check_copies(
      *file, roulette::chaos::experiment::explore_scope(*file).value());
}

// A machine with 16 GiB, which starts another run whenever that is allowed.
struct Machine {
  engine::MachineUse use{.available_mib = 16'384};
  engine::CopyCapacity capacity{engine::kMostSystemCopies, use};
  std::uint32_t runs = 1;

  void work(int seconds, double run_share, double other_share = 0, double run_mib = 100) {
    for (int i = 0; i < seconds; ++i) {
      use = {use.time_s + 1, use.busy_s + std::min(1.0, other_share + runs * run_share),
             16'384 - runs * run_mib};
      capacity.note(use, runs);
      if (capacity.allows_more_than(runs)) ++runs;
    }
  }
};

}  // namespace

TEST_CASE("copies: a system is refused with the part or the address that cannot be copied") {
  const auto [node, api, named] = GENERATE(table<std::string, std::string, std::string>(
      {{"127.0.0.1", "{pid_file: api.pid, executable: /bin/sh}", "part api"},
       {"192.0.2.1", "{command: [api]}", "192.0.2.1:1"},
       {"127.example", "{command: [api]}", "127.example:1"}}));
  const roulette::Status refused = checked(node, api);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().kind == roulette::ErrorKind::Usage);
  CHECK_THAT(refused.error().message, Catch::Contains(named));
}

TEST_CASE("copies: a folder is copied with its permissions, links and pipes, and removed again") {
  const roulette::runtime::test::TemporaryFolder temporary;
  const fs::path base = temporary.path() / "base", copy = temporary.path() / "copy";
  fs::create_directories(base / "keys");
  std::ofstream(base / "keys/key") << "1";
  fs::create_symlink("keys/key", base / "link");
  REQUIRE(::mkfifo((base / "pipe").c_str(), 0600) == 0);
  fs::permissions(base / "keys/key", fs::perms::owner_read);
  fs::permissions(base / "keys", fs::perms::owner_read | fs::perms::owner_exec);
  REQUIRE(engine::copy_tree(base, copy));
  CHECK(fs::status(copy / "keys/key").permissions() == fs::perms::owner_read);
  CHECK(fs::read_symlink(copy / "link") == "keys/key");
  CHECK(fs::is_fifo(copy / "pipe"));
  for (const fs::path& folder : {base, copy}) CHECK(engine::remove_tree(folder));
  CHECK(fs::is_empty(temporary.path()));
}

TEST_CASE("copies: data in a folder that all copies write is refused") {
  const roulette::runtime::test::TemporaryFolder temporary;
  const fs::path shared = fs::canonical(temporary.path());
  const auto view = engine::make_view(shared / "1", {shared / "data"}, {shared});
  REQUIRE_FALSE(view);
  CHECK_THAT(view.error().message, Catch::Contains((shared / "data").string()));
}

TEST_CASE("copies: data around a folder that all copies write is refused") {
  const roulette::runtime::test::TemporaryFolder temporary;
  const fs::path data = fs::canonical(temporary.path()) / "data";
  const auto view = engine::make_view(data.parent_path() / "1", {data}, {data / "rules"});
  REQUIRE_FALSE(view);
  CHECK_THAT(view.error().message, Catch::Contains((data / "rules").string()));
}

TEST_CASE("copies: their number leaves a tenth of the processors, and some memory") {
  const auto [run_share, other_share, run_mib, expected] =
      GENERATE(table<double, double, double, std::uint32_t>({{0.085, 0, 100, 10},
                                                             {0.085, 0.3, 100, 6},
                                                             {0.085, 1, 100, 3},
                                                             {0.001, 0, 100, 32},
                                                             {0.001, 0, 2000, 7}}));
  Machine machine;
  machine.work(600, run_share, other_share, run_mib);
  CHECK(machine.runs == expected);
  CHECK(machine.capacity.expected() == expected);
}

TEST_CASE("copies: runs that are idle for a while do not invite many more") {
  Machine machine;
  machine.work(600, 0.085);
  machine.work(20, 0.02);
  CHECK(machine.runs <= 13);
}

TEST_CASE("copies: the cost of a start is not taken for that of a run") {
  Machine machine;
  const std::uint32_t guessed = machine.capacity.expected();
  machine.capacity.note({20, 20, 16'000}, 1, true);
  CHECK(machine.capacity.expected() == guessed);
  machine.capacity.note({40, 40, 16'000}, 1, false);
  CHECK(machine.capacity.expected() < guessed);
}

TEST_CASE("copies: each stall lowers their number for good, down to one") {
  Machine machine;
  machine.work(600, 0.085);
  for (const std::uint32_t expected : {7U, 5U, 3U, 2U, 1U, 1U}) {
    machine.capacity.reduce(machine.runs);
    machine.runs = 1;
    machine.work(600, 0.001);
    CHECK(machine.runs == expected);
  }
}

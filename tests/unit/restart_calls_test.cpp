// Which syncs and renames of a part are kept for an exploration.
#include "chaos/targets/system/restart_calls.h"

#include <catch2/catch.hpp>

namespace roulette::chaos::targets {
namespace {

TEST_CASE("only the first calls of each restarted process are kept") {
  RestartCalls calls;
  const auto live = [&calls](const char* path) {
    calls.note_start();
    for (std::size_t i = 0; i < kMostRestartCalls + 5; ++i)
      calls.note({.name = "fsync", .paths = {path}}, static_cast<std::int64_t>(i));
  };
  for (const char* path : {"/first", "/second", "/third"}) live(path);
  const std::vector<RestartCall> kept = calls.take();
  REQUIRE(kept.size() == 2 * kMostRestartCalls);
  CHECK(kept.front().call.paths.back() == "/second");
  CHECK(kept.at(kMostRestartCalls).call.paths.back() == "/third");
  CHECK(kept.at(kMostRestartCalls).at_us == 0);
  CHECK(calls.take().empty());
}

}  // namespace
}  // namespace roulette::chaos::targets

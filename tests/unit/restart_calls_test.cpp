// What a run of an exploration keeps of a part's syncs and renames.
#include "chaos/targets/system/restart_calls.h"

#include <string>

#include <unistd.h>

#include <catch2/catch.hpp>

namespace roulette::chaos::targets {

TEST_CASE("each restarted process has its first call on each kind of file kept") {
  RestartCalls calls;
  std::int64_t now_us = 0;
  for (int start = 0; start < 3; ++start) {
    calls.note_start();
    for (const char* path : {"/d/order-17", "/d/order-18"})
      calls.note({"fsync", {path}}, ::getpid(), ++now_us);
    calls.note({"rename", {"/dev/null", "/d/order-17"}}, ::getpid(), ++now_us);
  }
  std::string kept;
  for (const RestartCall& one : calls.take())
    if (one.repeats == 0) kept += std::to_string(one.at_us) + " " + one.call + " " + one.path + ";";
  CHECK(kept ==
        "4 fsync /d/order-17;6 rename /d/order-17;7 fsync /d/order-17;9 rename /d/order-17;");
}

TEST_CASE("the first calls on a kind of file have an entry each, and later ones are counted") {
  RestartCalls calls;
  calls.note_start();
  calls.note_start();
  for (const char name : std::string("abaaaaaaaaaabaac"))
    calls.note({"fsync", {{name}}}, ::getpid(), 0);
  std::string kept;
  for (const RestartCall& one : calls.take()) kept += one.path + std::to_string(one.repeats) + " ";
  CHECK(kept == "a0 b0 a1 a1 a1 a1 a1 a1 a1 a3 b1 a2 c0 ");
}

TEST_CASE("a rename of a missing file is marked, and does not hide a later one") {
  RestartCalls calls;
  calls.note_start();
  calls.note_start();
  for (const char* from : {"/dev/missing", "/dev/null"})
    calls.note({"rename", {from, "/d/state"}}, ::getpid(), 0);
  const std::vector<RestartCall> kept = calls.take();
  REQUIRE(kept.size() == 2);
  CHECK(kept.front().fails);
  CHECK_FALSE(kept.back().fails);
}

TEST_CASE("repeats do not use up the entries for first calls") {
  RestartCalls calls;
  calls.note_start();
  calls.note_start();
  for (std::size_t i = 1; i <= kMostRestartCalls / 4; ++i) {
    for (int pass = 0; pass < 8; ++pass)
      calls.note({"fsync", {std::string(i, 'a')}}, ::getpid(), 0);
  }
  CHECK_FALSE(calls.take().back().is_beyond_limit);
}

TEST_CASE("a process with too many kinds of file says so once") {
  RestartCalls calls;
  calls.note_start();
  calls.note_start();
  for (std::size_t i = 1; i <= kMostRestartCalls + 5; ++i)
    calls.note({"fsync", {std::string(i, 'a')}}, ::getpid(), 0);
  const std::vector<RestartCall> kept = calls.take();
  REQUIRE(kept.size() == kMostRestartCalls + 1);
  CHECK(kept.back().is_beyond_limit);
  CHECK_FALSE(kept.at(kMostRestartCalls - 1).is_beyond_limit);
}

}  // namespace roulette::chaos::targets

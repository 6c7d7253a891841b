// A sync that a stall keeps waiting counts only if it returns before the power is lost.
#include "chaos/base/power/sync_gate.h"

#include <catch2/catch.hpp>

#include "common/runtime/clock.h"

using roulette::chaos::power::SyncGate;

TEST_CASE("a stalled sync returns and counts when the stall is over") {
  SyncGate gate;
  const std::int64_t began_us = roulette::runtime::monotonic_us();
  gate.stall(20'000);
  CHECK(gate.pass([] { return true; }));
  CHECK(gate.passed_since(began_us + 20'000 - 1));
}

TEST_CASE("a stalled sync whose caller is killed does not count, and its wait is reported") {
  SyncGate gate;
  gate.stall(3'600'000'000);
  CHECK_FALSE(gate.pass([] { return false; }));
  CHECK_FALSE(gate.passed_since(0));
  CHECK(gate.take_waits().size() == 1);
  gate.reopen();
  CHECK(gate.pass([] { return true; }));
  CHECK(gate.take_waits().empty());
}

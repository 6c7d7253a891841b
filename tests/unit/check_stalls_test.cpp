// The built-in cluster on a machine that stalls: a missed deadline is a doubt, and harm is not.
#include <string>

#include <catch2/catch.hpp>

#include "chaos/judge/deadlines.h"
#include "tests/unit/check_run.h"
#include "tests/unit/check_run_names.h"
#include "tests/unit/expected_finding.h"

namespace roulette::chaos::judge::test {
namespace {

constexpr std::int64_t kStoryBeginsUs = 1'000'000'000;

void stall_machine(Run& run, std::int64_t from_ms, std::int64_t to_ms) {
  run.event({{"event", "phase"}, {"name", "export"}})["stalls"] =
      json::array({{{"cause", "cpu"},
                    {"from_us", kStoryBeginsUs + from_ms * 1000},
                    {"to_us", kStoryBeginsUs + to_ms * 1000},
                    {"lost_us", (to_ms - from_ms) * 1000}}});
}

Finding missed_as(const std::string& code) {
  return {"missed-while-stalled", {{"missed", code}}};
}

void expect_doubt(Run& run, const std::string& id, const Finding& why) {
  const Verdict verdict = run.judged();
  CHECK(status_of(verdict, id) == kOpen);
  CHECK(has_note(invariant(verdict, id), why));
  CHECK(verdict.verdict != VerdictKind::Pass);
}

// No block pays withdrawal 3, and the ledger knows that.
void leave_in_queue(Run& run) {
  for (std::vector<bitcoin::Transaction>& block : run.blocks) std::erase(block, run.paid[3].tx);
  run.each_ledger([&](const std::string& file) {
    run.line(file, {{"type", "withdrawal"}, {"key", "key-3"}})["state"] = "broadcast";
  });
}

}  // namespace

TEST_CASE("a stall explains four times its length, and its own length for 30 s afterwards") {
  constexpr std::int64_t kSecondInUs = 1'000'000;
  Events events;
  events.stalls = {{"cpu", 100 * kSecondInUs, 101 * kSecondInUs, kSecondInUs}};
  const auto in_doubt = [&](std::int64_t from_s, std::int64_t overrun_us) {
    const Interval time{from_s * kSecondInUs, (from_s + 10) * kSecondInUs};
    return Deadlines(events).is_in_doubt({time, overrun_us});
  };
  CHECK(in_doubt(95, 4 * kSecondInUs));
  CHECK_FALSE(in_doubt(95, 4 * kSecondInUs + 1));
  CHECK(in_doubt(130, kSecondInUs));
  CHECK_FALSE(in_doubt(130, kSecondInUs + 1));
  CHECK_FALSE(in_doubt(131, 0));
  Phase& load = events.phases.emplace_back();
  load.name = "undisturbed";
  load.t_us = 101 * kSecondInUs;
  CHECK_FALSE(in_doubt(105, 1));  // the tool was still starting the system
}

TEST_CASE("a signature that is late while the machine stalls is no violation, and no pass") {
  Run run;
  run.delay_signing(2, 2'500);  // due at 19,000 ms, and signed at 19,603 ms
  stall_machine(run, 17'500, 18'500);
  expect_doubt(run, "quorum-continuity", missed_as("signed-late"));
  stall_machine(run, 17'500, 17'600);
  expect_fail(run, "quorum-continuity", kHistory, "signed-late");
}

TEST_CASE("a stop that is cut short while the machine stalls is no violation, but a crash is") {
  Run run;
  stall_machine(run, 24'000, 25'000);
  run.event({{"event", "exited"}, {"name", "ledger-1"}}).update({{"code", -1}, {"signal", 9}});
  expect_doubt(run, "orderly-stop-finishes", missed_as("stop-ended-by-signal"));
  run.event({{"event", "exited"}, {"name", "ledger-1"}})["signal"] = 11;
  expect_fail(run, "orderly-stop-finishes", kEvents, "stop-ended-by-signal");
}

TEST_CASE("a withdrawal that is still in the queue of a stalled machine is not lost") {
  Run run;
  leave_in_queue(run);
  expect_fail(run, "no-lost-withdrawal", kHistory, "acknowledged-and-unpaid");
  expect_fail(run, "no-partial-transaction", kLedger, "withdrawal-stuck");
  stall_machine(run, 19'500, 24'000);
  expect_doubt(run, "no-partial-transaction", {"backlog-at-end", {{"count", 1}}});
  expect_doubt(run, "no-lost-withdrawal", "backlog-at-end");
}

TEST_CASE("a stall excuses no second payment, and alone prevents no pass") {
  Run run;
  stall_machine(run, 10'000, 25'000);
  CHECK(run.judged().verdict == VerdictKind::Pass);
  Run twice;
  stall_machine(twice, 10'000, 25'000);
  twice.blocks[8] = {twice.spend_spare(twice.paid[0].script, twice.paid[0].amount_sat)};
  expect_fail(twice, "no-duplicate-payment", "", "key-paid-again");
}

}  // namespace roulette::chaos::judge::test

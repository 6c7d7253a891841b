// The load of a workload of requests: turns that it never sent, and its success after a recovery.
#include <catch2/catch.hpp>

#include <functional>
#include <string>
#include <vector>

#include "chaos/judge/request_checkers.h"
#include "tests/unit/expected_finding.h"

namespace roulette::chaos::judge {
namespace {

// Ten operations a second, and kills that last for 2 s. Each retry succeeds.
Claim recovery_with(std::int64_t duration_ms, const std::function<bool(std::int64_t)>& fails_at,
                    const std::vector<std::int64_t>& kills_ms = {10'000}) {
  RequestRecords records;
  for (const std::int64_t kill_ms : kills_ms) {
    FaultRecord& fault = records.faults.emplace_back();
    fault.fired = true;
    fault.signal = "SIGKILL";
    fault.sent_us = kill_ms * 1000;
    fault.ready_us = fault.sent_us + 2'000'000;
  }
  const auto send = [&records](std::int64_t key, std::int64_t at_ms, const char* intent,
                               const char* outcome) {
    RecordedRequest& one = records.requests.emplace_back();
    one.key = scratch::Text("key-" + std::to_string(key));
    one.intent = scratch::Text(intent);
    one.outcome = scratch::Text(outcome);
    one.answered = true;
    one.invoked_us = at_ms * 1000;
    one.answered_us = one.invoked_us + 1000;
  };
  for (std::int64_t ms = 0; ms < duration_ms; ms += 100) {
    send(ms, ms, "new", fails_at(ms) ? "unknown" : "accepted");
    if (fails_at(ms)) send(ms, ms + 10, "retry", "accepted");
  }
  Phase& end = records.events.phases.emplace_back();
  end.name = "settle";
  end.t_us = duration_ms * 1000;
  return recovery_claim(records).value_or(Claim{});
}

}  // namespace

TEST_CASE("a plug-in's service must succeed as often after a recovery as before") {
  const auto recovers = [](std::int64_t ms) { return ms >= 10'000 && ms < 16'000; };
  const auto declines_by_design = [](std::int64_t ms) { return ms % 500 == 100; };
  const auto mostly_fails = [](std::int64_t ms) { return ms >= 10'000 && ms % 1000 != 0; };
  CHECK(recovery_with(30'000, recovers).state() == ClaimState::Shown);
  CHECK(recovery_with(30'000, declines_by_design).state() == ClaimState::Shown);
  CHECK(test::has_finding(recovery_with(30'000, mostly_fails).doubts,
                          {"fewer-successes-after-recovery", {{"failed", 117}, {"of", 130}}}));
}

TEST_CASE("good recoveries of a plug-in's service do not outweigh a bad one") {
  const auto until_next_kill = [](std::int64_t ms) { return ms >= 10'000 && ms < 18'000; };
  const auto twice = [](std::int64_t ms) { return ms == 17'100 || ms == 17'200; };
  CHECK(recovery_with(200'000, twice, {10'000, 18'000}).state() == ClaimState::Shown);
  CHECK(test::has_finding(recovery_with(200'000, until_next_kill, {10'000, 18'000}).doubts,
                          {"fewer-successes-after-recovery", {{"failed", 10}, {"of", 10}}}));
}

TEST_CASE("a few requests after a recovery do not show that a plug-in's service works") {
  const auto never = [](std::int64_t /*ms*/) { return false; };
  const auto once = [](std::int64_t ms) { return ms == 12'400; };
  CHECK(recovery_with(13'000, never).state() == ClaimState::Shown);
  CHECK(test::has_finding(recovery_with(12'600, never).waivers, {"few-requests-after-recovery"}));
  CHECK(test::has_finding(recovery_with(12'600, once).doubts,
                          {"fewer-successes-after-recovery", {{"failed", 1}, {"of", 3}}}));
  const auto once_later = [](std::int64_t ms) { return ms == 12'800; };
  CHECK(test::has_finding(recovery_with(13'000, once_later).doubts,
                          {"fewer-successes-after-recovery", {{"failed", 1}, {"of", 5}}}));
}

TEST_CASE("skipped turns leave a doubt, unless they waited during an outage") {
  const auto claim_at = [](std::int64_t due_s) {
    RequestRecords records;
    records.requests.emplace_back();
    FaultRecord& fault = records.faults.emplace_back();
    fault.fired = true;
    fault.sent_us = 20'000'000;
    fault.ready_us = 40'000'000;
    records.skipped = {{0, 5, due_s * 1'000'000, (due_s + 1) * 1'000'000}};
    records.skipped_turns = 5;
    return load_claim(records);
  };
  for (const std::int64_t due_s : {9, 40}) CHECK(claim_at(due_s).state() == ClaimState::Shown);
  for (const std::int64_t due_s : {8, 41})
    CHECK(test::has_finding(claim_at(due_s).doubts, {"turns-not-sent", {{"turns", 5}}}));
}

}  // namespace roulette::chaos::judge

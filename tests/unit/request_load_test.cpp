// Turns of the load that a workload of requests never sent.
#include <catch2/catch.hpp>

#include "chaos/judge/request_checkers.h"
#include "tests/unit/expected_finding.h"

namespace roulette::chaos::judge {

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

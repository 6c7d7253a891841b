// Who sent a request: a payout run does not pass if its history is unclear about the client or the
// order, or if a kill hit another instance than the sender although its rule did not ask for that.
#include <string>

#include <catch2/catch.hpp>

#include "chaos/experiment/schedule.h"
#include "common/json/json.h"
#include "tests/unit/expected_finding.h"
#include "tests/unit/system_run.h"

using namespace roulette;
using chaos::judge::VerdictKind;
using chaos::judge::test::has_reason;
using chaos::judge::test::invalid_record;
using roulette::json;

TEST_CASE("a kill of another instance than the sender counts only if its rule asks for that") {
  const bool asked = GENERATE(false, true);
  const std::string relation = GENERATE("other-instance", "other-instance-intended");
  CAPTURE(asked, relation);
  test::SystemRun run;
  run.experiment.faults.at(0).other_instance = asked;
  run.facts.schedule_hash = to_hex(chaos::experiment::draw_schedule(run.experiment).hash);
  run.edit("faults.ndjson", {{"fault_id", 1}},
           {{"sender", "payout-2"}, {"sender_relation", relation}});
  const chaos::judge::Verdict verdict = run.judged();
  const bool counts = asked && relation == "other-instance-intended";
  CHECK(has_reason(verdict, {"hit-other-instance", {{"sender", "payout-2"}}}) == !counts);
  CHECK(verdict.verdict == (counts ? VerdictKind::Pass : VerdictKind::Inconclusive));
}

TEST_CASE("a late or malformed client, or an order without its payload, prevents a pass") {
  const auto doubted = [](const char* type, const json& changed, const char* words) {
    CAPTURE(words);
    const test::SystemRun run;
    REQUIRE(run.judged().verdict == VerdictKind::Pass);
    run.edit("history.ndjson", {{"type", type}}, changed);
    const chaos::judge::Verdict verdict = run.judged();
    CHECK(has_reason(verdict, invalid_record(words)));
    CHECK(verdict.verdict == VerdictKind::Inconclusive);
  };
  const auto client = [](const std::string& key) {
    return json{{"type", "client"}, {"name", "a"}, {"cluster_id", "b"}, {"public_key", key}};
  };
  doubted("key", client("00"), "'public_key' is not 32 bytes");
  doubted("answer", client(std::string(64, '1')), "a client after the first line");
  doubted("invoke", {{"amount_sat", nullptr}}, "an invoke without its payload");
  doubted("invoke", {{"address", ""}}, "an invoke without its payload");
}

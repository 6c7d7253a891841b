// What a verdict on a user's system says that it covered, and what it must have covered to pass.
#include <algorithm>

#include <catch2/catch.hpp>

#include "chaos/workload/payments/judge/system_records.h"
#include "common/json/json.h"
#include "tests/unit/expected_finding.h"
#include "tests/unit/system_run.h"

using namespace roulette;
using roulette::json;
using test::SystemRun;

namespace {

using Codes = std::vector<std::string>;

Codes codes_of(const std::vector<chaos::judge::Finding>& findings) {
  Codes out;
  for (const chaos::judge::Finding& finding : findings) out.push_back(finding.code);
  return out;
}

Codes doubts_of(const SystemRun& run) {
  return codes_of(run.judged().findings.inconclusive);
}

// After a change of the experiment.
void record_terms(const SystemRun& run) {
  json environment = json::parse(run.read("environment.json"));
  environment["terms"] = json::parse(chaos::experiment::terms_json(*run.experiment.system));
  run.write("environment.json", environment.dump(2) + "\n");
}

}  // namespace

TEST_CASE("a verdict on a system states points, watch time, holds, outage and its waivers") {
  const chaos::judge::Verdict verdict = SystemRun().judged();
  const std::map<std::string, std::uint64_t> observed{
      {"node-rpc.sendrawtransaction.answer.before", 4}};
  CHECK(verdict.coverage.points_observed == observed);
  CHECK(verdict.coverage.points_tested.size() == 1);
  CHECK(verdict.coverage.watched_ms == 52'955);
  CHECK(verdict.coverage.chain.holds == 1);
  CHECK(verdict.coverage.chain.held_ms == 11'908);
  Codes waived;
  for (const auto& limit : chaos::judge::limits_of(verdict)) waived.push_back(limit.claim);
  CHECK(waived == Codes{"nonce-unique", "open-orders-observed", "readiness-proven",
                        "outputs-accounted", "fees-bounded"});
  REQUIRE(verdict.outages.size() == 1);
  CHECK(verdict.outages[0].returned_ms == 1'855);
  CHECK_FALSE(verdict.outages[0].return_proven);
  CHECK(verdict.outages[0].service_outage_ms == 2'055);
}

TEST_CASE("the outage of a payout service counts a backlog, and a series of refusals") {
  using chaos::workload::payments::AttemptOutcome;
  chaos::workload::payments::Payments payments;
  const auto longest_us = [&payments] {
    return chaos::judge::longest_outage(order_outages(payments), {0, chaos::judge::kForever}).us;
  };
  payments.attempts = {{"a", AttemptOutcome::Accepted, 0, 400},
                       {"b", AttemptOutcome::Accepted, 100, 800},
                       {"c", AttemptOutcome::Accepted, 200, 1200}};
  CHECK(longest_us() == 1000);
  payments.attempts.push_back({"d", AttemptOutcome::Refused, 2000, 2010});
  payments.attempts.push_back({"e", AttemptOutcome::Refused, 5000, 5010});
  payments.attempts.push_back({"f", AttemptOutcome::Accepted, 6000, 6010});
  CHECK(longest_us() == 3010);
}

TEST_CASE("a hold that does not cover its fault, or in which a block came, is no pass") {
  const auto doubts_with = [](const json& changed) {
    const SystemRun run;
    run.edit("state/blocks.ndjson", {{"record", "hold"}}, changed);
    return doubts_of(run);
  };
  CHECK(doubts_with({{"from_us", 8'000'000}}) == Codes{"hold-missing"});
  CHECK(doubts_with({{"until_us", 17'000'000}}) == Codes{"hold-missing"});
  CHECK(doubts_with({{"until_height", 102}}) == Codes{"mined-during-hold"});
  CHECK(doubts_with({{"until_us", 1}}).at(0) == "record-invalid");
}

TEST_CASE("a run that watched for less than paid_within_s is no pass") {
  SystemRun run;
  run.changed_payment().paid_within_s = 41;
  record_terms(run);
  CHECK(doubts_of(run).empty());
  run.changed_payment().paid_within_s = 42;  // the hold does not count
  record_terms(run);
  CHECK(doubts_of(run) == Codes{"watch-too-short"});
}

TEST_CASE("an open port meets an objective only together with an accepted order") {
  SystemRun run;
  run.changed_plan().parts[0].returns_within_ms = 2'000;  // the port was open after 1,855 ms
  record_terms(run);
  const chaos::judge::Verdict verdict = run.judged();
  REQUIRE(codes_of(verdict.findings.inconclusive) == Codes{"return-not-shown"});
  CHECK(chaos::judge::test::has_finding(verdict.findings.inconclusive,
                                        {"return-not-shown", {{"accepted_ms", 2'055}}}));
  CHECK(verdict.invariants.back().status == chaos::judge::InvariantStatus::Inconclusive);
}

TEST_CASE("a pod's own probe shows that it has met its objective") {
  SystemRun run;
  run.changed_plan().parts[0].returns_within_ms = 2'000;
  record_terms(run);
  const std::string faults = run.read("faults.ndjson");
  json proof = json::parse(faults.substr(faults.find('\n'))).at("proof");
  proof["seen"]["ready_by"] = "httpGet";
  run.edit("faults.ndjson", {{"fault_id", 1}}, {{"proof", proof}});
  CHECK(doubts_of(run).empty());
}

TEST_CASE("a kill at a message is proven only when it did not miss the sender's instance") {
  const auto proven = [](const json& changed) {
    const SystemRun run;
    run.edit("faults.ndjson", {{"fault_id", 1}}, changed);
    const chaos::judge::Verdict verdict = run.judged();
    CHECK((verdict.verdict == chaos::judge::VerdictKind::Pass) == (verdict.faults_proven == 1));
    return verdict.faults_proven == 1;
  };
  CHECK(proven({{"sender", "worker"}, {"sender_relation", "other-program"}}));
  CHECK_FALSE(proven({{"sender", "payout-2"}}));
  CHECK_FALSE(proven({{"sender_relation", "other-instance"}}));
  CHECK_FALSE(proven({{"sender_relation", "other-instance-intended"}}));  // not by its file
  CHECK_FALSE(proven({{"sender_relation", "unknown"}}));
  CHECK_FALSE(proven({{"sender_relation", nullptr}}));
}

TEST_CASE("the judge goes by what the client made of an answer's body") {
  const SystemRun run;
  run.edit("history.ndjson", {{"type", "answer"}, {"op", 0}}, {{"told", "refused"}});
  CHECK(codes_of(run.judged().findings.fail) == Codes{"refused-and-paid"});
  for (const int op : {0, 4, 5}) {
    run.edit("history.ndjson", {{"type", "answer"}, {"op", op}},
             {{"told", "unknown"}, {"problem", "Insufficient funds"}});
  }
  const chaos::judge::Verdict verdict = run.judged();
  CHECK(verdict.load_acknowledged == 0);
  CHECK(chaos::judge::test::is_finding(
      verdict.findings.inconclusive.at(0),
      chaos::judge::Finding("nothing-accepted")
          .because({"answers-with-status",
                    {{"status", 200}, {"count", 3}, {"error", "Insufficient funds"}}})));
  CHECK(verdict.findings.fail.empty());
}

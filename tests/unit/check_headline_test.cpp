// The first words of a verdict: what people ask, and never better than the records.
#include <catch2/catch.hpp>

#include "check_run.h"
#include "tests/unit/expected_finding.h"

namespace roulette::chaos::judge::test {

TEST_CASE("a verdict's headline counts kills and payments, and says that none was lost") {
  Run run;
  CHECK(run.judged().headline.starts_with(
      "1 kill and 2 other faults, 4 payments: none lost, none paid twice; hit "));
}

TEST_CASE("a verdict's headline says what was lost and what was paid twice") {
  Run lost;
  lost.blocks[7] = {lost.paid[2].tx};
  CHECK(lost.judged().headline.find("4 payments: 1 LOST, none paid twice") != std::string::npos);
  Run twice;
  twice.blocks[8] = {twice.spend_spare(twice.paid[0].script, twice.paid[0].amount_sat)};
  CHECK(twice.judged().headline.find("none lost, 1 PAID TWICE") != std::string::npos);
}

TEST_CASE("a verdict's headline claims nothing that its records do not hold") {
  Run run;
  run.files.erase("state/chain.ndjson");
  run.facts.interrupted = true;
  const std::string headline = run.judged().headline;
  CHECK(headline.find("not shown that none was lost") != std::string::npos);
  Run unproven;
  unproven.line("faults.ndjson", {{"signal", "SIGKILL"}})["proof"]["wtermsig"] = 15;
  CHECK(unproven.judged().headline.starts_with("0 kills"));
}

TEST_CASE("what was required and not exercised is a reason, and else did not apply") {
  Run run;
  run.keep_quorum();
  const Verdict required = run.judged();
  CHECK(not_applicable(required).empty());
  Finding unexercised("required-not-exercised");
  unexercised.invariant = "safe-refusal";
  CHECK(has_reason(required, unexercised));
  run.experiment.require = {"no-duplicate-payment"};
  const Verdict verdict = run.judged();
  REQUIRE(not_applicable(verdict).size() == 1);
  CHECK(not_applicable(verdict)[0].starts_with("safe-refusal ("));
}

}  // namespace roulette::chaos::judge::test

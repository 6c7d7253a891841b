// What `verify` checks in an exploration, besides its runs.
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/explore/record/exploration_id.h"
#include "tests/unit/planned_exploration.h"

namespace roulette::chaos::explore::test {

TEST_CASE("the id of an exploration fits no other file and no older version") {
  Exploration state;
  state.experiment_sha256 = std::string(64, 'a');
  state.id = "0123456789abcdef";
  CHECK(needs_bound_id(state));
  CHECK_FALSE(has_bound_id(state));
  state.id = bound_id(state.id, state);
  CHECK(has_bound_id(state));
  const auto check_id_does_not_fit = [&] {
    CHECK(needs_bound_id(state));
    CHECK_FALSE(has_bound_id(state));
  };
  SECTION("another file") {
    state.experiment_sha256.back() = 'b';
    check_id_does_not_fit();
  }
  SECTION("an older version") {
    state.version = GENERATE(1U, 2U);
    state.older.emplace();
    check_id_does_not_fit();
  }
}

TEST_CASE("to remove the cell that stands for a lasting doubt gives no pass") {
  Planned planned{Service()};
  judge::Verdict verdict;
  verdict.verdict = judge::VerdictKind::Inconclusive;
  verdict.findings.inconclusive = {judge::Finding("watch-too-short")};
  CHECK(planned.claims().check_doubts(1, verdict).empty());
  verdict.findings.inconclusive.emplace_back("nothing-paid");
  const std::string doubt = "run 2 left a doubt that no other run can remove: nothing-paid";
  CHECK(planned.claims().check_doubts(1, verdict) == Sentences{"it says pass, but " + doubt});
  SECTION("with that cell, the doubt is listed") {
    planned.add({{gap_cell("runs/2", "")}, {}});
    evidence::Claims claims = planned.claims();
    CHECK(claims.check_doubts(1, verdict).empty());
    CHECK(claims.caveats().not_covered == Sentences{doubt});
  }
  SECTION("an older one is authentic, but its pass is not confirmed") {
    planned.state.older = OlderFormat{true};
    evidence::Claims claims = planned.claims();
    CHECK(claims.check_doubts(1, verdict).empty());
    CHECK(claims.caveats().against_pass == Sentences{doubt});
  }
  SECTION("later runs make up only for one that the operator stopped") {
    const auto [why, by_operator] = GENERATE(
        table<std::string, bool>({{"interrupted by a signal", true},
                                  {"the lever was engaged: an incident", true},
                                  {"the plan has expired", true},
                                  {"the approved minutes of the exploration are used up", true},
                                  {"stopped early: the node is gone", false}}));
    verdict.findings.inconclusive.push_back({"interrupted", {{"why", why}}});
    evidence::Claims claims = planned.claims();
    CHECK(claims.check_doubts(1, verdict).empty());
    CHECK(claims.caveats().against_pass.empty() == by_operator);
  }
  SECTION("the operator's stop excuses only the doubts that it can cause") {
    using judge::Finding;
    std::vector<Finding>& doubts = verdict.findings.inconclusive;
    doubts.push_back({"interrupted", {{"why", "any words"}, {"by", "signal"}}});
    doubts.push_back({"run-problem", {{"problem", "a part is down"}, {"after_stop", 1}}});
    CHECK(planned.claims().check_doubts(1, verdict).empty());
    doubts.push_back(GENERATE(Finding("paid-after-refusal"), Finding("run-problem")));
    CHECK(planned.claims().check_doubts(1, verdict).size() == 1);
    verdict.older = {4, verdict.verdict, verdict.verdict};
    evidence::Claims claims = planned.claims();
    CHECK(claims.check_doubts(1, verdict).empty());
    CHECK(claims.caveats().against_pass.size() == 1);
  }
  SECTION("the operator's stop does not excuse an order that was overdue by then") {
    std::vector<judge::Finding>& doubts = verdict.findings.inconclusive;
    doubts.push_back({"interrupted", {{"why", "any words"}, {"by", "signal"}}});
    doubts.push_back({"unpaid-before-deadline", {{"order", "a"}}});
    CHECK(planned.claims().check_doubts(1, verdict).empty());
    doubts.back().arguments[judge::kOverdueArgument] = std::int64_t{1};
    CHECK(planned.claims().check_doubts(1, verdict).size() == 1);
  }
  SECTION("a doubt counts although only its claim has it") {
    verdict.findings.inconclusive.pop_back();
    verdict.claims = {judge::Claim::open("records-complete", {"record-of-no-process"})};
    CHECK(planned.claims().check_doubts(1, verdict).size() == 1);
  }
  SECTION("the code of who stopped it counts, whatever the sentence says") {
    const auto [by, by_operator] =
        GENERATE(table<std::string, bool>({{"rule", false}, {"workload", false}, {"lever", true}}));
    const char* why = by_operator ? "any words" : "interrupted by a signal";
    verdict.findings.inconclusive.push_back({"interrupted", {{"why", why}, {"by", by}}});
    evidence::Claims claims = planned.claims();
    CHECK(claims.check_doubts(1, verdict).empty());
    CHECK(claims.caveats().against_pass.empty() == by_operator);
  }
}

TEST_CASE("an older pass is not confirmed if a cell has not held, or a run hides a violation") {
  using judge::VerdictKind;
  Planned planned{Service()};
  planned.state.older = OlderFormat{true};
  const std::string how = GENERATE("honest", "untried cell", "violation");
  CAPTURE(how);
  if (how == "untried cell") planned.state.cells[0].result.status = record::CellStatus::NotRun;
  judge::Verdict verdict;
  verdict.verdict = how == "violation" ? VerdictKind::Fail : VerdictKind::Pass;
  verdict.older = {4, VerdictKind::Pass, verdict.verdict};
  verdict.reasons = {"an order was paid twice"};
  evidence::Claims claims = planned.claims();
  CHECK(claims.check_cells() == kNoSentences);
  CHECK(claims.check_doubts(0, verdict) == kNoSentences);
  CHECK(claims.caveats().against_pass.empty() == (how == "honest"));
}

TEST_CASE("verify refuses a pass with other waivers than those of its runs") {
  Planned planned{Service()};
  planned.state.untested = first_untested(planned.service.workload, planned.scope);
  CHECK(planned.claims().check_untested() == kNoSentences);
  planned.state.waivers = {"starvation-ruled-out"};
  CHECK(planned.claims().check_untested().size() == 1);
}

}  // namespace roulette::chaos::explore::test

// What an exploration reads from one judged run: which cells it has proven, which cell it blames,
// and whether another run can make up for its doubts.
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/explore/doubts.h"
#include "chaos/explore/outcome.h"
#include "chaos/judge/run_records.h"
#include "tests/unit/planned_exploration.h"

namespace roulette::chaos::explore::test {
namespace {

using judge::Finding;

struct FaultRecords : judge::RunRecords {
  judge::Events events;
  [[nodiscard]] const judge::Events& log() const override { return events; }
};

// An inconclusive run with three proven kills. Rule N becomes due at 10 * (N + 1) s.
struct ThreeKills {
  ThreeKills() {
    for (std::uint64_t rule = 0; rule < 3; ++rule) {
      judge::FaultRecord& fault = faults.emplace_back();
      fault.rule = rule;
      fault.fault_id = rule + 1;
      fault.fired = true;
      fault.victim = "api";
      fault.due_us = seconds(10 * std::ssize(faults)).us;
    }
    verdict.verdict = judge::VerdictKind::Inconclusive;
  }
  judge::ViolationTimeline& fail(const Finding& violation) {
    verdict.verdict = judge::VerdictKind::Fail;
    verdict.findings.fail.push_back(violation);
    verdict.stories.emplace_back().rule = violation.code;
    return verdict.stories.back();
  }
  [[nodiscard]] RunOutcome outcome(std::size_t rules_per_cell = 1) const {
    Exploration state;
    state.observation = service.seen;
    state.cells.emplace_back().rules.resize(rules_per_cell);
    state.cells.push_back(Cell(state.cells.front()));
    if (closes) state.cells.back().tier = Tier::Closing;
    CellList cells(faults.size() / rules_per_cell, 0);
    cells.back() = 1;
    const auto records = std::make_shared<FaultRecords>();
    records->faults = faults;
    return outcome_of(service.workload, state, cells, {verdict, records, {}});
  }
  [[nodiscard]] RunOutcome with_doubts(std::vector<Finding> doubts) {
    verdict.findings.inconclusive = std::move(doubts);
    return outcome();
  }

  Service service;
  std::vector<judge::FaultRecord> faults;
  judge::Verdict verdict;
  bool closes = false;  // the last cell is a closing one
};

}  // namespace

TEST_CASE("a cell of several faults is proven only if each of them is") {
  ThreeKills run;
  CHECK(run.outcome(3).cells.at(0).injection == InjectionStatus::Proven);
  judge::FaultRecord& fault = run.faults.at(GENERATE(0U, 1U, 2U));
  fault.defect = Finding("not-killed");
  CHECK(run.outcome(3).cells.at(0).injection == InjectionStatus::NotProven);
  fault.fired = false;
  CHECK(run.outcome(3).cells.at(0).injection == InjectionStatus::NotReached);
  fault.had_turn = false;
  CHECK(run.outcome(3).cells.at(0).injection == InjectionStatus::NotTried);
}

TEST_CASE(
    "a failure is blamed on the fault that it names, or that its operation met, or the last") {
  ThreeKills run;
  judge::ViolationTimeline& timeline = run.fail("member-did-not-rejoin");
  CHECK(run.outcome().culprit == 2U);
  timeline.steps.emplace_back().t_us = seconds(25).us;
  CHECK(run.outcome().culprit == 1U);
  run.verdict.findings.fail.front().arguments["fault"] = std::int64_t{3};
  CHECK(run.outcome().culprit == 2U);
  timeline.earlier_rule = 0;  // it did the damage that the other revealed
  CHECK(run.outcome().culprit == 0U);
}

TEST_CASE("a failure is not blamed on a fault that did not fire") {
  ThreeKills run;
  run.fail({"member-did-not-rejoin", {{"fault", 3}}});
  run.faults[2].fired = false;
  CHECK(run.outcome().culprit == 1U);
  run.faults[0].fired = run.faults[1].fired = false;
  CHECK_FALSE(run.outcome().culprit.has_value());
}

TEST_CASE("harm to an earlier run's order is blamed on no cell, and hides no other violation") {
  ThreeKills run;
  run.fail({"earlier-order-paid", {{"earlier_order", "o"}}});
  CHECK_FALSE(run.outcome().culprit.has_value());
  run.fail("paid-twice");
  CHECK(run.outcome().finding.code == "paid-twice");
  CHECK(run.outcome().culprit == 2U);
}

TEST_CASE("a service that was seen to write before its irreversible step is not told to") {
  const auto remedy_after = [](const std::vector<std::string>& points, bool unsynced = false) {
    ThreeKills run;
    Observation& seen = run.service.seen = {};
    for (const std::string& point : points) {
      Step& step = seen.steps.emplace_back();
      step.point = point;
      step.via = point.substr(0, point.find('.'));
      step.kind = step.via == "api" ? StepKind::BeforeCall : StepKind::Request;
    }
    seen.steps.back().irreversible = true;
    seen.steps.back().follows_write = unsynced;
    judge::ViolationTimeline& timeline = run.fail("paid-twice");
    timeline.remedy = "Store it first.";
    timeline.missing_write = judge::MissingWrite::BeforeEffect;
    return run.outcome().finding.remedy;
  };
  const std::string sync = "api.fsync.before", sign = "node.sign.request.before",
                    pay = "node.pay.request.before";
  CHECK(remedy_after({sign, sync, pay}).empty());
  CHECK(remedy_after({sign, "db.commit.request.before", pay}).empty());
  CHECK(remedy_after({sign, pay}, true).empty());
  CHECK_FALSE(remedy_after({sync, sign, pay}).empty());
}

TEST_CASE("a run is sound if its only doubts are about single faults") {
  ThreeKills run;
  CHECK(run.with_doubts({"fault-not-proven", "fault-not-fired"}).is_sound);
  CHECK_FALSE(run.with_doubts({"fault-not-proven", "floor-completed"}).is_sound);
  run.verdict.claims = {judge::Claim::open("records-complete", {"record-of-no-process"})};
  CHECK_FALSE(run.with_doubts({Finding("fault-not-proven")}).is_sound);
}

TEST_CASE("a violation without a time is not blamed on a closing cell") {
  ThreeKills run;
  run.closes = GENERATE(false, true);
  run.fail(Finding("balance-too-high"));
  CHECK(run.outcome().culprit == (run.closes ? 1U : 2U));
}

TEST_CASE("only a doubt that is known to be harmless is forgotten") {
  const auto lasts = [](const Finding& doubt) {
    return ThreeKills().with_doubts({"no-fault-tested", doubt}).has_lasting_doubt;
  };
  const Finding unseparated("cell-not-separated", {{"fault", 1}});
  CHECK(lasts(unseparated));
  CHECK(lasts("nothing-paid"));
  CHECK(lasts(Finding("required-inconclusive").because(unseparated)));
  CHECK_FALSE(lasts("sender-unknown"));
  CHECK_FALSE(lasts(Finding("required-inconclusive").because("too-few-signatures")));
}

TEST_CASE("a run that met a stall is not sound, and leaves no lasting doubt") {
  const RunOutcome outcome = ThreeKills().with_doubts({"nothing-paid", "unpaid-while-stalled"});
  CHECK(outcome.has_stalled);
  CHECK_FALSE(outcome.is_sound);
  CHECK_FALSE(outcome.has_lasting_doubt);
}

TEST_CASE("a fault or a payment that was a little late excuses no other doubt") {
  const Finding late =
      GENERATE(Finding("perhaps-paid-late"), Finding("fault-not-proven").because("fault-too-late"));
  CHECK_FALSE(ThreeKills().with_doubts({late}).has_lasting_doubt);
  CHECK(ThreeKills().with_doubts({late, "nothing-paid"}).has_lasting_doubt);
}

TEST_CASE("a stop leaves a lasting doubt unless it is the operator's") {
  const std::string by = GENERATE("signal", "rule");
  CHECK_FALSE(ThreeKills().with_doubts({Finding("no-fault-tested")}).interrupted);
  const RunOutcome outcome =
      ThreeKills().with_doubts({Finding("interrupted", {{"why", "any words"}, {"by", by}})});
  CHECK(outcome.interrupted);
  CHECK(outcome.summary == "any words");
  CHECK(outcome.has_lasting_doubt == (by == "rule"));
}

TEST_CASE("a probe without evidence is a lasting doubt only if its cause is one") {
  const Service service(kSigners);
  const auto lasts = [&](const char* cause, bool stopped) {
    judge::Verdict verdict;
    verdict.verdict = judge::VerdictKind::Inconclusive;
    std::vector<Finding>& doubts = verdict.findings.inconclusive;
    doubts = {Finding("probe-without-evidence").because(Finding(cause))};
    if (stopped) doubts.push_back({"interrupted", {{"why", "any words"}, {"by", "signal"}}});
    return lasting_doubt(service.workload, verdict).has_value();
  };
  CHECK_FALSE(lasts("nothing-fresh-reached-signer", false));
  CHECK_FALSE(lasts("probe-shorter-than-signing", false));
  CHECK(lasts("refusal-without-control", false));
  CHECK_FALSE(lasts("refusal-without-control", true));
}

}  // namespace roulette::chaos::explore::test

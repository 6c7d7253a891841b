// The control mapping says of a run only what that run showed.
#include <catch2/catch.hpp>

#include "chaos/cluster/plan/cluster_plan.h"
#include "chaos/evidence/control_claims.h"
#include "chaos/evidence/controls.h"
#include "chaos/judge/own_delays.h"
#include "common/base/strings.h"

namespace roulette::chaos::evidence {
namespace {

using Catch::Contains;
using judge::InvariantStatus;
using judge::VerdictKind;

// It passed, with one proven kill.
struct MappedRun : judge::RunRecords {
  MappedRun() {
    verdict.verdict = VerdictKind::Pass;
    for (const char* id : {"no-duplicate-payment", "no-lost-withdrawal"})
      verdict.invariants.push_back({id, InvariantStatus::Pass, 9, {}, ""});
    experiment = cluster::experiment_on({});
    experiment.faults.emplace_back();
    judge::FaultRecord& fault = faults.emplace_back();
    fault.fired = true;
    fault.signal = "SIGKILL";
    fault.victim = "signer-0";
    fault.ready_us = 1;
  }
  const judge::Events& log() const override { return events; }

  ControlStatement about(const std::string& reference) const {
    for (const ControlStatement& one : control_statements(verdict, *this)) {
      if (one.control.reference == reference) return one;
    }
    return {};
  }
  std::string continuity() const { return joined(about("500.16").evidence, "\n"); }

  judge::Events events;
  judge::Verdict verdict;
};

}  // namespace

TEST_CASE("a run that ignored the run queue is no evidence of the threshold") {
  MappedRun run;
  run.verdict.invariants.push_back({"threshold-enforced", InvariantStatus::Pass, 9, {}, ""});
  const auto shows = [&run](const char* claim) {
    ControlStatement statement;
    add_claim(claim, run.verdict, run, statement);
    return !statement.evidence.empty();
  };
  CHECK(shows("threshold"));
  run.verdict.claims = {
      judge::Claim::waived(judge::kStarvationClaim, "ROULETTE_OWN_CORES", {"run-queue-ignored"})};
  CHECK_FALSE(shows("threshold"));
  CHECK(shows("payments"));
}

TEST_CASE("a run is evidence of failover only if it passed under a proven outage") {
  MappedRun run;
  CHECK_THAT(run.continuity(), Contains("No payment was lost or made twice") &&
                                   Contains("1 SIGKILL") && !Contains("Signing"));
  const auto check_status = [&] { CHECK(run.about("500.16").status() == ControlStatus::NotShown); };
  SECTION("no fault") {
    run.faults.clear();
    check_status();
  }
  SECTION("an unproven fault") {
    run.faults[0].defect.emplace("any");
    check_status();
  }
  SECTION("a fault on a part that takes no part in a payment") {
    run.faults[0].hit_bystander = true;
    for (const ControlStatement& one : control_statements(run.verdict, run))
      CHECK(one.status() == ControlStatus::NotShown);
  }
  SECTION("a fault that takes nothing out") {
    run.faults[0].signal = "hold-blocks";
    check_status();
  }
  SECTION("an inconclusive run") {
    run.verdict.verdict = VerdictKind::Inconclusive;
    check_status();
  }
  SECTION("an invariant without checks, and a return that is only an open port") {
    run.verdict.invariants[1].status = InvariantStatus::NotExercised;
    run.verdict.outages.push_back({0, "signer-0", 1, false, 1});
    check_status();
  }
}

TEST_CASE("a run that paid twice counts against continuity, and is still a test") {
  MappedRun run;
  const auto check_status = [&] {
    CHECK(run.about("500.16").status() == ControlStatus::Contradicted);
    CHECK_THAT(run.continuity(), !Contains("No payment"));
    CHECK(run.about("Article 24").status() == ControlStatus::Supported);
  };
  SECTION("a violation") {
    run.verdict.verdict = VerdictKind::Fail;
    run.verdict.invariants[0].status = InvariantStatus::Fail;
    check_status();
  }
  SECTION("as expected") {
    run.experiment.expect = experiment::Expectation::Duplicate;
    CHECK_THAT(run.about("Article 24").evidence.at(0), Catch::Contains("PAID TWICE"));
    check_status();
  }
}

TEST_CASE("a backup or a lost site is claimed only by a run that had one") {
  MappedRun run;
  cluster::editable_plan(run.experiment).sites.members = {{"a", {"signer-0", "signer-1"}},
                                                          {"b", {"signer-2"}}};
  CHECK_THAT(run.continuity(), !Contains("backups") && !Contains("site"));
  run.faults[0].recover = "restored";
  run.faults.push_back(run.faults[0]);
  run.faults[1].victim = "signer-1";
  CHECK_THAT(run.continuity(), Contains("backups") && Contains("site"));
  run.faults[1].fault_id = 1;  // one after the other
  CHECK_THAT(run.continuity(), !Contains("site"));
}

TEST_CASE("every CCSS reference is an aspect of version 9") {
  std::string references;
  for (const Control& one : all_controls()) {
    if (one.framework != "CCSS") continue;
    CHECK(one.source_version == "9.0");
    references += one.reference + " ";
  }
  CHECK(references == "1.02 1.03 1.05 2.01 2.02 2.04 ");
}

}  // namespace roulette::chaos::evidence

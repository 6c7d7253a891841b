// What a fault's line must say for a power loss to count, and what the tool's log must say of it.
#include <catch2/catch.hpp>

#include "chaos/cluster/judge/told.h"
#include "chaos/judge/fault_proof.h"
#include "tests/unit/expected_finding.h"

using namespace roulette::chaos::judge;

namespace {

FaultRecord power_loss() {
  FaultRecord fault;
  fault.signal = "power-loss";
  fault.point = "signer.process.at_time";
  fault.victim = "signer-1";
  fault.role = "signer";
  fault.fired = fault.proven = fault.has_proof = true;
  fault.send_result = 0;
  fault.sent_us = 1000;
  fault.wtermsig = 9;
  fault.dropped = roulette::chaos::power::PowerLoss{
      .files = 1, .writes = 2, .bytes = 300, .writes_seen = 9, .syncs_seen = 4, .doubt = ""};
  return fault;
}

}  // namespace

TEST_CASE("a power loss is proven by the death and by what was dropped") {
  FaultRecord fault = power_loss();
  CHECK_FALSE(proof_defect(fault));
  fault.dropped = roulette::chaos::power::PowerLoss{};
  fault.dropped->syncs_seen = 1;  // all was synced: a fact, no defect
  CHECK_FALSE(proof_defect(fault));
  fault.dropped = roulette::chaos::power::PowerLoss{};
  CHECK(test::is_finding(proof_defect(fault), "power-loss-unwatched"));
  fault.dropped->writes_seen = 7;
  fault.dropped->doubt = "table is mapped for writing";
  CHECK(test::is_finding(proof_defect(fault),
                         {"power-loss-in-doubt", {{"doubt", "table is mapped for writing"}}}));
  fault.dropped.reset();
  CHECK(test::is_finding(proof_defect(fault), "power-loss-undescribed"));
  fault = power_loss();
  fault.wtermsig.reset();
  CHECK(test::is_finding(proof_defect(fault), "not-killed"));
  fault = power_loss();
  fault.proven = false;
  CHECK(test::is_finding(proof_defect(fault), "not-called-proven"));
}

TEST_CASE("what was dropped stands in the tool's log at the victim's end, too") {
  roulette::chaos::cluster::History history;
  const FaultRecord fault = power_loss();
  CHECK(roulette::chaos::cluster::untold_loss(history, fault).has_value());
  Exited end;
  end.name = "signer-1";
  end.t_us = 1500;
  end.signal = 9;
  end.dropped = fault.dropped;
  history.events.exited = {end};
  CHECK_FALSE(roulette::chaos::cluster::untold_loss(history, fault).has_value());
  history.events.exited[0].dropped->writes = 0;
  CHECK(roulette::chaos::cluster::untold_loss(history, fault).has_value());
  history.events.exited = {end};
  history.events.exited[0].name = "signer-2";
  CHECK(roulette::chaos::cluster::untold_loss(history, fault).has_value());
  FaultRecord kill = fault;
  kill.signal = "SIGKILL";
  kill.dropped.reset();
  CHECK_FALSE(roulette::chaos::cluster::untold_loss(history, kill).has_value());
}

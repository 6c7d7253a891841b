// What a fault's line must say for a power loss to count, and what the tool's log must say of it.
#include <catch2/catch.hpp>

#include "chaos/judge/cluster/told.h"
#include "chaos/judge/fault_proof.h"
#include "tests/unit/check_run.h"

using namespace roulette::check;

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
  fault.dropped = roulette::chaos::PowerLoss{
      .files = 1, .writes = 2, .bytes = 300, .writes_seen = 9, .syncs_seen = 4, .doubt = ""};
  return fault;
}

}  // namespace

TEST_CASE("a power loss is proven by the death and by what was dropped") {
  FaultRecord fault = power_loss();
  CHECK(roulette::check::test::defect_text(proof_defect(fault)).empty());
  fault.dropped = roulette::chaos::PowerLoss{};
  fault.dropped->syncs_seen = 1;  // all was synced: a fact, no defect
  CHECK(roulette::check::test::defect_text(proof_defect(fault)).empty());
  fault.dropped = roulette::chaos::PowerLoss{};
  CHECK(roulette::check::test::defect_text(proof_defect(fault)) ==
        "no write or sync of its target was observed");
  fault.dropped->writes_seen = 7;
  fault.dropped->doubt = "table is mapped for writing";
  CHECK(roulette::check::test::defect_text(proof_defect(fault)) == "table is mapped for writing");
  fault.dropped.reset();
  CHECK(roulette::check::test::defect_text(proof_defect(fault)) ==
        "its record does not say which data was dropped");
  fault = power_loss();
  fault.wtermsig.reset();
  CHECK(roulette::check::test::defect_text(proof_defect(fault)) ==
        "the process was not seen to die of signal 9");
  fault = power_loss();
  fault.proven = false;
  CHECK(roulette::check::test::defect_text(proof_defect(fault)) ==
        "the tool did not record it as proven");
}

TEST_CASE("what was dropped stands in the tool's log at the victim's end, too") {
  History history;
  const FaultRecord fault = power_loss();
  CHECK(untold_loss(history, fault).has_value());
  Exited end;
  end.name = "signer-1";
  end.t_us = 1500;
  end.signal = 9;
  end.dropped = fault.dropped;
  history.events.exited = {end};
  CHECK_FALSE(untold_loss(history, fault).has_value());
  history.events.exited[0].dropped->writes = 0;
  CHECK(untold_loss(history, fault).has_value());
  history.events.exited = {end};
  history.events.exited[0].name = "signer-2";
  CHECK(untold_loss(history, fault).has_value());
  FaultRecord kill = fault;
  kill.signal = "SIGKILL";
  kill.dropped.reset();
  CHECK_FALSE(untold_loss(history, kill).has_value());
}

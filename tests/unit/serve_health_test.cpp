// What the coordinators' answers mean for a cluster, and how the live page's picture takes that.
#include <catch2/catch.hpp>

#include "chaos/cluster/target/cluster_health.h"
#include "chaos/view/serve/run_picture.h"

namespace roulette::chaos::cluster {
namespace {

// Of a 2-of-3 group.
CoordinatorView seeing(const std::set<std::string>& signers) {
  return {signers.size() >= 2, true, "", 2, 3, signers};
}

ClusterHealth health_by(const CoordinatorView& first, const CoordinatorView& second) {
  return assess_health({{{"coordinator-0", first}, {"coordinator-1", second}},
                        {},
                        {"signer-0", "signer-1", "signer-2"}});
}

CoordinatorView seeing_all() {
  return seeing({"signer-0", "signer-1", "signer-2"});
}

TEST_CASE("signers that are split between coordinators are no quorum") {
  const ClusterHealth health = health_by(seeing({"signer-0"}), seeing({"signer-1"}));
  CHECK(health.state == HealthState::Blocked);
  CHECK(health.unusable.size() == 2);
}

TEST_CASE("a link that only one coordinator has lost is reported") {
  CHECK(health_by(seeing_all(), seeing_all()).state == HealthState::Ok);
  const ClusterHealth one = health_by(seeing({"signer-0", "signer-1"}), seeing_all());
  CHECK(one.state == HealthState::Degraded);
  CHECK(one.why == "coordinator-0 cannot use signer-2");
  CoordinatorView no_ledger = seeing_all();
  no_ledger.ready = false;
  no_ledger.why_not_ready = "no-ledger";
  CHECK(health_by(seeing_all(), no_ledger).unusable.contains("coordinator-1"));
  CHECK(health_by(no_ledger, no_ledger).state == HealthState::Blocked);
}

TEST_CASE("without a coordinator's metrics a cluster's health is unknown") {
  CHECK(assess_health({}).state == HealthState::Unknown);
  CHECK_FALSE(read_coordinator_view("\nroulette_coordinator_ready 1\n"));
}

TEST_CASE("a problem counts from the second round of probes, and a recovery at once") {
  const ClusterHealth good = health_by(seeing_all(), seeing_all());
  const ClusterHealth bad = health_by(seeing({}), seeing({}));
  CHECK(confirmed_health(good, bad) == good);
  CHECK(confirmed_health(bad, bad) == bad);
  CHECK(confirmed_health(bad, good) == good);
}

TEST_CASE("a process is up only while the supervisor and the probes agree") {
  view::serve::RunPicture picture;
  int t_us = 0;
  const auto up_after = [&](const std::string& event, const std::string& rest = "") {
    picture.take_event(R"({"t_us":)" + std::to_string(++t_us) +
                       R"(,"process":"tool-0","name":"coordinator-0","event":")" + event + "\"" +
                       rest + "}");
    return picture.processes().at("coordinator-0").status == view::serve::ProcessStatus::Up;
  };
  const std::string silent = R"(,"unusable":{"coordinator-0":"silent"})";
  CHECK_FALSE(up_after("spawned"));
  CHECK(up_after("up"));
  CHECK_FALSE(up_after("health", silent));
  CHECK_FALSE(up_after("up"));
  CHECK(up_after("health"));
  // It only waits for signers; then it is killed, of which no second `down` is written.
  CHECK(up_after("down", R"(,"why":"quorum-lost")"));
  CHECK_FALSE(up_after("exited"));
  CHECK(up_after("up"));
  CHECK_FALSE(up_after("health", silent));
  CHECK_FALSE(up_after("exited"));
  CHECK_FALSE(up_after("health"));
}

}  // namespace
}  // namespace roulette::chaos::cluster

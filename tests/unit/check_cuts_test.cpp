// Which processes of the built-in cluster count as up while the network is cut, and how much time
// distances and delays allow for a signature.
#include <catch2/catch.hpp>
#include <string>
#include <vector>

#include "chaos/cluster/judge/checkers.h"
#include "chaos/cluster/judge/timelines.h"
#include "chaos/experiment/network_rules.h"
#include "chaos/fault/network_action.h"

namespace {

using roulette::chaos::cluster::History;
using roulette::chaos::cluster::Timelines;
using roulette::chaos::judge::InvariantStatus;

constexpr std::int64_t kCutUs = 10'000'000, kHealedUs = 20'000'000, kBackUs = 23'000'000;
constexpr std::int64_t kRunEndUs = 30'000'000;

// The default cluster, all of it up from the start, with one network fault.
History cut_cluster(const std::string& kind, const std::vector<std::string>& victims,
                    const std::vector<std::string>& peers) {
  History history;
  for (const std::string& name : roulette::chaos::experiment::member_names(history.experiment)) {
    auto& event = history.events.up_down.emplace_back();
    event.name = name;
    event.up = true;
  }
  for (const std::string& victim : victims) {
    auto& fault = history.faults.emplace_back();
    fault.fault_id = 1;
    fault.signal = kind;
    fault.victim = victim;
    fault.fired = true;
    fault.sent_us = kCutUs;
    fault.ready_us = kHealedUs;
    fault.seen.lists["peers"] = peers;
    auto& logged = history.events.moments.emplace_back();
    logged.fault_id = 1;
    logged.name = victim;
    logged.moment = "sent";
    logged.t_us = kCutUs;
  }
  return history;
}

bool is_always_quorate(const History& history) {
  const auto times = Timelines(history).quorate(history.plan(), {0, kRunEndUs});
  return times.size() == 1 && times.front().contains(0, kRunEndUs);
}

History delayed_cluster(const std::vector<std::string>& victims) {
  History history = cut_cluster("network-delay", victims, {});
  for (auto& fault : history.faults) fault.parameters[roulette::chaos::fault::kDelayMs] = 500;
  return history;
}

// One payment before the fault, and one that is requested as the fault begins.
InvariantStatus continuity_of(History history, std::int64_t baseline_ms,
                              std::int64_t under_fault_ms) {
  history.sources.emplace_back();
  for (const auto& [name, at_us] : {std::pair<std::string, std::int64_t>("undisturbed", 0),
                                    {"disturbed", kCutUs},
                                    {"settle", kRunEndUs}}) {
    auto& phase = history.events.phases.emplace_back();
    phase.name = name;
    phase.t_us = at_us;
  }
  for (const std::int64_t at_us : {kCutUs / 2, kCutUs}) {
    auto& payment = history.operations.emplace_back();
    payment.key = payment.id = std::to_string(at_us);
    payment.intent = "new";
    payment.coordinator = "coordinator-0";
    payment.intended_us = payment.invoked_us = at_us;
    payment.answered = true;
    payment.answered_us = at_us + 1000 * (at_us < kCutUs ? baseline_ms : under_fault_ms);
    payment.status = 202;
    payment.state = "signed";
  }
  roulette::chaos::judge::Findings findings(history, "quorum-continuity");
  check_quorum_continuity(history, findings);
  const auto result = findings.result();
  REQUIRE(result.checked == 2);
  return result.status;
}

}  // namespace

TEST_CASE("a process that is cut off is down only until it has had time to connect again") {
  const History history = cut_cluster("partition", {"coordinator-0", "signer-0", "etcd-0"}, {});
  const Timelines lines(history);
  CHECK(lines.up_throughout("coordinator-0", 0, kCutUs));
  CHECK_FALSE(lines.up_throughout("coordinator-0", kBackUs - 1, kBackUs));
  CHECK(lines.up_throughout("coordinator-0", kBackUs, kRunEndUs));
  CHECK(lines.etcd_losses() == std::vector{kCutUs});
  CHECK(is_always_quorate(history));
}

TEST_CASE("a cut excuses the side without a quorum, whichever side the file calls the victims") {
  const std::vector<std::string> majority{"signer-0", "signer-1", "signer-2"};
  const History one_coordinator = cut_cluster("black-hole", majority, {"coordinator-0"});
  CHECK(is_always_quorate(one_coordinator));
  CHECK_FALSE(Timelines(one_coordinator).up_throughout("coordinator-0", 0, kRunEndUs));
  CHECK_FALSE(is_always_quorate(cut_cluster("black-hole", majority, {})));
}

TEST_CASE("a delay makes no process unreachable") {
  const History history = cut_cluster("network-delay", {"signer-0", "signer-1", "signer-2"}, {});
  CHECK(Timelines(history).up_throughout("signer-0", 0, kRunEndUs));
}

TEST_CASE("the distance between sites does not excuse a cluster that stalls during a partition") {
  History history = cut_cluster("partition", {"signer-0"}, {});
  roulette::chaos::cluster::editable_plan(history.experiment)
      .sites.round_trips_ms[{"east", "west"}] = 80;
  CHECK(continuity_of(history, 700, 3000) == InvariantStatus::Pass);
  CHECK(continuity_of(history, 700, 10'000) == InvariantStatus::Fail);
}

TEST_CASE("a delay allows more time only if no quorum of signers avoids it") {
  CHECK(continuity_of(delayed_cluster({"signer-0", "signer-1"}), 20, 5000) ==
        InvariantStatus::Fail);
  CHECK(continuity_of(delayed_cluster({"signer-0", "signer-1", "signer-2"}), 20, 5000) ==
        InvariantStatus::Pass);
  CHECK(continuity_of(delayed_cluster({"etcd-0"}), 20, 5000) == InvariantStatus::Pass);
  CHECK(continuity_of(delayed_cluster({"etcd-0"}), 20, 13'000) == InvariantStatus::Fail);
}

TEST_CASE("a cluster that signs only after a partition does not pass by its slow baseline") {
  const History history = cut_cluster("partition", {"signer-0"}, {});
  CHECK(continuity_of(history, 700, 8000) == InvariantStatus::Pass);
  CHECK(continuity_of(history, 700, 10'500) == InvariantStatus::Inconclusive);
}

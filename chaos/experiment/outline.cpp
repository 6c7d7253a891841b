// See outline.h.
#include "chaos/experiment/outline.h"

#include <filesystem>

#include "chaos/experiment/system_plan.h"

namespace roulette::chaos {
namespace {

std::string location_of(const PartPlan& part) {
  if (!part.unit.empty()) return "unit " + part.unit;
  if (!part.container.empty()) return "container " + part.container + " of " + part.engine;
  if (!part.pid_file.empty()) return part.executable + " by " + part.pid_file;
  return "started by the run: " + part.command.front();
}

Outline outline_of_system(const SystemPlan& plan) {
  Outline out;
  out.steps = {"asked", "accepted"};
  for (const PartPlan& part : plan.parts) out.locations[part.name] = location_of(part);
  for (const TapPlan& tap : plan.taps)
    out.locations[tap.name] = "messages from " + tap.listen + " to " + tap.to;
  out.approval_scope = "system";
  std::error_code unknown;
  out.base_folder = std::filesystem::current_path(unknown).string();
  return out;
}

Outline outline_of_cluster(const ClusterPlan& plan) {
  Outline out;
  out.steps = {"asked", "accepted", "signed", "sent", "confirmed"};
  out.periodic_events = {"usage", "health"};
  out.groups = {{"signer", "signers", plan.signers, plan.threshold},
                {"ledger", "ledger replicas", plan.ledgers, std::nullopt},
                {"etcd", "etcd members", plan.etcd, std::nullopt},
                {"coordinator", "coordinators", plan.coordinators, 1},
                {"bitcoind", "Bitcoin nodes", plan.nodes, 1}};
  out.approval_scope = "cluster";
  return out;
}

}  // namespace

Outline outline_of(const Experiment& experiment) {
  return experiment.system ? outline_of_system(*experiment.system)
                           : outline_of_cluster(experiment.cluster);
}

std::vector<Victim> possible_victims(const Experiment& experiment, const FaultInstance& fault) {
  if (!experiment.system || fault.victims.front().name != kSender) return fault.victims;
  std::vector<Victim> all;
  for (const PartPlan& part : experiment.system->parts) all.emplace_back(part.name, part.name);
  return all;
}

}  // namespace roulette::chaos

// What a file with a resharing gets when it is loaded for a run: see entries.h.
#include <algorithm>

#include "chaos/experiment/input_completion.h"
#include "chaos/fault/fault_kind.h"
#include "chaos/fault/procedure/entries.h"
#include "chaos/fault/procedure/procedure_plan.h"

namespace roulette::chaos::fault::procedure {
namespace {

constexpr char kRejoinProbe[] = "member-rejoins";
constexpr std::uint64_t kRejoinTurnMarginMs = 5000;  // beyond `outage_ms`, with the restart

// Only beside the own URLs of several members. With one, the probes rely on all requests going
// there.
void add_removed_url(const experiment::SystemPlan& system, const std::string& name, json& request) {
  const experiment::ClientPlan& client = system.workload->client_plan();
  const std::vector<std::string>& urls = client.request.urls;
  const auto removed = std::ranges::find(system.parts, name, &experiment::PartPlan::name);
  if (urls.size() < 2 || client.steps() != 1 || client.status || removed->ready.empty()) return;
  for (const std::string& url : urls) {
    const experiment::PartPlan* part = experiment::part_at(system, url);
    if (part == nullptr || part->name == name) return;
  }
  std::string url = urls.front();
  const std::string address = experiment::address_of_url(url);
  const std::size_t at = url.find(address);
  if (at == std::string::npos ||
      !experiment::is_quorum_member(system, experiment::part_at(system, url)->name))
    return;
  url.replace(at, address.size(), removed->ready);
  json& listed = request.at("urls");
  if (std::none_of(listed.begin(), listed.end(), [&](const json& one) { return one == url; }))
    listed.push_back(url);
}

}  // namespace

void complete_resharings(const experiment::Experiment& written, json& extension) {
  const experiment::SystemPlan& system = *written.system;
  json& workload = extension.at("system").at(system.workload->key);
  bool lacks_probe = false;
  for (const experiment::FaultRule& rule : written.faults) {
    if (rule.probe == kRejoinProbe && rule.target.parts == system.workload->quorum_plan()->parts)
      lacks_probe = false;
    const ProcedurePlan* plan = maintenance_of(system).procedure_of(rule.target.workload);
    if (plan == nullptr || !plan->reshares || rule.fault->name != kRun) continue;
    lacks_probe = true;
    for (const std::string& name : plan->removes) {
      if (workload.contains(json::json_pointer("/request/urls")))
        add_removed_url(system, name, workload.at("request"));
    }
  }
  if (!lacks_probe || (written.sequence && written.sequence->optional)) return;
  const experiment::QuorumPlan& quorum = *system.workload->quorum_plan();
  if (quorum.threshold == quorum.parts.size()) return;  // every signature needs each member
  json probe{{"probe", kRejoinProbe}};
  const std::uint64_t load_s = written.workload.duration_s;
  if (!written.sequence) probe["trigger"]["at_ms"] = load_s * 1000;
  extension.at("faults").push_back(probe);
  experiment::count_closing_rule(extension);
  const std::uint64_t turns = (quorum.parts.size() + quorum.threshold - 1) / quorum.threshold;
  extension.at("workload")["duration_s"] =
      load_s + (turns + 1) * (quorum.outage_ms + kRejoinTurnMarginMs) / 1000;
}

}  // namespace roulette::chaos::fault::procedure

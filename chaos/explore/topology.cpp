// See topology.h.
#include "chaos/explore/topology.h"

#include <algorithm>

#include "chaos/experiment/system_plan.h"
#include "chaos/explore/workload_cells.h"

namespace roulette::chaos::explore {

namespace {

// Without `names` or a quorum, the file does not say which parts are the leader's peers.
void add_roles(const experiment::LeaderPlan& leader, const WorkloadCells& workload, Topology& out) {
  const bool has_peers = !leader.names.empty() || workload.quorum;
  std::vector<std::string> candidates;
  for (const ExploredPart& part : out.parts) {
    const auto is_named = [&part](const auto& named) { return named.second == part.name; };
    const bool can_lead = !leader.names.empty() ? std::ranges::any_of(leader.names, is_named)
                          : workload.quorum     ? lists(workload.quorum->members, part.name)
                                                : !part.is_dependency;
    if (!can_lead) continue;
    if (!part.takes_signals() || part.in_pods) return;
    candidates.push_back(part.name);
  }
  out.leaders = candidates;
  if (has_peers && candidates.size() > 1) out.followers = candidates;
}

}  // namespace

bool Topology::takes_signals(const std::string& part) const {
  const auto found = std::ranges::find(parts, part, &ExploredPart::name);
  return found != parts.end() && found->takes_signals();
}

bool Topology::is_dependency(const std::string& part) const {
  const auto found = std::ranges::find(parts, part, &ExploredPart::name);
  return found != parts.end() && found->is_dependency;
}

bool Topology::can_be_cut_off(const std::string& part) const {
  const auto found = std::ranges::find(parts, part, &ExploredPart::name);
  return found != parts.end() && found->takes_signals() && found->is_remote &&
         !found->is_dependency && !has_several_parts(found->host);
}

bool Topology::has_several_parts(const std::string& host) const {
  return !host.empty() && std::ranges::count(parts, host, &ExploredPart::host) > 1;
}

Topology topology_of(const experiment::Experiment& explored, const experiment::ExploreScope& scope,
                     const WorkloadCells& workload) {
  const experiment::SystemPlan& system = *explored.system;
  Topology out;
  for (const experiment::PartPlan& part : system.parts) {
    out.parts.push_back({.name = part.name,
                         .host = part.host,
                         .in_scope = scope.hits(part.name),
                         .is_dependency = lists(workload.dependencies, part.name),
                         .is_remote = part.is_remote(),
                         .in_pods = part.target.removable,
                         .is_container = part.target.is_container,
                         .signal_obstacle = part.target.signal_obstacle,
                         .has_disposable_data = part.data.disposable,
                         .is_supervised = experiment::is_restarted_by_others(part),
                         .can_stay_down = part.target.can_stay_down || !part.target.supervised,
                         .is_replicated = part.target.replicated});
  }
  for (const experiment::TapPlan& tap : system.taps) {
    const experiment::TapEnds ends = experiment::members_at(system, tap);
    out.taps.push_back({tap.name, tap.listen.empty() ? tap.to : tap.listen,
                        lists(scope.procedure_taps, tap.name),
                        lists(scope.standby_taps, tap.name)});
    const auto part = std::ranges::find(system.parts, tap.beside, &experiment::PartPlan::name);
    const bool is_watched = part != system.parts.end() && part->target.is_container;
    if (is_watched && tap.listen.empty() && !(ends.client.empty() && ends.server.empty()))
      out.taps.back().family = ends.server.empty() ? tap.to : "members";
  }
  for (const auto& place : system.places) {
    for (const std::string& host : place->host_names()) out.hosts.push_back(host);
  }
  if (system.leader) add_roles(*system.leader, workload, out);
  return out;
}

}  // namespace roulette::chaos::explore

// See outline.h.
#include "chaos/experiment/outline.h"

#include <filesystem>

#include "chaos/experiment/section_kind.h"
#include "chaos/experiment/system_faults.h"
#include "chaos/experiment/system_plan.h"

namespace roulette::chaos::experiment {
namespace {

Outline outline_of_system(const SystemPlan& plan) {
  Outline out;
  out.steps = {"asked", "accepted"};
  for (const PartPlan& part : plan.parts) out.locations[part.name] = part.target.location;
  for (const TapPlan& tap : plan.taps) {
    const std::string from = tap.redirects        ? "the parts"
                             : tap.beside.empty() ? tap.listen
                                                  : tap.beside;
    out.locations[tap.name] = "messages from " + from + " to " + tap.to;
  }
  const SystemWorkload& workload = *plan.workload;
  out.locations.merge(workload.own_targets());
  for (const auto& section : plan.sections) section->describe(out.locations);
  out.operation = workload.kind.operation;
  out.operations = out.operation + "s";
  if (const QuorumPlan* quorum = workload.quorum_plan()) {
    out.groups = {{workload.kind.member, workload.kind.member + "s",
                   static_cast<std::uint32_t>(quorum->parts.size()), quorum->threshold,
                   quorum->parts}};
    out.quorum = workload.kind.member;
    out.lane_order = {out.quorum};
  }
  out.places = plan.places;
  out.sites = plan.sites.members;
  out.approval_scope = "system";
  std::error_code unknown;
  out.base_folder = std::filesystem::current_path(unknown).string();
  return out;
}

}  // namespace

Outline outline_of(const Experiment& experiment) {
  return subject_of(experiment).outline(experiment);
}

Outline SystemPlan::outline(const Experiment& experiment) const {
  Outline out = outline_of_system(*this);
  if (const MemberLimit limit = member_limit(experiment); !limit.members.empty())
    out.shared_limits["the quorum's members"] = limit.most;
  return out;
}

std::vector<targets::Victim> possible_victims(const Experiment& experiment,
                                              const FaultInstance& fault) {
  if (!is_found_late(fault.victims.front().name)) return fault.victims;
  std::vector<targets::Victim> all;
  for (const std::string& part : parts_hit_by(experiment.faults.at(fault.rule), *experiment.system))
    all.emplace_back(part, part);
  return all;
}

}  // namespace roulette::chaos::experiment

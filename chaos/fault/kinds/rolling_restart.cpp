// A deployment: each part under test is stopped and started again in turn, while an operation is
// under way. An experiment file has it as a sequence of stops, and an exploration as one cell.
#include <algorithm>
#include <string>
#include <vector>

#include "chaos/experiment/system_plan.h"
#include "chaos/explore/places.h"
#include "chaos/fault/kinds/built_in.h"
#include "chaos/fault/kinds/irreversible_steps.h"
#include "chaos/fault/kinds/registration.h"

namespace roulette::chaos::fault {
namespace {

constexpr std::uint32_t kRolloutDownMs = 100;

std::vector<std::string> deployed_parts(const explore::PlanContext& context) {
  const std::optional<explore::Quorum>& quorum = context.workload.quorum;
  std::vector<std::string> out;
  for (const explore::ExploredPart& part : context.topology.parts) {
    const bool is_deployed =
        quorum ? explore::lists(quorum->members, part.name)
               : !part.is_dependency && !only_answers(context.observation, part.name);
    if (is_deployed && part.takes_signals()) out.push_back(part.name);
  }
  return out;
}

std::optional<explore::CellDraft> rolling_cell(const explore::PlanContext& context,
                                               const explore::Situation& /*at*/) {
  const explore::ExploredKind* stop = explore::allowed_kind(context.scope, explore::KindRole::Stop);
  std::vector<std::string> parts = deployed_parts(context);
  if (stop == nullptr || stop->name == explore::kRollingRestart || parts.size() < 2)
    return std::nullopt;
  explore::FaultPlace place;
  if (const auto effects = irreversible_steps(context.observation); !effects.empty()) {
    place.step = effects.front();
    // Once the ends of this step have been restarted, operations may take another way.
    for (const std::vector<std::string>* ends : {&place.step->receivers, &place.step->senders}) {
      std::ranges::stable_partition(
          parts, [ends](const std::string& part) { return !explore::lists(*ends, part); });
    }
  }
  explore::CellDraft out{{}, explore::kOnceEach};
  for (const std::string& part : parts) {
    explore::CellRule aim = explore::situation_at(place, {explore::TargetKind::Part, part}).aim;
    aim.kind = stop->name;
    out.rules.push_back(explore::signal_rule(aim, targets::RecoverHow::Restart, kRolloutDownMs));
  }
  return out;
}

bool has_several_parts(const experiment::SystemPlan& system) {
  return system.parts.size() > 1;
}

}  // namespace

void register_rolling_restart(experiment::Registry& registry) {
  add_cells(
      registry,
      {explore::kRollingRestart, {explore::Site::Workload}, rolling_cell, explore::KindRole::Stop},
      {.has_target = has_several_parts});
}

}  // namespace roulette::chaos::fault

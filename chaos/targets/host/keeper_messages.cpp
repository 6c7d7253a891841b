// See keeper_messages.h.
#include "chaos/targets/host/keeper_messages.h"

#include <nlohmann/json.hpp>

namespace roulette::chaos {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(TlsFiles, ca, cert, key)

}  // namespace roulette::chaos

namespace roulette::chaos::experiment {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(ProbePlan, declared, url, statuses, body, contains, tls, command,
                                   timeout_ms)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(VersionPlan, stated, probe, field)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(PartSignals, kill, term, pause)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(PartPlan, name, pid_file, executable, start, unit, container,
                                   engine, command, host, ready, probe, disposable, signals,
                                   version)

}  // namespace roulette::chaos::experiment

namespace roulette::chaos::targets {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(RemoteProcess, id, description, start, pid)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(RemotePartState, sequence, running, why_down, terms,
                                   launch_report, exited, paused, signalled, survivors, ready,
                                   why_not_ready, probe_asked_us, wait, return_error,
                                   return_refused)

nlohmann::json part_state_message(const RemotePartState& state) {
  return state;
}

RemotePartState read_part_state(const nlohmann::json& message) {
  return message.get<RemotePartState>();
}

nlohmann::json part_plan_message(const experiment::PartPlan& part) {
  return part;
}

experiment::PartPlan read_part_plan(const nlohmann::json& message) {
  return message.get<experiment::PartPlan>();
}

}  // namespace roulette::chaos::targets

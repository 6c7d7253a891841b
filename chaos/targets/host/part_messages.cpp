// See part_messages.h.
#include "chaos/targets/host/part_messages.h"

#include <nlohmann/json.hpp>

#include "chaos/experiment/registry.h"
#include "chaos/targets/system/process/restarter.h"

namespace roulette::chaos {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(TlsFiles, ca, cert, key)

}  // namespace roulette::chaos

namespace roulette::chaos::experiment {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(ProbePlan, declared, url, statuses, body, contains, tls, command,
                                   timeout_ms)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(VersionPlan, stated, probe, field)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(PartSignals, kill, term, pause)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(PartPlan, name, host, ready, probe, disposable, signals, version)

}  // namespace roulette::chaos::experiment

namespace roulette::chaos::targets::host {
namespace {

// A plan has the keys of its kind as a file has them. In protocol 1 it also has these fields, blank
// unless they are its own, and one key has another name.
constexpr char kUnitKey[] = "systemd", kUnitField[] = "unit";
nlohmann::json blank_plan_fields() {
  return {{"pid_file", ""},
          {"executable", ""},
          {"start", nlohmann::json::array()},
          {kUnitField, ""},
          {"container", ""},
          {"engine", kDefaultEngine},
          {"command", nlohmann::json::array()}};
}

}  // namespace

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
  nlohmann::json out = blank_plan_fields();
  const nlohmann::json keys = nlohmann::json::parse(part.target.agent_keys);
  for (const auto& [key, value] : keys.items()) out[key == kUnitKey ? kUnitField : key] = value;
  out.update(nlohmann::json(part));
  return out;
}

Result<experiment::PartPlan> read_part_plan(const nlohmann::json& message) {
  auto out = message.get<experiment::PartPlan>();
  nlohmann::json keys = nlohmann::json::object();
  for (const auto& [field, value] : message.items()) {
    if (value != "" && !value.empty()) keys[field == kUnitField ? kUnitKey : field] = value;
  }
  std::optional<experiment::PartTarget> target = experiment::read_target(keys, {});
  if (!target || !experiment::registry().at<experiment::PartKind>(target->kind).on_hosts)
    return Error{ErrorKind::Usage, "the agent has no such kind of part"};
  out.target = std::move(*target);
  out.in_agent = true;
  return out;
}

}  // namespace roulette::chaos::targets::host

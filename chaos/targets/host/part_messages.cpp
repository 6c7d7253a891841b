// See part_messages.h.
#include "chaos/targets/host/part_messages.h"

#include "chaos/experiment/registry.h"
#include "chaos/targets/system/process/restarter.h"
#include "common/json/members.h"

namespace roulette::chaos {

ROULETTE_JSON_MEMBERS(TlsFiles, ca, cert, key)

}  // namespace roulette::chaos

namespace roulette::chaos::experiment {

ROULETTE_JSON_MEMBERS(ProbePlan, declared, url, statuses, body, contains, tls, command, timeout_ms)
ROULETTE_JSON_MEMBERS(VersionPlan, stated, probe, field)
ROULETTE_JSON_MEMBERS(PartSignals, kill, term, pause)
ROULETTE_JSON_MEMBERS(PartPlan, name, host, ready, probe, disposable, signals, version)

}  // namespace roulette::chaos::experiment

namespace roulette::chaos::targets::host {
namespace {

// A plan has the keys of its kind as a file has them. In protocol 1 it also has these fields, blank
// unless they are its own, and one key has another name.
constexpr char kUnitKey[] = "systemd", kUnitField[] = "unit";
json blank_plan_fields() {
  return {{"pid_file", ""},          {"executable", ""}, {"start", json::array()},
          {kUnitField, ""},          {"container", ""},  {"engine", kDefaultEngine},
          {"command", json::array()}};
}

}  // namespace

ROULETTE_JSON_MEMBERS(RemoteProcess, id, description, start, pid)
ROULETTE_JSON_MEMBERS(RemotePartState, sequence, running, why_down, terms, launch_report, exited,
                      paused, signalled, survivors, ready, why_not_ready, probe_asked_us, wait,
                      return_error, return_refused, why_unknown, left_down)

json part_state_message(const RemotePartState& state) {
  return state;
}

RemotePartState read_part_state(const json& message) {
  return message.get<RemotePartState>();
}

json part_plan_message(const experiment::PartPlan& part) {
  json out = blank_plan_fields();
  const json keys = json::parse(part.target.agent_keys);
  for (const auto& [key, value] : keys.items()) out[key == kUnitKey ? kUnitField : key] = value;
  out.update(json(part));
  return out;
}

Result<experiment::PartPlan> read_part_plan(const json& message) {
  auto out = message.get<experiment::PartPlan>();
  json keys = json::object();
  for (const auto& [field, value] : message.items()) {
    if (value.is_string() ? !value.text().empty() : !value.empty())
      keys[field == kUnitField ? kUnitKey : field] = value;
  }
  std::optional<experiment::PartTarget> target = experiment::read_target(keys, {});
  if (!target || !experiment::registry().at<experiment::PartKind>(target->kind).on_hosts)
    return Error{ErrorKind::Usage, "the agent has no such kind of part"};
  out.target = std::move(*target);
  out.in_agent = true;
  return out;
}

}  // namespace roulette::chaos::targets::host

// What displays show of the parts and taps of a user's own system: see own_system.h.
#include <algorithm>
#include <utility>

#include "chaos/judge/fault_proof.h"
#include "chaos/judge/own_system.h"
#include "common/base/json_text.h"
#include "common/json/json.h"

namespace roulette::chaos::judge {
namespace {

using Json = ordered_json;

enum Step : std::uint8_t { Message, Success, Held };

}  // namespace

Labels own_system_labels(const experiment::SystemPlan& plan, Json identity) {
  Labels out;
  out.record_folders = "state/";
  const std::string url = plan.workload->witness_url();
  const experiment::PartPlan* witness = url.empty() ? nullptr : experiment::part_at(plan, url);
  for (const experiment::PartPlan& part : plan.parts) {
    out.components.push_back({part.name, part.target.restart_command,
                              part.ready.empty() ? "" : part.ready + " accepts connections",
                              &part == witness});
    identity["parts"].push_back(part.name);
    if (part.returns_within_ms)
      out.bounds.push_back(
          {"system.parts." + part.name + ".returns_within_ms", *part.returns_within_ms});
  }
  for (const experiment::TapPlan& tap : plan.taps) identity["taps"].push_back(tap.name);
  out.identity_json = identity.dump();
  return out;
}

Labels plain_labels(const experiment::SystemPlan& plan, const ReportWords& words) {
  const experiment::WorkloadKind& kind = plan.workload->kind;
  Labels out = own_system_labels(plan, {{"workload", plan.workload->key}});
  out.operation = kind.operation;
  out.operation_latency = "request to acceptance";
  out.plan_json = json_line(Json{{"system", parts_and_taps_json(plan)}});
  Json report{
      {"operations", kind.operation + "s"},
      {"subject", "A " + kind.service},
      {"description", words.description},
      {"tables", part_and_tap_tables(plan)},
      {"completed", kind.operation + "s that were accepted"},
      {"done", "accepted"},
      {"done_noun", "acceptance"},
      {"members", {{"what", "parts that serve"}, {"all", plan.parts.size()}}},
      {"preflight", "No fault is injected before a first " + kind.operation + " is accepted."},
      {"fault_proof", kOwnSystemFaultProof},
      {"not_claimed", words.not_claimed},
      {"invariants", words.invariants}};
  report["not_claimed"].push_back(
      "A kill happens at a message, a system call or a given time, not at every instruction.");
  report["not_claimed"].push_back(
      "Latencies are those of this machine, which also ran the load generator.");
  report["invariants"]["parts-return"] = "Every part that was killed was ready again in time.";
  out.report_json = json_line(report);
  return out;
}

Json parts_and_taps_json(const experiment::SystemPlan& plan) {
  Json parts = Json::array(), taps = Json::array();
  for (const experiment::PartPlan& part : plan.parts)
    parts.push_back({{"name", part.name},
                     {"ready", part.ready},
                     {"returns_within_ms",
                      part.returns_within_ms ? Json(*part.returns_within_ms) : Json(nullptr)}});
  for (const experiment::TapPlan& tap : plan.taps)
    taps.push_back({{"name", tap.name}, {"listen", tap.listen}, {"to", tap.to}});
  return {{"parts", std::move(parts)}, {"taps", std::move(taps)}};
}

Json part_and_tap_tables(const experiment::SystemPlan& plan) {
  Json parts = Json::array(), taps = Json::array();
  for (const experiment::PartPlan& part : plan.parts) {
    const auto& ms = part.returns_within_ms;
    parts.push_back(Json::array({part.name, ms ? std::to_string(*ms) + " ms" : "no objective"}));
  }
  for (const experiment::TapPlan& tap : plan.taps) taps.push_back({tap.name, tap.listen, tap.to});
  return {{"Parts that can be killed", Json::array({"part", "must serve again within"}), parts},
          {"Taps: proxies that see and can hold the service's messages",
           {"tap", "listens on", "forwards to"},
           taps}};
}

std::vector<std::pair<std::int64_t, int>> parts_up(const RunRecords& records) {
  std::vector<std::pair<std::int64_t, int>> changes{
      {0, static_cast<int>(records.experiment.system->parts.size())}};
  for (const FaultRecord& fault : records.faults) {
    if (!fault.fired || takes_nothing_down(fault)) continue;
    changes.emplace_back(fault.sent_us, -1);
    if (fault.ready_us) changes.emplace_back(*fault.ready_us, 1);
  }
  std::ranges::sort(changes);
  int up = 0;
  for (auto& [t_us, count] : changes) count = up += count;
  return changes;
}

void describe_lanes(const RunRecords& records, const std::string& success,
                    const std::vector<const ClientRequest*>& successes, Details& details) {
  details.steps = {"message", success, "held"};
  std::vector<Lane>& out = details.lanes;
  out.push_back({"clients", "clients"});
  out.back().steps = [successes](const auto& take) {
    for (const ClientRequest* request : successes)
      take(Lane::Step{request->answered_us, Success, request->answer_at});
  };
  for (const experiment::PartPlan& part : records.experiment.system->parts) {
    out.push_back({part.name, "part"});
    for (const FaultRecord& fault : records.faults) {
      const Interval time{fault.sent_us, fault.ready_us.value_or(kForever)};
      if (fault.fired && fault.victim == part.name)
        out.back().away.push_back({time, fault.signal, fault.at});
    }
  }
  for (const experiment::TapPlan& tap : records.experiment.system->taps) {
    out.push_back({tap.name, "tap"});
    out.back().steps = [&records, &tap](const auto& take) {
      for (const TapSeen& seen : records.taps) {
        if (seen.tap == tap.name)
          take(Lane::Step{seen.t_us, seen.fate == "passed" ? Message : Held, seen.at});
      }
    };
  }
}

}  // namespace roulette::chaos::judge

// What displays show of the parts and taps of a user's own system: see own_system.h.
#include <utility>

#include <nlohmann/json.hpp>

#include "chaos/base/text/shell_word.h"
#include "chaos/judge/own_system.h"
#include "common/base/strings.h"

namespace roulette::chaos::judge {
namespace {

using Json = nlohmann::ordered_json;

enum Step : std::uint8_t { Message, Success, Held };

std::string how_to_start(const experiment::PartPlan& part) {
  if (!part.unit.empty()) return "systemctl restart " + shell_word(part.unit);
  if (!part.container.empty()) return "docker restart " + shell_word(part.container);
  return joined(part.start.empty() ? part.command : part.start, " ", shell_word);
}

}  // namespace

Labels own_system_labels(const experiment::SystemPlan& plan, Json identity) {
  Labels out;
  out.record_folders = "state/";
  for (const experiment::PartPlan& part : plan.parts) {
    out.components.push_back({part.name, how_to_start(part),
                              part.ready.empty() ? "" : part.ready + " accepts connections"});
    identity["parts"].push_back(part.name);
  }
  for (const experiment::TapPlan& tap : plan.taps) identity["taps"].push_back(tap.name);
  out.identity_json = identity.dump();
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

// What displays show of a user's own service: its labels and details. See system_records.h.
//
// Invariant: requests and headers are not among it. Of a payment request there is only where it
// goes, and which answers mean what.
#include <algorithm>
#include <utility>

#include <nlohmann/json.hpp>

#include "chaos/judge/fault_proof.h"
#include "chaos/judge/system/system_records.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"

namespace roulette::check {
namespace {

using Json = nlohmann::ordered_json;

enum Step : std::uint8_t { Message, Promise, Held };

// Whatever follows may name a customer, or be a token.
std::string without_query(const std::string& url) {
  return url.substr(0, url.find('?'));
}

Json system_plan_json(const chaos::SystemPlan& plan) {
  Json parts = Json::array(), taps = Json::array();
  for (const chaos::PartPlan& part : plan.parts)
    parts.push_back({{"name", part.name},
                     {"ready", part.ready},
                     {"returns_within_ms",
                      part.returns_within_ms ? Json(*part.returns_within_ms) : Json(nullptr)}});
  for (const chaos::TapPlan& tap : plan.taps)
    taps.push_back({{"name", tap.name}, {"listen", tap.listen}, {"to", tap.to}});
  const chaos::PaymentPlan& payment = plan.payment;
  return {{"chain",
           {{"rpc", plan.chain.rpc},
            {"mine_every_ms", plan.chain.mine_every_ms},
            {"confirmations", plan.chain.confirmations}}},
          {"parts", std::move(parts)},
          {"taps", std::move(taps)},
          {"payment",
           {{"method", payment.request.method},
            {"url", without_query(payment.request.url)},
            {"accepted", payment.accepted},
            {"refused", payment.refused},
            {"tells_status", payment.status.has_value()},
            {"paid_within_s", payment.paid_within_s ? Json(*payment.paid_within_s) : Json(nullptr)},
            {"fee_from_amount_sat", payment.fee_from_amount_sat}}}};
}

std::string how_to_start(const chaos::PartPlan& part) {
  if (!part.unit.empty()) return "systemctl restart " + part.unit;
  if (!part.container.empty()) return "docker restart " + part.container;
  return joined(part.start.empty() ? part.command : part.start, " ");
}

// Payments in the clients' lane, absences in a lane for each part, messages in one for each tap.
std::vector<Lane> system_lanes(const SystemHistory& history) {
  std::vector<Lane> out{{"clients", "clients"}};
  for (const Operation& op : history.operations) {
    if (!op.get() && outcome_of(op, history.plan().payment) == system::Outcome::Accepted)
      out.back().steps.push_back({op.answered_us, Promise, op.answer_at});
  }
  for (const chaos::PartPlan& part : history.plan().parts) {
    out.push_back({part.name, "part"});
    for (const FaultRecord& fault : history.faults) {
      const Interval time{fault.sent_us, fault.ready_us.value_or(kForever)};
      if (fault.fired && fault.victim == part.name)
        out.back().away.push_back({time, fault.signal, fault.at});
    }
  }
  for (const chaos::TapPlan& tap : history.plan().taps) {
    out.push_back({tap.name, "tap"});
    for (const TapSeen& seen : history.taps) {
      if (seen.tap == tap.name)
        out.back().steps.push_back({seen.t_us, seen.fate == "passed" ? Message : Held, seen.at});
    }
  }
  return out;
}

}  // namespace

Labels system_labels(const chaos::SystemPlan& plan) {
  Labels out;
  out.operation = "payment";
  out.operation_latency = "request to the service's yes";
  out.record_folders = "state/";
  Json identity{{"confirmations", plan.chain.confirmations}};
  for (const chaos::PartPlan& part : plan.parts) {
    out.components.push_back({part.name, how_to_start(part),
                              part.ready.empty() ? "" : part.ready + " takes connections"});
    identity["parts"].push_back(part.name);
  }
  for (const chaos::TapPlan& tap : plan.taps) identity["taps"].push_back(tap.name);
  out.plan_json = json_line(Json{{"system", system_plan_json(plan)}});
  out.identity_json = identity.dump();
  return out;
}

void describe_system(const SystemHistory& history, Details& details) {
  describe_payments(history, service_progress(history), details);
  details.steps = {"message", "promise", "held"};
  details.lanes = system_lanes(history);
  details.outages = recoveries(history);
  std::vector<std::pair<std::int64_t, int>> changes{
      {0, static_cast<int>(history.plan().parts.size())}};
  for (const FaultRecord& fault : history.faults) {
    if (!fault.fired || hits_message(fault)) continue;
    changes.emplace_back(fault.sent_us, -1);
    if (fault.ready_us) changes.emplace_back(*fault.ready_us, 1);
  }
  std::ranges::sort(changes);
  int up = 0;
  for (const auto& [t_us, change] : changes) details.members_up.emplace_back(t_us, up += change);
}

}  // namespace roulette::check

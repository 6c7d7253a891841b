// What displays show of a user's own service: its labels and details. See system_records.h.
//
// Invariant: requests and headers are not among it. Of a payment request there is only where it
// goes, and which answers mean what.
#include <algorithm>
#include <set>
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

std::string status_list(const std::set<int>& statuses) {
  std::string out;
  for (const int status : statuses) out += (out.empty() ? "HTTP " : ", ") + std::to_string(status);
  return out.empty() ? "No status" : out;
}

Json system_words(const chaos::SystemPlan& plan) {
  const chaos::PaymentPlan& payment = plan.payment;
  Json parts = Json::array(), taps = Json::array(), out = payment_words();
  for (const chaos::PartPlan& part : plan.parts) {
    const auto& ms = part.returns_within_ms;
    parts.push_back(Json::array({part.name, ms ? std::to_string(*ms) + " ms" : "no objective"}));
  }
  for (const chaos::TapPlan& tap : plan.taps) taps.push_back({tap.name, tap.listen, tap.to});
  out["subject"] = "A payout service (" + payment.request.method + " " +
                   without_query(payment.request.url) + ")";
  out["description"] =
      status_list(payment.accepted) + " means accepted. " + status_list(payment.refused) +
      " means refused. The body can override both, if it reports an error or the experiment file "
      "tests it. The chain is regtest at " +
      plan.chain.rpc + "." +
      (payment.paid_within_s
           ? " A payment is lost when it is in no block " + std::to_string(*payment.paid_within_s) +
                 " s after it was accepted."
           : "");
  out["tables"] = {
      {"Parts that can be killed", Json::array({"part", "must serve again within"}), parts},
      {"Taps: proxies that see and can hold the service's messages",
       {"tap", "listens on", "forwards to"},
       taps}};
  out["completed"] = "payments in blocks";
  out["done"] = "accepted";
  out["done_noun"] = "acceptance";
  out["members"] = {{"what", "parts that serve"}, {"all", plan.parts.size()}};
  out["preflight"] =
      "No fault is injected before a first payment has reached the chain through every tap.";
  out["fault_proof"] =
      "A kill is proven when the signal was sent through the descriptor of the process and the "
      "process was seen to be gone. A fault at a message also needs the tap's record that it held "
      "this message.";
  out["not_claimed"].push_back(
      "The verdict covers what reached this run's addresses on one chain, and what the service "
      "reported to its clients. It says nothing about the service's keys, database or other "
      "customers.");
  out["not_claimed"].push_back(
      "A kill happens at a message of the service, or at a given time, not at every instruction.");
  out["invariants"] = {
      {"no-duplicate-payment", "No payment was made more than once."},
      {"no-lost-withdrawal", "Every payment that was accepted was made in time."},
      {"answers-match-payments", "No payment that was refused, or reported as failed, was made."},
      {"exact-amounts", "Every payment arrived with the amount that was requested."},
      {"parts-return", "Every part that was killed served again in time."}};
  return out;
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
  out.report_json = json_line(system_words(plan));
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

// `system.payment` of an experiment file: how a service is asked for a payment and for its state.
//
// Invariant: the templates of a plan without a defect can be filled for every payment.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "chaos/experiment/plan_defect.h"
#include "chaos/experiment/request_template.h"

namespace roulette::chaos {

// One entry of `accepted` or `refused`.
struct AnswerRule {
  bool accepts = false;
  int status = 0;                           // HTTP
  std::map<std::string, std::string> body;  // JSON pointer -> the JSON value there; all must be so
  std::vector<std::string> has;             // JSON pointers to values that are there and not null
  [[nodiscard]] bool tests_body() const { return !body.empty() || !has.empty(); }
};

struct StatusTemplate {
  RequestTemplate request;
  // JSON pointer -> the JSON value there; all must be so.
  std::map<std::string, std::string> paid, failed;
};

struct PaymentPlan {
  RequestTemplate request;
  std::vector<AnswerRule> answer_rules;  // a response that fits none says neither
  std::set<int> accepted, refused;       // their HTTP statuses; with tests of the body they overlap
  std::string node_cookie;               // of ChainPlan: the service's errors can quote it
  std::optional<StatusTemplate> status;
  std::optional<std::uint32_t> paid_within_s;
  std::uint32_t wait_for_open_s = 120;   // after the load, for orders that are still open
  std::int64_t fee_from_amount_sat = 0;  // most that the service may keep back
};

// Of an object that the schema accepted.
[[nodiscard]] PaymentPlan read_payment(const nlohmann::json& object);
// The pointer starts at `system`.
[[nodiscard]] std::optional<PlanDefect> payment_defect(const PaymentPlan& plan);

}  // namespace roulette::chaos

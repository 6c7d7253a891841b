// `system:` of an experiment file: a payout service, its node and what else belongs to it, none of
// them ours; how it is asked for payments, and where its messages can be waited for.
//
// Invariant: a plan without a defect can be carried out as far as its text tells: names lead
// somewhere, templates can be filled for every payment. Whether anything of it is there is found
// out by the run (chaos/target/system).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "chaos/experiment/part_plan.h"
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

struct TapPlan {
  std::string name, listen, to;  // "127.0.0.1:18500"
};

inline constexpr std::uint32_t kDefaultHoldBlocksS = 10;

struct ChainPlan {
  std::string rpc;     // "http://127.0.0.1:18443"
  std::string cookie;  // path of a file that holds "user:password"; read for every call
  TlsFiles tls;
  std::uint32_t mine_every_ms = 500;
  std::uint32_t confirmations = 1;
  std::uint32_t hold_blocks_s = kDefaultHoldBlocksS;  // after recovery from a fault; 0: no holds
};

struct SystemPlan {
  ChainPlan chain;
  std::vector<PartPlan> parts;
  std::vector<TapPlan> taps;
  PaymentPlan payment;
  bool other_instance = false;  // some fault may hit another instance than a message's sender
};

// "node-rpc.sendrawtransaction.answer.before": a message that passes a tap.
struct TapPoint {
  std::string tap, method;
  bool answer = false;  // held when the other side has done it; else before it has seen it
};
[[nodiscard]] std::optional<TapPoint> parse_tap_point(std::string_view text);

// Of an object that the schema accepted.
[[nodiscard]] SystemPlan read_system(const nlohmann::json& object);

// What judging its payments needs to know of the file, as JSON in one line: for those who judge
// without reading YAML.
[[nodiscard]] std::string terms_json(const SystemPlan& plan);

struct PlanDefect {
  std::string pointer;  // within `system`
  std::string what;     // with what to write instead
};
[[nodiscard]] std::optional<PlanDefect> defect_of(const SystemPlan& plan);

}  // namespace roulette::chaos

// `system:` of an experiment file: a payout service, its node and what else belongs to it, none of
// them ours; how it is asked for payments, and where its messages can be waited for.
//
// Invariant: a plan without a defect can be carried out as far as its text tells: names lead
// somewhere, templates can be filled for every payment. Whether anything of it is there is found
// out by the run (chaos/system).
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

#include "chaos/plan/part_plan.h"

namespace roulette::chaos {

// A secret is named, never written down.
struct HeaderValue {
  enum class From : std::uint8_t { Text, Environment, File, UserAndPassword };
  From from = From::Text;
  std::string value;  // the text, the variable's name, the path of a file
};

// `{id}`, `{address}`, `{amount_btc}` and `{amount_sat}` stand for the payment's own, in the URL,
// in headers and in texts of the body; a text of the body that is `{amount_sat|number}` or
// `{amount_btc|number}` becomes a number.
struct RequestTemplate {
  std::string method = "POST";
  std::string url;  // "http://127.0.0.1:8080/payouts/{id}"
  std::vector<std::pair<std::string, HeaderValue>> headers;
  std::string body;  // JSON in one line; empty: none
  // Whether the service can know a repeated request as the same one.
  [[nodiscard]] bool names_payment() const;
};

struct StatusTemplate {
  RequestTemplate request;
  // JSON pointer -> the JSON value there; all must be so.
  std::map<std::string, std::string> paid, failed;
};

struct PaymentPlan {
  RequestTemplate request;
  std::set<int> accepted, refused;  // HTTP statuses; any other says neither
  std::optional<StatusTemplate> status;
  std::optional<std::uint32_t> paid_within_s;
  std::int64_t fee_from_amount_sat = 0;  // most that the service may keep back
};

struct TapPlan {
  std::string name, listen, to;  // "127.0.0.1:18500"
};

struct ChainPlan {
  std::string rpc;     // "http://127.0.0.1:18443"
  std::string cookie;  // path of a file that holds "user:password"; read for every call
  std::uint32_t mine_every_ms = 500;
  std::uint32_t confirmations = 1;
};

struct SystemPlan {
  ChainPlan chain;
  std::vector<PartPlan> parts;
  std::vector<TapPlan> taps;
  PaymentPlan payment;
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

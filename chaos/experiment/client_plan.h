// How a workload talks to a user's system: `request` or `driver`, `accepted`, `refused` and
// `unknown`, under the workload's key in `system` (docs/guides/requests.md,
// docs/guides/requests.md).
//
// Invariant: a plan without a defect has either a request or a driver, and each placeholder in a
// step is one of the workload's or was saved by an earlier step.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "chaos/base/request/request_template.h"
#include "chaos/base/text/plan_defect.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {

// JSON pointer -> the JSON text of the value there. Two other keys test the response's whole text.
using JsonTests = std::map<std::string, std::string>;
inline constexpr char kContainsTest[] = "contains", kTextTest[] = "text";
[[nodiscard]] inline bool tests_text(const JsonTests& tests) {
  return tests.contains(kContainsTest) || tests.contains(kTextTest);
}

// What a workload asks for.
struct OperationKind {
  std::string name;           // as a driver receives it: "pay", "sign"
  Placeholders placeholders;  // "id", the operation's key, must be among them
  // True: every attempt starts at the first step, and anything may be sent again. False: a step
  // is sent again only if the service can recognise the repetition.
  bool harmless_to_repeat = false;
  bool reads_signature = false;  // at the place that `request.signature` names
  std::string noun = "request";  // in messages
  // The key of `status` that fills StatusTemplate::paid.
  [[nodiscard]] std::string done_key() const { return reads_signature ? "signed" : "paid"; }
};

// One entry of `accepted`, `refused` or `unknown`.
struct AnswerRule {
  enum class List : std::uint8_t { Accepted, Refused, Unknown };
  List list = List::Unknown;
  int status = 0;                // HTTP
  JsonTests body;                // all must hold
  std::vector<std::string> has;  // JSON pointers to values that are there and not null
  [[nodiscard]] bool tests_body() const { return !body.empty() || !has.empty(); }
};

// Where `save` finds a value in a response.
struct SavedSource {
  enum class From : std::uint8_t { Body, Header, Cookie, Link };
  From from = From::Body;
  std::string name;  // a JSON pointer, the name of a header or a cookie, or a link's relation
};

// `request`, or an entry of its `then`.
struct RequestStep : RequestTemplate {
  std::vector<std::string> urls;            // `url` is the first; all have the same placeholders
  std::map<std::string, SavedSource> save;  // by the placeholder's name
  JsonTests until;                          // not empty: the step is polled until all hold
  std::uint32_t every_ms = 50;              // between two polls
  std::optional<bool> idempotent;           // as the file declares it
  std::vector<std::string> redirects;       // the servers to which it may be redirected
  std::string url_defect;                   // of the keys `url` and `urls`
  [[nodiscard]] const std::string& url_at(std::size_t endpoint) const {
    return urls.at(endpoint % urls.size());
  }
};

struct DriverPlan {
  std::vector<std::string> command;
  std::uint32_t timeout_ms = kDefaultRequestTimeoutMs;
  bool idempotent = false;  // it may be given the same operation again
  std::uint32_t start_within_s = 30;
};

// How the state of an operation is requested and read.
struct StatusTemplate {
  RequestStep request;  // unused with a driver
  JsonTests paid, failed;
  [[nodiscard]] bool reads_text() const { return tests_text(paid) || tests_text(failed); }
};

struct ClientPlan {
  OperationKind operation;
  RequestStep request;  // unused with a driver
  std::vector<RequestStep> then;
  std::optional<DriverPlan> driver;
  std::vector<AnswerRule> answer_rules;  // without one of `accepted`, every 2xx is accepted
  std::set<int> accepted, refused;       // their HTTP statuses; with tests of the body they overlap
  std::optional<StatusTemplate> status;
  std::optional<PlanDefect> keys_defect;  // keys that are missing or exclude each other

  [[nodiscard]] std::size_t steps() const { return 1 + then.size(); }
  [[nodiscard]] const RequestStep& step(std::size_t index) const;  // 0 is `request`
  // Whether some step has this placeholder ("slot"). A driver receives every value.
  [[nodiscard]] bool uses(const std::string& placeholder) const;
  // Whether a step or `status` has {NAME|link}.
  [[nodiscard]] bool follows(const std::string& saved_name) const;
  // Whether the step has one of the workload's values other than {id}.
  [[nodiscard]] bool describes_operation(std::size_t index) const;
  // Whether the step may be sent again after it may have arrived.
  [[nodiscard]] bool can_repeat(std::size_t index) const;
  // Whether a whole operation may be sent twice at once.
  [[nodiscard]] bool can_duplicate() const;
};

// `object`: the value of the workload's key, as the schema accepted it.
[[nodiscard]] ClientPlan read_client_plan(const json& object, OperationKind operation);

// `at`: the JSON pointer of that object, such as "/signing".
[[nodiscard]] std::optional<PlanDefect> client_defect(const ClientPlan& plan,
                                                      const std::string& at);
// Only keeps a run from starting: see sending_defect().
[[nodiscard]] std::optional<PlanDefect> client_sending_defect(const ClientPlan& plan,
                                                              const std::string& at);

// As history.ndjson names them: "service", or "service-1", "service-2", ... for several `urls`.
[[nodiscard]] std::vector<std::string> endpoint_names(const ClientPlan& plan);
// "POST https://a/sign, https://b/sign" or "the driver node sign.js", without secrets.
[[nodiscard]] std::string client_in_words(const ClientPlan& plan);

}  // namespace roulette::chaos::experiment

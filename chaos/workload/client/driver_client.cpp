// Operations through a user's driver program, in the protocol of docs/guides/requests.md.
//
// Invariants: a driver that ends or breaks the protocol is killed and not restarted; its open
// operations get no answer, which makes them unknown, and problem() keeps the run from passing.
// No line that broke the protocol is quoted, and nothing of its standard error once it is ready.
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "chaos/base/text/masks.h"
#include "chaos/base/text/quoted_output.h"
#include "chaos/base/text/secret_text.h"
#include "chaos/workload/client/driver_calls.h"
#include "chaos/workload/client/driver_process.h"
#include "chaos/workload/client/limits.h"
#include "chaos/workload/client/response_meaning.h"
#include "chaos/workload/client/service_json.h"
#include "chaos/workload/client/transports.h"
#include "common/base/whole_number.h"

namespace roulette::chaos::workload {
namespace {

constexpr const char* kDriverProtocol = "roulette-driver";
constexpr int kDriverProtocolVersion = 1;
constexpr std::size_t kQuotedErrorLines = 5;

struct OpenCall {
  std::string key = {};
  bool is_status = false;
  Instant deadline = {};
  std::uint64_t position = 0;  // of its end in the driver's input
  ServiceClient::Replied done;
};

// The member, or null.
const json& member(const json& object, const char* name) {
  static const json missing;
  const auto found = object.find(name);
  return found == object.end() ? missing : *found;
}

std::optional<ReplyOutcome> reply_outcome_of(const json& outcome) {
  if (outcome == "ok") return ReplyOutcome::Accepted;
  if (outcome == "refused") return ReplyOutcome::Refused;
  return outcome == "unknown" ? std::optional(ReplyOutcome::Unknown) : std::nullopt;
}

// Empty: nothing.
std::string answer_defect(const json& answer, bool is_status) {
  const std::optional<ReplyOutcome> meaning = reply_outcome_of(member(answer, "outcome"));
  if (!meaning) return R"(an `outcome` other than "ok", "refused" or "unknown")";
  const json &handle = member(answer, "handle"), &error = member(answer, "error");
  if (!handle.is_null() && (!id_text(handle) || id_text(handle)->size() > kMaxHandleBytes))
    return "a `handle` that is not an integer or a string of at most " +
           std::to_string(kMaxHandleBytes) + " bytes";
  if (!error.is_null() && !error.is_string()) return "an `error` that is not a string";
  const json& state = member(member(answer, "result"), "state");
  if (is_status && meaning == ReplyOutcome::Accepted && state != "paid" && state != "failed" &&
      state != "open")
    return R"(a `result.state` other than "paid", "failed" or "open")";
  return "";
}

class DriverClient final : public DriverCalls {
 public:
  DriverClient(runtime::EventLoop& loop, const experiment::ClientPlan& plan,
               experiment::DriverPlan driver)
      : loop_(loop),
        driver_(std::move(driver)),
        operation_(plan.operation.name),
        can_repeat_(plan.can_repeat(0)),
        keeps_handles_(plan.status.has_value()) {}

  Status start(const std::string& log);
  void submit(std::size_t endpoint, const ServiceCall& call, Replied done) override;
  bool may_retry(const std::string& key) const override {
    return can_repeat_ || !sent_.contains(key);
  }
  void ask_status(std::size_t /*endpoint*/, const ServiceCall& call, Replied done) override {
    if (const std::string why = why_not_now(); !why.empty())
      return not_sent_.report(why, std::move(done));
    send("status", call, std::move(done));
  }
  void invoke(const std::string& operation, json arguments, Replied done) override {
    if (const std::string why = why_not_now(); !why.empty())
      return not_sent_.report(why, std::move(done));
    send_request(operation, std::move(arguments), {.done = std::move(done)});
  }
  pid_t pid() const override { return process_.pid(); }
  std::string problem() const override;
  bool broken() const override { return !failure_.empty(); }
  std::string quote(const std::string& text) override { return quoted_line(text); }

 private:
  std::string why_not_now() const;
  void send(const std::string& operation, const ServiceCall& call, Replied done);
  void send_request(const std::string& operation, json arguments, OpenCall open);
  void on_line(std::string_view line);
  void on_greeting(const json& greeting);
  void on_answer(json& answer);
  void on_deadline();
  void fail(const std::string& what);
  void violation(const std::string& what);

  runtime::EventLoop& loop_;
  const experiment::DriverPlan driver_;
  const std::string operation_;
  const bool can_repeat_, keeps_handles_;
  bool ready_ = false, unchecked_result_ = false;
  std::string failure_;
  std::uint64_t last_id_ = 0, lines_ = 0;
  std::uint64_t last_id_when_heard_ = 0;    // at the driver's latest line
  std::map<std::uint64_t, OpenCall> open_;  // by id, and so by deadline
  std::set<std::uint64_t> overdue_;         // ids that may still be answered once
  std::set<std::string> sent_;              // keys, where they cannot be repeated
  std::map<std::string, json> handles_;
  NotSent not_sent_{loop_};
  runtime::Timer deadline_{loop_, [this] { on_deadline(); }};
  DriverProcess process_{loop_,
                         {[this](std::string_view line) { on_line(line); },
                          [this](const std::string& what) { fail(what); }}};
};

Status DriverClient::start(const std::string& log) {
  if (const Status started = process_.start(driver_.command, log); !started)
    return started.error().with_context("the driver cannot be started");
  if (!loop_.run_until([this] { return ready_ || broken(); }, seconds(driver_.start_within_s))) {
    fail("printed no greeting within " + std::to_string(driver_.start_within_s) +
         " s: it must print and flush the first line of docs/guides/requests.md");
  }
  if (!broken()) return {};
  const std::string said = quoted_output(process_.last_errors(), kQuotedErrorLines);
  return Error{ErrorKind::Preflight, failure_ + (said.empty() ? "" : "; its last output: " + said)};
}

std::string DriverClient::problem() const {
  if (broken()) return failure_;
  if (unchecked_result_)
    return "the driver returned a signature after timeout_ms, so it was not checked: raise the "
           "driver's timeout_ms";
  if (overdue_.empty() || *overdue_.rbegin() <= last_id_when_heard_) return "";
  return "the driver stopped answering: it must answer every request within timeout_ms, with "
         "\"unknown\" if the service does not respond";
}

std::string DriverClient::why_not_now() const {
  if (broken()) return failure_;
  if (open_.size() < kMaxOpenCalls) return "";
  return std::to_string(kMaxOpenCalls) + " requests are waiting for the driver";
}

void DriverClient::submit(std::size_t /*endpoint*/, const ServiceCall& call, Replied done) {
  std::string why = why_not_now();
  if (why.empty() && !can_repeat_ && !sent_.insert(call.key).second)
    why = "the driver does not have `idempotent: true`, so each order is sent only once";
  if (!why.empty()) return not_sent_.report(why, std::move(done));
  send(operation_, call, std::move(done));
}

void DriverClient::send(const std::string& operation, const ServiceCall& call, Replied done) {
  json arguments;
  arguments["id"] = call.key;
  for (const auto& [name, value] : call.values)
    std::visit([&place = arguments[name]](const auto& one) { place = one; }, value);
  if (const auto handle = handles_.find(call.key); handle != handles_.end())
    arguments["handle"] = handle->second;
  send_request(operation, std::move(arguments),
               {.key = call.key, .is_status = operation != operation_, .done = std::move(done)});
}

void DriverClient::send_request(const std::string& operation, json arguments, OpenCall open) {
  json request{{"id", ++last_id_}, {"op", operation}, {"timeout_ms", driver_.timeout_ms}};
  request["args"] = std::move(arguments);
  open.deadline = loop_.now() + milliseconds(driver_.timeout_ms) + kDriverGrace;
  open.position = process_.send(request.dump());
  open_[last_id_] = std::move(open);
  if (!deadline_.armed()) deadline_.arm(open_.begin()->second.deadline);
}

void DriverClient::on_line(std::string_view line) {
  ++lines_;
  last_id_when_heard_ = last_id_;
  json message = parse_service_json(line);
  if (!message.is_object())
    return violation("is not a JSON object: write logs to the standard error");
  ready_ ? on_answer(message) : on_greeting(message);
}

void DriverClient::on_greeting(const json& greeting) {
  ready_ = member(greeting, "protocol") == kDriverProtocol &&
           member(greeting, "version") == kDriverProtocolVersion;
  if (ready_) return;
  violation("is not the greeting " +
            json{{"protocol", kDriverProtocol}, {"version", kDriverProtocolVersion}}.dump());
}

void DriverClient::on_answer(json& answer) {
  const auto number = read_whole_number<std::uint64_t>(id_text(member(answer, "id")).value_or(""));
  const std::uint64_t id = number ? *number : 0;
  if (id == 0 || id > last_id_) return violation("does not have the `id` of a request");
  const auto found = open_.find(id);
  if (found == open_.end()) {
    if (overdue_.erase(id) == 0)
      return violation("answers request " + std::to_string(id) + " again");
    // A late signature could be the one that violates an invariant. Payments show on the chain.
    unchecked_result_ = unchecked_result_ || is_present(answer, "/result/signature");
    return;
  }
  if (const std::string defect = answer_defect(answer, found->second.is_status); !defect.empty())
    return violation("has " + defect);
  const OpenCall call = std::move(found->second);
  open_.erase(found);
  Reply reply;
  reply.outcome = reply_outcome_of(member(answer, "outcome")).value_or(ReplyOutcome::Unknown);
  if (const std::optional<std::string> handle = id_text(member(answer, "handle"))) {
    if (keeps_handles_) handles_.emplace(call.key, member(answer, "handle"));
    reply.handle = masked(quote(*handle));
  }
  if (reply.outcome != ReplyOutcome::Accepted) {
    const json& error = member(answer, "error");
    reply.problem =
        error.is_string() ? masked(quote(error.get<std::string>())) : "the driver gave no reason";
  }
  reply.result = std::move(answer["result"]);
  call.done(reply);
}

void DriverClient::on_deadline() {
  while (!open_.empty() && open_.begin()->second.deadline <= loop_.now()) {
    if (!process_.is_written(open_.begin()->second.position))
      return fail("stopped reading its standard input");
    const auto call = open_.extract(open_.begin());
    overdue_.insert(call.key());
    call.mapped().done(Error{ErrorKind::Network, "no answer from the driver within " +
                                                     std::to_string(driver_.timeout_ms) + " ms"});
  }
  if (overdue_.size() > kMaxOverdueCalls)
    return fail("left more than " + std::to_string(kMaxOverdueCalls) + " requests unanswered");
  if (!open_.empty()) deadline_.arm(open_.begin()->second.deadline);
}

void DriverClient::violation(const std::string& what) {
  fail("broke the protocol (docs/guides/requests.md): line " + std::to_string(lines_) +
       " of its output " + what);
}

void DriverClient::fail(const std::string& what) {
  failure_ = "the driver " + what;
  process_.stop();
  for (const auto& [id, call] : std::exchange(open_, {}))
    call.done(Error{ErrorKind::Network, failure_});
}

}  // namespace

Result<std::unique_ptr<ServiceClient>> open_driver(runtime::EventLoop& loop,
                                                   const experiment::ClientPlan& plan,
                                                   const ClientOptions& options) {
  auto client =
      std::make_unique<DriverClient>(loop, plan, plan.driver.value_or(experiment::DriverPlan{}));
  if (const Status started = client->start(options.driver_log); !started) return started.error();
  return std::unique_ptr<ServiceClient>(std::move(client));
}

Result<std::unique_ptr<DriverCalls>> open_driver_calls(runtime::EventLoop& loop,
                                                       const experiment::DriverPlan& plan,
                                                       const std::string& log) {
  auto client = std::make_unique<DriverClient>(loop, experiment::ClientPlan{}, plan);
  if (const Status started = client->start(log); !started) return started.error();
  return std::unique_ptr<DriverCalls>(std::move(client));
}

}  // namespace roulette::chaos::workload

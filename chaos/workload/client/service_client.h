// Sends a workload's operations to a user's system, over HTTP or through a driver program.
//
// Invariants: each callback runs exactly once, from the loop, within the plan's timeouts, unless
// the client is destroyed first. Nothing that may have arrived is sent again unless the plan says
// that this is safe. The client never retries by itself: chaos/engine/load/load.h decides when and
// where. Every text in an error, `handle` or `problem` is short, one line and free of secrets.
// A callback may start further calls, but must not destroy the client.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "chaos/experiment/client_plan.h"
#include "chaos/workload/operation.h"
#include "common/base/result.h"
#include "common/json/json.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::workload {

struct ServiceCall {
  std::string key;              // {id}: the same for all attempts of one operation
  RecordFields values;          // the workload's other placeholders, by name
  bool own_connection = false;  // each HTTP request opens a new connection; a driver ignores it
};

struct Reply {
  ReplyOutcome outcome = ReplyOutcome::Unknown;
  int status = 0;      // HTTP; 0 from a driver
  std::string handle;  // the id that the service assigned; may be empty
  // The last response's body, or the driver's `result`, whatever `outcome` is. It is untrusted and
  // may contain secrets: see quote(). A body that is not JSON, or is nested too deeply, is a
  // string here, with `is_json` false, and may be invalid UTF-8.
  json result;
  bool is_json = true;
  std::string problem;  // the service's error text, unless accepted
  std::string text =
      {};  // the body as it arrived, if `status` tests that; as untrusted as `result`
  // By `save`, unless the operation is harmless to repeat and has no `status`. They may be secrets.
  std::map<std::string, std::string> saved = {};
  std::string job = {};       // of a job without a result: see job_client.h
  Duration retry_after = {};  // the response's Retry-After
};

class ServiceClient {
 public:
  // An error: no answer came. With Error::not_sent, nothing left either.
  using Replied = std::function<void(const Result<Reply>&)>;
  virtual ~ServiceClient() = default;

  // One attempt at the plan's operation. `endpoint` indexes experiment::endpoint_names().
  virtual void submit(std::size_t endpoint, const ServiceCall& call, Replied done) = 0;
  // See Client::may_retry().
  [[nodiscard]] virtual bool may_retry(const std::string& /*key*/) const { return true; }
  // Asks for its state; the plan must have a `status`. Accepted means that `result` may have it.
  virtual void ask_status(std::size_t endpoint, const ServiceCall& call, Replied done) = 0;

  // Why this client's results cannot support a pass (its driver died, hangs or broke the
  // protocol); empty if they can. A workload must report it as a problem at the end of the run.
  [[nodiscard]] virtual std::string problem() const { return {}; }
  // It will never answer again, so the run can end early. problem() says why.
  [[nodiscard]] virtual bool broken() const { return false; }
  // Part of a result, made fit for a record: short, one line, valid UTF-8, without secrets.
  [[nodiscard]] virtual std::string quote(const std::string& text) = 0;
};

// Reports in a later turn of the loop that a call was not sent, unless it is destroyed first.
class NotSent {
 public:
  explicit NotSent(runtime::EventLoop& loop) : loop_(loop) {}
  void report(const std::string& why, std::function<void(const Error&)> done) const;

 private:
  runtime::EventLoop& loop_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

inline constexpr const char* kDriverLog = "/work/driver.stderr";  // below the run's folder

struct ClientOptions {
  std::string driver_log = {};  // a file for the driver's standard error; empty: none
  std::vector<RequestTemplate> other_secrets = {};  // requests whose secrets are hidden too
};

// Starts the driver, if there is one, and runs the loop until it is ready: not from a handler.
// Preflight or Usage where a host has no address, a secret cannot be read or the driver fails.
[[nodiscard]] Result<std::unique_ptr<ServiceClient>> open_client(runtime::EventLoop& loop,
                                                                 const experiment::ClientPlan& plan,
                                                                 ClientOptions options = {});
// The environment variables of its requests, which no part of the run can supply later.
[[nodiscard]] Status check_client_variables(const experiment::ClientPlan& plan);
// The checks of open_client(), but starts and sends nothing.
[[nodiscard]] Status check_client(const experiment::ClientPlan& plan);
// Whether any endpoint accepts a connection; sends nothing. True of every driver.
[[nodiscard]] Status probe_client(const experiment::ClientPlan& plan);

}  // namespace roulette::chaos::workload

// Checks a client plan against this machine, and opens its client: see service_client.h.
#include "chaos/workload/client/service_client.h"

#include <filesystem>
#include <utility>

#include "chaos/base/http/filled_request.h"
#include "chaos/base/process/program_answer.h"
#include "chaos/base/request/web_address.h"
#include "chaos/experiment/part_plan.h"
#include "chaos/targets/system/readiness.h"
#include "chaos/targets/system/system_check.h"
#include "chaos/workload/client/transports.h"

namespace roulette::chaos::workload {
namespace {

constexpr Duration kConnectLimit = seconds(2);

Status check_variable(const HeaderValue& source) {
  if (source.from != HeaderValue::From::Environment) return {};
  const Result<std::string> value = read_secret(source);
  return value ? Status{} : value.error();
}

Status check_variables(const experiment::RequestStep& step) {
  std::string texts = step.url + step.body;
  for (const auto& [name, source] : step.headers) {
    if (source.from == HeaderValue::From::Text) texts += source.value;
    if (const Status set = check_variable(source); !set)
      return set.error().with_context("header " + name);
  }
  for (std::size_t at = 0; (at = texts.find("{env:", at)) != std::string::npos; ++at) {
    const auto source = secret_placeholder(texts.substr(at, texts.find('}', at) - at + 1));
    if (Status set = source ? check_variable(*source) : Status{}; !set) return set;
  }
  return {};
}

// The sources of its secrets must exist before the first request.
Status check_step(const experiment::RequestStep& step) {
  for (const std::string& url : step.urls) {
    if (const Result<WebAddress> address = parse_web_address(url); !address) return address.error();
  }
  const Result<FilledRequest> filled = render(step, {});
  return filled ? Status{} : filled.error();
}

Status probe_socket(const experiment::RequestStep& step) {
  const Result<FilledRequest> filled = render(step, {});
  if (!filled) return filled.error();
  std::error_code error;
  if (std::filesystem::is_socket(filled->request.unix_socket, error)) return {};
  return Error{ErrorKind::Preflight, step.unix_socket +
                                         " is not a socket: start the service, or correct "
                                         "`unix_socket`"};
}

}  // namespace

void NotSent::report(const std::string& why, std::function<void(const Error&)> done) const {
  loop_.post([weak = std::weak_ptr(alive_), why, done = std::move(done)] {
    if (!weak.expired()) done(not_sent_error(why));
  });
}

Status check_client_variables(const experiment::ClientPlan& plan) {
  if (plan.driver) return {};
  for (std::size_t i = 0; i < plan.steps(); ++i) {
    if (Status set = check_variables(plan.step(i)); !set) return set;
  }
  return plan.status ? check_variables(plan.status->request) : Status{};
}

Status check_client(const experiment::ClientPlan& plan) {
  if (plan.driver) {
    const Result<std::string> program = find_program(plan.driver->command.front());
    return program ? Status{} : program.error().with_context("driver");
  }
  if (const auto defect = experiment::client_sending_defect(plan, ""))
    return Error{ErrorKind::Usage, defect->pointer.substr(1) + ": " + defect->what};
  for (std::size_t i = 0; i < plan.steps(); ++i) {
    if (const Status usable = check_step(plan.step(i)); !usable) return usable;
  }
  return plan.status ? check_step(plan.status->request) : Status{};
}

Status probe_client(const experiment::ClientPlan& plan) {
  if (!plan.request.unix_socket.empty()) return probe_socket(plan.request);
  Status open;
  for (const std::string& url : plan.request.urls) {
    if (targets::is_beyond_dry_run(url)) return {};
    open = targets::probe_tcp(experiment::address_of_url(url), kConnectLimit);
    if (open) break;
  }
  return open;
}

Result<std::unique_ptr<ServiceClient>> open_client(runtime::EventLoop& loop,
                                                   const experiment::ClientPlan& plan,
                                                   ClientOptions options) {
  if (const Status usable = check_client(plan); !usable) return usable.error();
  if (plan.driver) return open_driver(loop, plan, options);
  return open_http_steps(loop, plan, std::move(options));
}

}  // namespace roulette::chaos::workload

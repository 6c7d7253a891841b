// Checks a client plan against this machine, and opens its client: see service_client.h.
#include "chaos/workload/client/service_client.h"

#include <filesystem>
#include <utility>

#include <netdb.h>

#include "chaos/base/http/carried_route.h"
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

Status check_host(const std::string& host) {
  if (host.ends_with(".localhost")) return {};  // libcurl knows these itself (RFC 6761, 6.3)
  if (route_to(host)) return {};                // the carrier has checked it
  addrinfo* found = nullptr;
  const int failed = ::getaddrinfo(host.c_str(), nullptr, nullptr, &found);
  if (failed != 0)
    return Error{ErrorKind::Preflight,
                 host + ": the name has no address (" + ::gai_strerror(failed) +
                     "): correct the URL, or add `via` if the name exists only in containers"};
  ::freeaddrinfo(found);
  return {};
}

// Its hosts and the sources of its secrets must exist before anything begins.
Status check_step(const experiment::RequestStep& step) {
  for (const std::string& url : step.urls) {
    const Result<WebAddress> address = parse_web_address(url);
    if (!address) return address.error();
    if (!step.unix_socket.empty()) continue;
    if (const Status known = check_host(address->host); !known) return known;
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

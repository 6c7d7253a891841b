// Readiness probes: see readiness.h.
#include "chaos/targets/system/readiness.h"

#include <cerrno>
#include <chrono>
#include <cstring>
#include <memory>

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "chaos/base/http/carried_route.h"
#include "chaos/base/http/curl_client.h"
#include "chaos/base/process/program_answer.h"
#include "chaos/base/text/masks.h"
#include "chaos/base/text/quoted_output.h"
#include "common/base/freed_by.h"
#include "common/json/json.h"

namespace roulette::chaos::targets {
namespace {

constexpr Duration kTcpProbeInterval = milliseconds(20);
constexpr Duration kProbeInterval = milliseconds(100);
constexpr Duration kResultLifetime = seconds(1);
constexpr std::size_t kMaxProbeResponse = 1024 * 1024;

Error not_ready(const std::string& why) {
  return {ErrorKind::Preflight, why};
}

// 0, or an errno.
int connect_to(const addrinfo& at, Duration timeout) {
  const int probe = ::socket(at.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (probe < 0) return errno;
  int error = ::connect(probe, at.ai_addr, at.ai_addrlen) == 0 ? 0 : errno;
  if (error == EINPROGRESS) {
    pollfd connected{probe, POLLOUT, 0};
    socklen_t size = sizeof error;
    error = ETIMEDOUT;
    if (::poll(&connected, 1, static_cast<int>(timeout.us / 1000)) == 1)
      ::getsockopt(probe, SOL_SOCKET, SO_ERROR, &error, &size);
  }
  ::close(probe);
  return error;
}

// Empty where the response is the expected one.
std::string mismatch_of(const experiment::ProbePlan& probe, const runtime::HttpResponse& response) {
  const bool expected = probe.statuses.empty() ? response.status / 100 == 2
                                               : probe.statuses.contains(response.status);
  if (!expected) return "HTTP status " + std::to_string(response.status);
  if (response.body.find(probe.contains) == std::string::npos)
    return "the body lacks the text of `contains`";
  if (probe.body.empty()) return "";
  const json body = json::parse(response.body, nullptr, false);
  if (body.is_discarded()) return "the body is not JSON";
  for (const auto& [pointer, value] : probe.body) {
    try {
      if (body.at(json::json_pointer(pointer)) != json::parse(value))
        return pointer + " is not " + value;
    } catch (const json::exception&) {
      return "the body has no " + pointer;
    }
  }
  return "";
}

bool is_done(const std::future<Status>& probe) {
  return probe.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
}

}  // namespace

Result<runtime::HttpResponse> fetch_probe(const experiment::ProbePlan& probe) {
  CurlRequest request;
  request.url = probe.url;
  request.tls = probe.tls;
  request.timeout = milliseconds(probe.timeout_ms);
  request.max_response_bytes = kMaxProbeResponse;
  return curl_fetch(request);
}

Status probe_http(const experiment::ProbePlan& probe) {
  const Result<runtime::HttpResponse> response = fetch_probe(probe);
  const std::string why = response ? mismatch_of(probe, *response) : response.error().message;
  if (why.empty()) return {};
  const std::string said = response ? quoted_output(response->body, 1) : "";
  return not_ready("GET " + masked_url(probe.url) + ": " + why +
                   (said.empty() ? "" : " (" + said + ")"));
}

Status probe_tcp(const std::string& address, Duration timeout) {
  const std::optional<experiment::HostPort> place = experiment::split_address(address);
  if (!place) return Error{ErrorKind::Usage, "the address is not HOST:PORT"};
  if (const std::optional<CarriedRoute> route = route_to(place->host)) {
    const Status open = route->probe(place->host, place->port, timeout);
    if (open) return open;
    return not_ready("nothing accepts connections at " + address + " (" + open.error().message +
                     ")");
  }
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int failed =
      ::getaddrinfo(place->host.c_str(), std::to_string(place->port).c_str(), &hints, &found);
  const std::unique_ptr<addrinfo, FreedBy<::freeaddrinfo>> held(found);
  if (failed != 0)
    return Error{ErrorKind::Network,
                 "the name " + place->host + " cannot be resolved: " + ::gai_strerror(failed)};
  int error = 0;
  for (const addrinfo* at = found; at != nullptr; at = at->ai_next) {
    error = connect_to(*at, timeout);
    if (error == 0) return {};
  }
  return not_ready("nothing accepts connections at " + address + " (" + std::strerror(error) + ")");
}

Status probe_part(const experiment::PartPlan& part) {
  const experiment::ProbePlan& probe = part.probe;
  const Duration timeout = milliseconds(probe.timeout_ms);
  if (!part.ready.empty() && part.ready != experiment::address_of_url(probe.url)) {
    if (Status open = probe_tcp(part.ready, timeout); !open) return open;
  }
  if (!probe.url.empty()) {
    if (Status answers = probe_http(probe); !answers) return answers;
  }
  if (probe.command.empty()) return {};
  const Result<std::string> said = program_answer(probe.command, timeout);
  return said ? Status{} : said.error().with_context("the readiness command failed");
}

bool Readiness::passes(const std::string& incarnation, Instant now) {
  if (part_.ready.empty() && !part_.proves_readiness()) return true;
  std::erase_if(abandoned_, is_done);
  // A result that nobody collected may be of any age.
  const bool outdated = running_.valid() && is_done(running_) && now - asked_ > kResultLifetime &&
                        now - began_ > milliseconds(part_.probe.timeout_ms) + kResultLifetime;
  asked_ = now;
  if (outdated || incarnation != probed_) {
    if (running_.valid()) abandoned_.push_back(std::move(running_));
    probed_ = incarnation;
    passed_.reset();
    began_ = {};
    failure_ = kUnfinished;
  }
  if (running_.valid() && is_done(running_)) {
    const Status result = running_.get();
    passed_ = result ? std::optional(now) : std::nullopt;
    failure_ = result ? kUnfinished : result.error().message;
  }
  if (passed_ && now - *passed_ <= kResultLifetime) return true;
  const Duration interval = part_.proves_readiness() ? kProbeInterval : kTcpProbeInterval;
  if (!running_.valid() && now - began_ >= interval) {
    began_ = now;
    running_ = std::async(std::launch::async, probe_part, part_);
  }
  return false;
}

}  // namespace roulette::chaos::targets

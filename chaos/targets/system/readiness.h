// Readiness probes of a part: a TCP connection, an HTTP request, a command.
//
// Invariant: a result counts only for the incarnation that ran when its probe began. Probes run on
// threads of their own and have timeouts, so the loop, which renews the taps' leases, never waits
// for one.
#pragma once

#include <future>
#include <optional>
#include <string>
#include <vector>

#include "chaos/experiment/part_plan.h"
#include "common/base/result.h"
#include "common/base/time.h"
#include "common/runtime/http_message.h"

namespace roulette::chaos::targets {

// The GET of an `http` probe. Blocks.
[[nodiscard]] Result<runtime::HttpResponse> fetch_probe(const experiment::ProbePlan& probe);
// The same, with the tests of its response.
[[nodiscard]] Status probe_http(const experiment::ProbePlan& probe);
// Tries each address of the host, IPv4 and IPv6. Blocks.
[[nodiscard]] Status probe_tcp(const std::string& address, Duration timeout);
// Every probe of the part, once; Preflight with the first that failed. Blocks.
[[nodiscard]] Status probe_part(const experiment::PartPlan& part);

class Readiness {
 public:
  explicit Readiness(experiment::PartPlan part) : part_(std::move(part)) {}

  // Whether a probe of this incarnation has just passed. Starts the next one when it is due and
  // returns at once: ask repeatedly. The destructor waits for running probes.
  [[nodiscard]] bool passes(const std::string& incarnation, Instant now);
  // Why passes() has just said no.
  [[nodiscard]] const std::string& failure() const { return failure_; }

 private:
  static constexpr char kUnfinished[] = "its readiness probe has not finished";
  experiment::PartPlan part_;
  std::string probed_;
  std::future<Status> running_;
  std::vector<std::future<Status>> abandoned_;  // of earlier processes, until their timeouts
  std::optional<Instant> passed_;
  Instant began_, asked_;
  std::string failure_ = kUnfinished;
};

}  // namespace roulette::chaos::targets

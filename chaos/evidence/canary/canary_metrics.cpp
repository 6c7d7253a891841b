// See canary_metrics.h.
#include "chaos/evidence/canary/canary_metrics.h"

#include <ctime>

#include "chaos/base/request/web_address.h"

namespace roulette::chaos::evidence::canary {

CanaryMetrics::CanaryMetrics(runtime::EventLoop& loop,
                             std::function<std::size_t()> pending_notifications)
    : last_alarm_(gauge("last_alarm_timestamp_seconds", "Time of the latest alarm, or 0.")),
      pending_notifications_(std::move(pending_notifications)),
      server_(loop, {.handler = [this](const auto& request, const auto& respond) {
                respond(answer(request));
              }}) {
  for (const char* result : kResults) count_result(result, 0, 0);
}

runtime::Gauge& CanaryMetrics::gauge(const std::string& name, const char* help,
                                     runtime::Labels labels) {
  return registry_.gauge("roulette_canary_" + name, help, std::move(labels));
}

runtime::Counter& CanaryMetrics::counter(const std::string& name, const char* help,
                                         runtime::Labels labels) {
  return registry_.counter("roulette_canary_" + name, help, std::move(labels));
}

Result<std::string> CanaryMetrics::listen(const std::string& address) {
  const AddressParts parts(address);
  if (!parts.port || parts.host.empty())
    return Error{ErrorKind::Usage, "--metrics: expected an address such as 127.0.0.1:9464"};
  const auto port = server_.listen(std::string(parts.host), *parts.port);
  if (!port) return port.error().with_context("--metrics");
  return "http://" + address + "/metrics";
}

runtime::HttpResponse CanaryMetrics::answer(const runtime::HttpRequest& request) {
  if (request.method != "GET" || request.path != "/metrics")
    return {.status = 404, .content_type = "text/plain", .body = "use GET /metrics\n"};
  gauge("notifications_pending", "Notifications that the webhook has not accepted.")
      .set(static_cast<double>(pending_notifications_()));
  return {.content_type = "text/plain; version=0.0.4", .body = registry_.text()};
}

void CanaryMetrics::began(const SegmentLink& link) {
  gauge("segment_start_timestamp_seconds", "Start of the current segment.")
      .set(static_cast<double>(link.started));
}

void CanaryMetrics::alarm() {
  last_alarm_.set(static_cast<double>(std::time(nullptr)));
}

void CanaryMetrics::judged(const SegmentVerdict& verdict) {
  counter("operations_total", "Completed payments or signatures.")
      .increment(static_cast<double>(verdict.completed));
  counter("faults_total", "Proven faults.").increment(static_cast<double>(verdict.faults));
  for (const auto& [invariant, found] : verdict.invariants) {
    for (const char* status : {"pass", "fail", "inconclusive", "not-exercised"})
      gauge("invariant_status", "1 for the invariant's status in the latest verdict.",
            {{"invariant", invariant}, {"status", status}})
          .set(found == status ? 1 : 0);
  }
  for (const auto& [kind, invariant, code] : verdict.findings)
    counter("findings_total", "Violations and doubts that the verdicts list.",
            {{"kind", kind}, {"invariant", invariant}, {"code", code}})
        .increment();
}

void CanaryMetrics::count_result(const std::string& result, double segments, std::uint64_t ended) {
  counter("segments_total", "Segments in the chain.", {{"result", result}}).increment(segments);
  gauge("last_result_timestamp_seconds", "End of the latest segment with this result, or 0.",
        {{"result", result}})
      .set(static_cast<double>(ended));
}

void CanaryMetrics::linked(const SegmentLink& link) {
  count_result(link.result, 1, link.ended);
  if (link.alarms > 0)
    last_alarm_.set(std::max(last_alarm_.value(), static_cast<double>(link.ended)));
}

void CanaryMetrics::disk(std::uint64_t bytes, std::uint64_t limit) {
  gauge("disk_bytes", "Size of the folder before the current segment.")
      .set(static_cast<double>(bytes));
  gauge("disk_limit_bytes", "Size at which the canary stops.").set(static_cast<double>(limit));
}

}  // namespace roulette::chaos::evidence::canary

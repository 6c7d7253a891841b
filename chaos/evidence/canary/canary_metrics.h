// A canary's Prometheus metrics, and their endpoint. No label holds text from the tested system.
#pragma once

#include "chaos/evidence/canary/segment_records.h"
#include "common/runtime/http_server.h"
#include "common/runtime/metrics.h"

namespace roulette::chaos::evidence::canary {

class CanaryMetrics {
 public:
  CanaryMetrics(runtime::EventLoop& loop, std::function<std::size_t()> pending_notifications);
  // "IPV4:PORT". Returns the URL.
  [[nodiscard]] Result<std::string> listen(const std::string& address);

  void began(const SegmentLink& link);
  void alarm();
  void judged(const SegmentVerdict& verdict);
  // Also for the links of earlier processes, so that a restart resets no result.
  void linked(const SegmentLink& link);
  void disk(std::uint64_t bytes, std::uint64_t limit);

 private:
  void count_result(const std::string& result, double segments, std::uint64_t ended);
  runtime::Gauge& gauge(const std::string& name, const char* help, runtime::Labels labels = {});
  runtime::Counter& counter(const std::string& name, const char* help, runtime::Labels labels = {});
  runtime::HttpResponse answer(const runtime::HttpRequest& request);

  runtime::Metrics registry_;
  runtime::Gauge& last_alarm_;
  std::function<std::size_t()> pending_notifications_;
  runtime::HttpServer server_;
};

}  // namespace roulette::chaos::evidence::canary

// OpenTelemetry spans of withdrawals, made from event logs, as OTLP JSON.
//
// Invariant: after the fact and from records alone: nothing is measured here, and a span whose end
// no record shows ends at the last record of its part, as an error. A trace's id is the
// withdrawal's. The ledger writes no line per entry, so its appends are seen from the coordinator.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/base/result.h"

namespace roulette::chaos::cluster::otlp {

struct Traces {
  std::vector<std::string> requests;  // each an ExportTraceServiceRequest
  std::size_t traces = 0, spans = 0;
};
// `only` is the id of one withdrawal; empty: all.
[[nodiscard]] Result<Traces> read_traces(const std::string& run_dir, const std::string& only);

struct Collector {
  std::string host, path;
  std::uint16_t port = 0;
};
// http://127.0.0.1:4318/v1/traces; loopback only.
[[nodiscard]] Result<Collector> parse_collector(const std::string& url);
[[nodiscard]] Status send_traces(const Collector& collector, const Traces& traces);

}  // namespace roulette::chaos::cluster::otlp

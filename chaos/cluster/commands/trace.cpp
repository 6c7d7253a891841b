// `roulette trace`: exports a run's withdrawals as OpenTelemetry spans.
#include <fstream>
#include <iostream>

#include "chaos/cli/command.h"
#include "chaos/cluster/trace/otlp.h"
#include "common/base/strings.h"

namespace roulette::chaos::cluster {
namespace {

struct TraceOptions {
  std::string run_dir, withdrawal, out, otlp;
};

Result<int> trace_command(const TraceOptions& options) {
  const bool sends = !options.otlp.empty();
  const auto collector = otlp::parse_collector(options.otlp);
  if (sends && !collector) return collector.error();
  const auto found = otlp::read_traces(options.run_dir, options.withdrawal);
  if (!found) return found.error();
  // One request per line, as the collector's own file exporter writes OTLP JSON.
  const std::string text = joined(found->requests, "\n") + "\n";
  if (options.out.empty() && !sends) std::cout << text;
  if (!options.out.empty()) {
    std::ofstream file(options.out, std::ios::binary);
    file << text;
    file.close();
    if (!file) return Error{ErrorKind::Io, options.out + " cannot be written"};
  }
  if (const Status sent = sends ? otlp::send_traces(*collector, *found) : Status(); !sent)
    return sent.error();
  std::cerr << counted(found->traces, "trace") << ", " << counted(found->spans, "span")
            << std::endl;
  return kExitPass;
}

const cli::Registration kTraceCommand(cli::Task::Results, "trace", [](cli::Command& c) {
  c.summary = "Export a run's withdrawals as OpenTelemetry spans (OTLP JSON)";
  c.example = "roulette trace runs/RUN --otlp http://127.0.0.1:4318/v1/traces";
  auto& o = c.runs(trace_command);
  c.text("RUN", o.run_dir, "Folder of a finished run, or of `roulette up`").required();
  c.text("--withdrawal ID", o.withdrawal, "Export only this one: 32 hex digits").by_default("all");
  c.text("--out FILE", o.out, "Write the spans here").by_default("stdout, unless --otlp is given");
  c.text("--otlp URL", o.otlp, "Send the spans to this collector on loopback");
});

}  // namespace
}  // namespace roulette::chaos::cluster

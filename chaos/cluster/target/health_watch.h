// Probes the processes of a cluster once a second, so that a process that was stopped or cut off
// from outside does not count as up.
//
// Invariant: it only reads. Every change is written to the tool's log as a `health` event and to
// the supervisor's metrics. The supervisor's own records, which verdicts use, stay as they are.
#pragma once

#include <cstddef>
#include <map>
#include <memory>

#include "chaos/cluster/target/cluster.h"
#include "chaos/cluster/target/cluster_health.h"

namespace roulette::chaos::cluster {

class HealthWatch {
 public:
  // Of a cluster that has started. All arguments outlive it.
  HealthWatch(runtime::EventLoop& loop, runtime::EventLog& log, Supervisor& supervisor,
              const Cluster& cluster);

  [[nodiscard]] const ClusterHealth& health() const { return health_; }
  // Recorded as up by the supervisor, and not found unusable.
  [[nodiscard]] bool usable(ProcessName name) const;

 private:
  void add_target(ProcessName name, const Endpoint& at);
  void begin_round();
  void take_answer(ProcessName name, const Result<runtime::HttpResponse>& answer);
  void end_round();
  void write_event();
  void set_metrics();

  runtime::EventLoop& loop_;
  runtime::EventLog& log_;
  Supervisor& supervisor_;
  std::map<ProcessName, std::unique_ptr<runtime::HttpClient>> targets_;
  ProbeRound round_;
  std::size_t awaited_ = 0;
  Instant round_began_{};
  ClusterHealth last_round_, health_;
  runtime::Timer timer_;
};

}  // namespace roulette::chaos::cluster

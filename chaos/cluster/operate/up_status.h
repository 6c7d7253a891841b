// The last line of a terminal while `roulette up` keeps a cluster: payments, signers, who died last
// and how soon it was back.
//
// Invariant: without a terminal it writes nothing, asks nobody and sets no timer. Nothing reads it.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chaos/cluster/target/cluster.h"
#include "chaos/cluster/target/health_watch.h"
#include "chaos/cluster/target/supervisor.h"
#include "chaos/engine/strategy/progress.h"
#include "common/runtime/event_loop.h"
#include "common/runtime/http_client.h"

namespace roulette::chaos::cluster {

class UpStatus {
 public:
  UpStatus(runtime::EventLoop& loop, const Supervisor& processes, const Cluster& cluster,
           const HealthWatch& health);
  void died(ProcessName name, const ExitFacts& facts);
  // A line that stays; also without a terminal.
  void say(const std::string& text) { line_.say(text); }

 private:
  struct Death {
    ProcessName name;
    std::string how;
    Instant at{};
    std::optional<Duration> back_after;
  };
  void tick();
  void ask_payments();
  [[nodiscard]] std::string cluster_text() const;
  void show();

  runtime::EventLoop& loop_;
  const Supervisor& processes_;
  const HealthWatch& health_;
  engine::StatusLine line_;
  std::vector<std::unique_ptr<runtime::HttpClient>> ledgers_;  // each serves /metrics
  std::size_t next_ledger_ = 0;
  std::optional<std::uint64_t> payments_;
  std::uint64_t deaths_ = 0;
  std::optional<Death> last_;
  Instant asked_{}, answered_{};
  runtime::Timer timer_;
};

}  // namespace roulette::chaos::cluster

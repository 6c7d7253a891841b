// The network of a cluster with sites or network faults: a TCP relay on loopback, on a thread of
// its own, that knows the processes at both ends of every connection (docs/cluster/experiments.md).
//
// Invariants: a connection whose source is unknown is reset, so it passes no fault. A fault is in
// effect when begin() returns. The relay ends with the tool, as the cluster does.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include <sys/types.h>

#include "chaos/experiment/site_plan.h"
#include "chaos/fault/network_control.h"
#include "common/base/result.h"
#include "common/json/json.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::cluster {

// All methods are for the thread of `loop`.
class Relay final : public fault::NetworkControl {
 public:
  [[nodiscard]] static Result<std::unique_ptr<Relay>> start(runtime::EventLoop& loop,
                                                            const experiment::SitePlan& sites);
  ~Relay();

  // The loopback port at which `from` reaches the port of `to`. With an empty `from` the port is
  // shared, and the source of a connection is the process of know_process() that owns its socket.
  [[nodiscard]] Result<std::uint16_t> route(const std::string& from, const std::string& to,
                                            std::uint16_t port);
  void know_process(const std::string& name, pid_t pid);

  [[nodiscard]] Status begin(const fault::NetworkFault& fault) override;
  void end(std::uint32_t id, std::function<void(fault::NetworkEvidence)> healed) override;
  // For the end of a run. A fault that is still in effect no longer counts as proven.
  void heal_all();
  // Whether it is a victim of a fault in effect, other than a delay.
  [[nodiscard]] bool is_cut_off(const std::string& name) const;
  // Called after each end().
  std::function<void()> on_healed;

  // `sites` of environment.json, as measured so far; null without sites.
  [[nodiscard]] json environment() const;

 private:
  struct State;
  explicit Relay(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace roulette::chaos::cluster

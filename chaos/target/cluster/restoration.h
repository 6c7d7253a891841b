// Gives a signer whose disk is empty back to a cluster that pays: `roulette renew --lost N` as a
// child, whose orders to restart a process are carried out here, by the supervisor of them all.
//
// Invariants: the child signals nobody; a process that it had restarted was started after the order
// came, so with the configuration that was written before. Killed (stop()), it leaves what another
// one goes on with. What becomes of the shares is renewal.h's business.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "chaos/target/cluster/supervisor.h"
#include "common/base/ids.h"
#include "common/base/result.h"

namespace roulette::chaos {

class Restoration {
 public:
  struct Hooks {
    std::function<Status(ProcessName)> start;  // one that is down
    std::function<bool(ProcessName)> struck;   // a fault is under way that ends or stops it
    std::function<void(const Status&)> ended;  // it went as it should, or why not
  };
  Restoration(runtime::EventLoop& loop, runtime::EventLog& log, Supervisor& supervisor,
              Hooks hooks);
  ~Restoration();

  // `lost` is down, and stays so until its turn comes.
  [[nodiscard]] Status begin(const std::string& run_dir, ProcessName lost);
  void on_exit(ProcessName name);  // of any process of the cluster
  void stop();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace roulette::chaos

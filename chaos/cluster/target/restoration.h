// Gives a signer whose disk is empty back to a cluster that pays: `roulette renew --lost N` as a
// child, whose orders to restart a process are carried out here, by the supervisor of them all.
//
// Invariants: the child signals nobody; a process that it had restarted was started after the order
// came, so with the configuration that was written before. Killed (stop()), it leaves what another
// one goes on with. What becomes of the shares is renewal.h's business.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "chaos/cluster/target/own_command.h"
#include "chaos/cluster/target/supervisor.h"

namespace roulette::chaos::cluster {

class Restoration {
 public:
  struct Hooks {
    std::function<Status(ProcessName)> start;  // one that is down
    std::function<bool(ProcessName)> faulted;  // a fault is under way that ends or stops it
    std::function<void(const Status&)> ended;  // it went as it should, or why not
  };
  Restoration(runtime::EventLoop& loop, runtime::EventLog& log, Supervisor& supervisor, Hooks hooks)
      : loop_(loop), log_(log), supervisor_(supervisor), hooks_(std::move(hooks)) {}

  // `lost` is down, and stays so until its turn comes.
  [[nodiscard]] Status begin(const std::string& run_dir, ProcessName lost);
  void on_exit(ProcessName name);  // of any process of the cluster
  void stop();

 private:
  // A process that is to work with what was just written for it.
  struct Order {
    ProcessName name;
    bool ended = false;  // by us
  };
  Status start_child();
  void note(const char* moment, ProcessName name, std::optional<std::uint64_t> epoch) const;
  void hear();
  void carry_out();
  void reap();
  void failed(const Status& why);

  runtime::EventLoop& loop_;
  runtime::EventLog& log_;
  Supervisor& supervisor_;
  Hooks hooks_;
  Spawner spawner_;
  std::string run_dir_, heard_;
  ProcessName lost_;
  int tries_ = 0;
  std::unique_ptr<OwnCommand> child_;
  std::optional<Order> order_;
  std::unique_ptr<runtime::ReadWatch> exit_watch_, control_watch_;
  runtime::Timer look_{loop_, [this] { carry_out(); }};
};

}  // namespace roulette::chaos::cluster

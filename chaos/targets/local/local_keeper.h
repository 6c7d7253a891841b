// What the keepers of processes on this machine share: signals through a pidfd, the kernel's proof
// of each exit, and the program that starts the part.
//
// Invariant: a part is noted (left_parts.h) and checked for hazards before it is signalled. SIGKILL
// and SIGSTOP go to its whole process tree.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "chaos/base/process/standby.h"
#include "chaos/base/process/start_apart.h"
#include "chaos/targets/system/keeper.h"
#include "chaos/targets/system/kill_hazard.h"

namespace roulette::chaos::targets {

class LocalKeeper : public Keeper {
 public:
  // `words`: the program that starts it; may be empty.
  LocalKeeper(experiment::PartPlan plan, std::vector<std::string> words, std::string log,
              Lineage lineage = Lineage::None);

  [[nodiscard]] Result<Incarnation> find() final;
  [[nodiscard]] PendingSoftware software() override;
  [[nodiscard]] Status check_start() const override;
  [[nodiscard]] Status check_signals() final;
  [[nodiscard]] Result<Incarnation> signal(int number) final;
  [[nodiscard]] std::string survivors() final;
  [[nodiscard]] Status pause() final;
  [[nodiscard]] bool is_paused() const final { return stands_still(stopped_); }
  [[nodiscard]] Status resume() final;
  [[nodiscard]] Status launch() override;
  void returned() final;
  [[nodiscard]] std::string launch_report() const final;
  [[nodiscard]] std::string start_by_hand() const override;

 protected:
  using Processes = std::vector<HeldProcess>;
  // The root of the part's process tree.
  [[nodiscard]] virtual Result<HeldProcess> hold() = 0;
  // Roots of further trees that belong to the part.
  [[nodiscard]] virtual Processes detached() const { return {}; }
  [[nodiscard]] virtual Hazards hazards(pid_t root) const;
  // Before a signal: drops what hold() and hazards() remember.
  virtual void refresh() {}
  [[nodiscard]] virtual std::optional<std::string> start_id() const { return std::nullopt; }

  // "4711, 4712" of those that still run.
  [[nodiscard]] static std::string pids_of(const Processes& processes);
  // `number` to the tree of each root that still runs; they are added to `all`. The first error.
  [[nodiscard]] static Status signal_trees(Processes roots, int number, Processes& all);
  void reap();
  [[nodiscard]] Status note(const ProcessFacts& process) const;
  [[nodiscard]] std::string log_report() const;

  const experiment::PartPlan plan_;
  const Lineage lineage_;
  pid_t latest_ = -1;          // started by launch()
  std::optional<int> exited_;  // its wait status

 private:
  [[nodiscard]] Hazards start_hazards() const;
  [[nodiscard]] Incarnation incarnation_of(const ProcessFacts& process) const;
  [[nodiscard]] Result<HeldProcess> hold_checked(const experiment::PartSignals& signals);
  [[nodiscard]] Result<HeldProcess> hold_for(int number);
  [[nodiscard]] Status guard_pause(pid_t group);
  [[nodiscard]] Status signal_first(int number);
  [[nodiscard]] Status signal_survivors(int number);

  const std::vector<std::string> words_;
  const std::string log_;
  std::uintmax_t log_from_ = 0;  // where the output of `latest_` begins
  std::vector<pid_t> children_;  // not reaped yet
  Processes dying_, stopped_;
  std::unique_ptr<Standby> resumer_;  // of `stopped_`, unless a tap guards it
  Incarnation signalled_;
};

// For a part on this machine. Its `host` is set only where this process is that host's agent.
[[nodiscard]] std::unique_ptr<Keeper> local_keeper_of(const experiment::PartPlan& part,
                                                      const std::string& log);
[[nodiscard]] std::unique_ptr<Keeper> command_keeper(const experiment::PartPlan& part,
                                                     const std::string& log);
[[nodiscard]] std::unique_ptr<Keeper> pid_file_keeper(const experiment::PartPlan& part,
                                                      const std::string& log);

}  // namespace roulette::chaos::targets

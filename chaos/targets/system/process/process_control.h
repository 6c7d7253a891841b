// What the controls of processes on this machine share: signals through a pidfd, the kernel's proof
// of each exit, and the program that starts the part.
//
// Invariant: a part is noted (left_parts.h) and checked for hazards before it is signalled. SIGKILL
// and SIGSTOP go to its whole process tree. A part that ran before the run is restarted with the
// account, working folder and environment that it had then.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "chaos/base/process/standby.h"
#include "chaos/base/process/start_apart.h"
#include "chaos/targets/system/capabilities.h"
#include "chaos/targets/system/process/kill_hazard.h"

namespace roulette::chaos::targets {

class ProcessControl : public PartControl,
                       public Checkable,
                       public Identifiable,
                       public Launchable,
                       public Logged,
                       public Restartable {
 public:
  explicit ProcessControl(const PartContext& context, Lineage lineage = Lineage::None);

  [[nodiscard]] Result<Incarnation> find() final;
  [[nodiscard]] PendingSoftware software() override;
  [[nodiscard]] Status check_start() const override;
  [[nodiscard]] Status check_signals() final;
  [[nodiscard]] Result<Incarnation> signal(int number) final;
  [[nodiscard]] std::string survivors() final;
  // With PartTarget::start_words; without any, it does nothing.
  [[nodiscard]] Status launch() override;
  // Its `start` has failed some seconds ago, and the part has not returned.
  [[nodiscard]] bool has_exited() const override;
  void returned() final;
  [[nodiscard]] std::string launch_report() const final;
  [[nodiscard]] std::string start_by_hand() const override;
  [[nodiscard]] Restartable::Changes changes() final;
  [[nodiscard]] bool is_left_down() override { return !words_.empty(); }
  // Of the file that is its standard error, unless the run has started it.
  [[nodiscard]] std::string log_end() override;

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
  // The root, once this signal is found to be safe and the part is noted.
  [[nodiscard]] Result<HeldProcess> hold_for(int number);
  // For the next launch(), unless a signal to what they start would do harm.
  [[nodiscard]] Status use_words(std::vector<std::string> words);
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
  void remember_log(const HeldProcess& root);
  [[nodiscard]] Status remember_setting(const HeldProcess& root, bool may_end);
  [[nodiscard]] Status signal_first(int number);
  [[nodiscard]] Status signal_survivors(int number);

  std::vector<std::string> words_;
  const std::string log_;
  std::uintmax_t log_from_ = 0;             // where the output of `latest_` begins
  std::vector<pid_t> children_;             // not reaped yet
  std::optional<ProcessSetting> found_as_;  // only if it has a `start`
  StartSetting start_setting_;
  runtime::Descriptor own_log_;
  std::int64_t exited_us_ = 0;  // when `exited_` was seen
  bool is_starting_ = false;    // from launch() until returned()
  bool may_execute_ = false;    // its `start`, with that setting
  Processes dying_;
  Incarnation signalled_;
};

class PausableProcessControl : public ProcessControl, public Pausable {
 public:
  using ProcessControl::ProcessControl;

  [[nodiscard]] Status pause() final;
  [[nodiscard]] bool is_paused() const final { return is_tree_stopped(stopped_); }
  [[nodiscard]] Status resume() final;

 private:
  [[nodiscard]] Status guard_pause(pid_t group);

  Processes stopped_;
  std::unique_ptr<Standby> resumer_;  // of `stopped_`, unless a tap guards it
};

}  // namespace roulette::chaos::targets

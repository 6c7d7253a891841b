// The processes of a cluster as the victims of faults, and the points that they pass.
//
// Invariants: the supervisor's reports about a process reach the watcher under its name. Points
// that are armed for a process are in its control channel whenever it starts.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "chaos/cluster/target/cluster.h"
#include "chaos/cluster/target/fails_tokens.h"
#include "chaos/cluster/target/key_backup.h"
#include "chaos/cluster/target/restoration.h"
#include "chaos/cluster/target/supervisor.h"
#include "chaos/targets/points.h"
#include "chaos/targets/victim_capabilities.h"
#include "chaos/targets/victims.h"

namespace roulette::chaos::cluster {

class ClusterVictims final : public targets::Victims,
                             public targets::CutsPower,
                             public targets::TakesRecords,
                             public FailsTokens,
                             public targets::Points {
 public:
  ClusterVictims(runtime::EventLoop& loop, runtime::EventLog& log, Supervisor& supervisor,
                 Cluster& cluster);
  // Null: hits are released, and other events are dropped.
  void watch(targets::VictimWatcher* victims, targets::PointWatcher* points);

  [[nodiscard]] std::vector<targets::Victim> all() const override;
  [[nodiscard]] std::optional<pid_t> pid(const targets::Victim& victim) const override;
  [[nodiscard]] bool serving(const targets::Victim& victim) const override;
  [[nodiscard]] bool reports_exit_status() const override { return true; }
  [[nodiscard]] int signal(const targets::Victim& victim, int number) override;
  [[nodiscard]] int cut_power(const targets::Victim& victim) override;
  [[nodiscard]] int fail_token(const targets::Victim& victim, const std::string& fault,
                               const std::string& control) override;
  [[nodiscard]] std::int64_t token_calls(const targets::Victim& victim, const std::string& answer,
                                         Instant from, Instant to) const override;
  [[nodiscard]] Status bring_back(const targets::Victim& victim) override;
  [[nodiscard]] Status resume(const targets::Victim& victim) override;
  [[nodiscard]] Status restore_token(const targets::Victim& victim) override;
  [[nodiscard]] Status keep_records(const targets::Victim& victim) override;
  [[nodiscard]] Status take_records(const targets::Victim& victim, targets::RecoverHow how,
                                    std::uint32_t fault_id) override;

  void arm(const targets::Victim& by, const targets::Arm& arm) override;
  void disarm(const targets::Victim& by, std::uint32_t arm_id) override;
  void release(const targets::Victim& by, const targets::Hit& hit) override;

  // For take_records(Restored): copies of what the shares of so many signers come back by.
  // `program`: roulette-signer.
  [[nodiscard]] Status back_up_keys(const std::string& program, std::uint16_t signers);
  // A signer lost everything in this run.
  [[nodiscard]] bool empties_a_disk() const { return emptied_.has_value(); }
  // Nobody who is away comes back any more.
  void give_up();

  // Fed by the supervisor's hooks.
  [[nodiscard]] bool may_end(ProcessName name, const ExitFacts& facts) const;
  void on_exit(ProcessName name, const ExitFacts& facts);
  void on_hit(ProcessName name, const targets::Hit& hit);
  void on_seen(ProcessName name, std::uint32_t arm_id);
  void on_ready(ProcessName name, bool ready, const std::string& reason);
  void on_up(ProcessName name);
  void on_event(ProcessName name, const std::string& event);
  void on_stop_continue(ProcessName name, bool stopped);

 private:
  ProcessName about_to_inject(const targets::Victim& victim);
  Status start(ProcessName name);
  [[nodiscard]] KeyBackup backup_of(ProcessName signer) const;
  Status restore_share(ProcessName name);

  runtime::EventLoop& loop_;
  runtime::EventLog& log_;
  Supervisor& supervisor_;
  Cluster& cluster_;
  targets::VictimWatcher* victims_ = nullptr;
  targets::PointWatcher* points_ = nullptr;
  std::map<ProcessName, std::vector<targets::Arm>> armed_;
  std::set<ProcessName> faulted_nodes_;  // whose height is noted once they are back
  std::optional<ProcessName> emptied_;   // a signer that lost everything
  std::set<ProcessName> faulted_;        // and neither ended nor went on yet
  bool restored_ = false;                // and has what it needs again
  std::set<ProcessName> shareless_;      // signers that lost their shares alone
  std::string signer_program_;           // which gives them back
  Restoration restoration_;
};

}  // namespace roulette::chaos::cluster

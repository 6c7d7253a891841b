// The parts of a user's system as the victims of faults.
//
// Invariants: no part is signalled before faults are allowed. The end of a run leaves no part down
// that the run killed, and stops only the parts that it started.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "chaos/experiment/system_plan.h"
#include "chaos/target/subject.h"
#include "chaos/target/system/fault_observer.h"
#include "chaos/target/system/part.h"

namespace roulette::system {

inline constexpr Duration kSystemStartLimit = seconds(60);
inline constexpr Duration kPartEndLimit = seconds(30);

// What the parts and the taps share during a run.
struct SystemState {
  runtime::EventLoop& loop;
  chaos::SystemPlan plan;
  std::string run_dir;
  FaultObserver* observer = nullptr;  // these three are set before the start
  chaos::VictimWatcher* ends = nullptr;
  chaos::PointWatcher* hits = nullptr;
  bool faults_allowed = false;
  std::string troubles = {};  // in order; any of them keeps the run from passing

  void trouble(const std::string& what) { troubles += (troubles.empty() ? "" : "; ") + what; }
  void check(const Status& status) {
    if (!status) trouble(status.error().message);
  }
  // Where a part or a tap that the run starts writes its output.
  [[nodiscard]] std::string log_of(const std::string& name) const {
    return run_dir + "/work/" + name + ".log";
  }
};

// A part or a tap, as the fault engine names it.
[[nodiscard]] inline chaos::Victim victim_named(const std::string& name) {
  return {name, name};
}

class TapPoints;

class PartVictims final : public chaos::Victims {
 public:
  struct Member {
    Member(runtime::EventLoop& loop, const chaos::PartPlan& plan, const std::string& log)
        : part(loop, plan, log) {}
    Part part;
    bool up = false, is_witness = false;
    bool dying = false, killed = false;  // after SIGTERM it may need a held message to stop
    pid_t paused = 0;                    // or about to be
    bool struck = false;                 // and not back since
    bool awaited = false;                // on_back() will be called
    bool started = false;                // by the run, in place of its keeper
  };

  // `taps` is not used before start().
  PartVictims(SystemState& system, TapPoints& taps);

  [[nodiscard]] std::vector<chaos::Victim> all() const override;
  [[nodiscard]] std::optional<pid_t> pid(const chaos::Victim& victim) const override;
  [[nodiscard]] bool serving(const chaos::Victim& victim) const override;
  [[nodiscard]] Result<chaos::Victim> leader() override;
  [[nodiscard]] int signal(const chaos::Victim& victim, int number) override;
  [[nodiscard]] Status bring_back(const chaos::Victim& victim) override;
  [[nodiscard]] Status resume(const chaos::Victim& victim) override;

  [[nodiscard]] Status start(const chaos::Say& say, const std::function<bool()>& cancelled);
  [[nodiscard]] const std::map<std::string, Member>& members() const { return members_; }
  [[nodiscard]] Duration return_limit() const;
  // A tap will resume this process if the run dies, so it may be paused now.
  void on_guarded(pid_t pid);
  // Resumes or starts every part that a fault left down. Runs the loop.
  void restore_all();
  // Reports each part that does not serve. Runs the loop.
  void check_all_serve();
  // Stops the parts that the run started. Runs the loop.
  void end_all();

 private:
  int pause(const std::string& name);
  void on_paused(const std::string& name, const Status& paused);
  void on_gone(const std::string& name, const Status& gone);
  Status wait_for(const std::string& name, bool start);
  void on_back(const std::string& name, const Status& back);

  SystemState& system_;
  TapPoints& taps_;
  std::map<std::string, Member> members_;
};

}  // namespace roulette::system

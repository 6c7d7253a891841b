// The folder of one run, with the loop that everything of it works on and the tool's own record.
//
// Invariant: it is new, and locked as long as this object exists, so that `roulette clean` leaves
// it alone. docs/reference/records.md lists its contents.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "chaos/engine/folder/loop_watch.h"
#include "chaos/engine/folder/machine_watch.h"
#include "chaos/record/event_lines.h"
#include "common/runtime/event_log.h"
#include "common/runtime/event_loop.h"
#include "common/runtime/folder_lock.h"

namespace roulette::chaos::engine {

// The folder of runs, absolute: made when it is missing, writable by nobody's promise but with room
// for a run. Usage when the name is empty, Preflight when it cannot be or has no room.
[[nodiscard]] Result<std::string> runs_folder(const std::string& runs_dir);

class RunFolder {
 public:
  // runs/<UTC time>-<label>-<4 hex digits>. Preflight where it cannot be made.
  [[nodiscard]] static Result<std::unique_ptr<RunFolder>> create(const std::string& runs_dir,
                                                                 const std::string& label);

  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] runtime::EventLoop& loop() { return loop_; }
  [[nodiscard]] runtime::EventLog& log() { return *log_; }
  // Logs its begin with `event`'s settings and with the pauses and stalls so far, unless it has
  // begun already.
  void phase(const std::string& name, record::PhaseEvent event = {});
  // How long the machine has stood still so far.
  [[nodiscard]] Duration paused() { return machine_.paused(); }
  // How long the machine or the loop has stalled so far, at most.
  [[nodiscard]] Duration stalled() { return machine_.stalled() + loop_watch_.stalled(); }
  // As the loop's, but `limit` is of time in which the machine did not stand still.
  [[nodiscard]] bool run_until(const std::function<bool()>& done, Duration limit);
  // Durably, readable by all.
  [[nodiscard]] Status write(const std::string& name, const std::string& text) const;
  // Removes work/: what processes kept, besides the records.
  void drop_work() const;

 private:
  RunFolder() = default;
  std::string path_, phase_;
  std::optional<runtime::FolderLock> lock_;
  runtime::EventLoop loop_;
  std::unique_ptr<runtime::EventLog> log_;
  MachineWatch machine_;
  LoopWatch loop_watch_{loop_};
};

}  // namespace roulette::chaos::engine

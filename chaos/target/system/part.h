// One part of a system under test: found, killed with all that it started, and watched until it
// serves again.
//
// Invariant: gone is told when the kernel says so of every process that was struck, back when
// another process stands where it stood and passes its readiness probes, if it has any. Who is
// kept by systemd or an engine is left to them until they leave it down. What the tool started is
// never ended by the tool's own end.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "chaos/experiment/system_plan.h"
#include "chaos/process/held_process.h"
#include "common/runtime/event_loop.h"

namespace roulette::system {

class Part {
 public:
  using Back = std::function<void(Result<ProcessFacts>)>;
  // `log`: where what is started here writes to.
  Part(runtime::EventLoop& loop, chaos::PartPlan plan, std::string log);
  ~Part();
  Part(const Part&) = delete;
  Part& operator=(const Part&) = delete;

  [[nodiscard]] const chaos::PartPlan& plan() const;
  // Who would be struck now.
  [[nodiscard]] Result<ProcessFacts> find() const;
  // Who brings it back, and how often; empty where that is the run.
  [[nodiscard]] const std::string& terms() const;
  // "process 4711 of user 0, /usr/bin/payout; " and its terms.
  [[nodiscard]] Result<std::string> description() const;
  // What would keep it from being started or probed: a missing program, a `command` whose place is
  // taken or that must not be signalled. Runs the loop. `may_execute`: its readiness command may be
  // run.
  [[nodiscard]] Status check_start(bool may_execute) const;
  // Refused, with the remedy, where one of the plan's signals would do harm (kill_hazard.h). The
  // part must run. strike() and pause() check again.
  [[nodiscard]] Status check_signals() const;
  // Starts a `command` that does not run; nothing to do for others.
  [[nodiscard]] Status ensure_started();
  // It runs, and a readiness probe has just passed. Never waits for a probe: ask repeatedly, for up
  // to probe_time().
  [[nodiscard]] bool serves() const;
  [[nodiscard]] Duration probe_time() const;

  // SIGKILL to the whole tree, another signal to its root alone. Of a `command`, both go to all
  // that it started, also to what has detached from it. When who was struck has left,
  // `gone` is called once, from the loop: with the proof of every death, or why there is none. A
  // second blow takes the place of one that has not ended it.
  [[nodiscard]] Status strike(int signal, const std::function<void(Status)>& gone);
  // SIGSTOP to the whole tree; `paused` is called once, from the loop, when none of it runs.
  [[nodiscard]] Status pause(const std::function<void(Status)>& paused);
  // After a pause. Refused where it has not outlived it.
  [[nodiscard]] Status go_on();
  // From here on it should come back; `back` is called once, from the loop: with who it is now;
  // Refused, with what to write instead, where its keeper leaves it down; or after `limit` with
  // what to do by hand.
  [[nodiscard]] Status bring_back(Duration limit, const Back& back);
  // The same, started from here whoever keeps it.
  [[nodiscard]] Status start_again(Duration limit, const Back& back);
  // SIGTERM to what was started here, and up to `limit` for its end. Runs the loop.
  [[nodiscard]] Status end(Duration limit);

 private:
  friend Status start_all(runtime::EventLoop& loop, const std::vector<Part*>& parts, Duration limit,
                          const std::function<bool()>& cancelled);
  struct State;
  std::unique_ptr<State> state_;
};

// Checks all parts, starts the `command`s and runs the loop until every part serves and is safe to
// signal. Fails as soon as a `command` exits. The caller ends what was started.
[[nodiscard]] Status start_all(runtime::EventLoop& loop, const std::vector<Part*>& parts,
                               Duration limit, const std::function<bool()>& cancelled);

}  // namespace roulette::system

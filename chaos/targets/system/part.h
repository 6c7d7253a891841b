// One part of a system under test, of whatever kind (part_control.h): found, signalled, and watched
// until it serves again.
//
// Invariant: `gone` reports success only with the control's proof of the end, `back` only when
// another incarnation runs, has had its `after_start` steps, and passes its readiness probes.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chaos/targets/system/capabilities.h"
#include "chaos/targets/system/readiness.h"
#include "chaos/targets/system/start_steps.h"

namespace roulette::chaos::targets {

class Part {
 public:
  using Done = std::function<void(Status)>;
  using Back = std::function<void(Result<Incarnation>)>;
  // `log` takes the output of what is started.
  Part(runtime::EventLoop& loop, experiment::PartPlan plan, std::unique_ptr<PartControl> control,
       const std::string& log = "/dev/null");
  // With the control that the plan names.
  Part(runtime::EventLoop& loop, const experiment::PartPlan& plan, const std::string& log,
       Places* places = nullptr)
      : Part(loop, plan, control_of({plan, log, places}), log) {}

  [[nodiscard]] const experiment::PartPlan& plan() const { return plan_; }
  [[nodiscard]] bool belongs_to_run() const { return plan_.is_started_by_run(); }
  [[nodiscard]] bool was_launched() const { return first_start_.has_value(); }
  [[nodiscard]] PartControl& control() const { return *control_; }
  // The next six ask a capability, and have a neutral result for a control without it.
  [[nodiscard]] CallWatch* call_watch() const;
  [[nodiscard]] std::vector<std::string> warnings() const;
  [[nodiscard]] std::vector<Location> locations() const;
  [[nodiscard]] bool is_steady() const;
  [[nodiscard]] bool has_exited() const;
  [[nodiscard]] bool lacks_image(const std::string& image) const;
  // What a signal would reach now.
  [[nodiscard]] Result<Incarnation> find() const;
  // Why it cannot be seen now whether it runs; empty if that can be seen.
  [[nodiscard]] std::string why_unknown() const;
  // "; its log ends: ...", or nothing. Blocks for about a second.
  [[nodiscard]] std::string log_end() const;
  // "; start it by hand: COMMAND"
  [[nodiscard]] std::string start_hint() const;
  // Why serves() has just said no, although it runs.
  [[nodiscard]] std::string why_not_ready() const { return why_not_serving(control_->find()); }
  // Nothing where it does not run, or not on this machine.
  [[nodiscard]] std::optional<ProcessFacts> local_process() const;
  // "process 4711 of user 0, /usr/bin/payout; " and who restarts it.
  [[nodiscard]] Result<std::string> description() const;
  // What would keep it from being started or probed: a missing program, a `command` whose place is
  // taken or that must not be signalled. Runs the loop. `may_execute`: its readiness command may be
  // run.
  [[nodiscard]] Status check_start(bool may_execute);
  // Refused, with the remedy, where one of the plan's signals would do harm. The part must run.
  // kill() and pause() check again.
  [[nodiscard]] Status check_signals() const { return named(control_->check_signals()); }
  // Starts a part that belongs to the run and does not run; nothing to do for others.
  [[nodiscard]] Status ensure_started();
  // It runs, and a readiness probe has just passed. Never waits for a probe: ask repeatedly, for up
  // to probe_time().
  [[nodiscard]] bool serves();
  [[nodiscard]] Duration probe_time() const;

  // SIGKILL or SIGTERM. `gone` is called once, from the loop: when the end is proven, or with the
  // reason why it is not. A second signal takes the place of one that has not ended it.
  [[nodiscard]] Status kill(int signal, const Done& gone);
  [[nodiscard]] Status kill_and_keep_down(const Done& gone);  // see KeepsDown
  // The same for a pod that Kubernetes is asked to stop.
  [[nodiscard]] Status remove(PodRemoval how, const Done& gone);
  // The same for one container that lacks the image. bring_back() then replaces the others, each
  // when the part is ready again and with a `limit` of its own.
  [[nodiscard]] Status replace_image(const std::string& image, const Done& gone);
  // Both of these. `back` is called at once if nothing can be done.
  void roll_to(const std::string& image, Duration limit, const Back& back);
  // No further container gets the image.
  void stop_rolling() { next_image_.reset(); }
  // `paused` is called once, from the loop, when none of it runs.
  [[nodiscard]] Status pause(const Done& paused);
  // After a pause. Refused where it has not outlived it.
  [[nodiscard]] Status go_on();
  // From here on it should come back; `back` is called once, from the loop: with who it is now;
  // Refused, with what to write instead, where its restart policy leaves it down; or after `limit`
  // with what to do by hand. `force`: the run starts it, whoever else ought to.
  [[nodiscard]] Status bring_back(Duration limit, const Back& back, bool force = false);
  // Stops a part that belongs to the run, and waits up to `limit` for that. Runs the loop.
  [[nodiscard]] Status end(Duration limit);

 private:
  friend Status start_all(runtime::EventLoop& loop, const std::vector<Part*>& parts, Duration limit,
                          const std::function<bool()>& cancelled);
  [[nodiscard]] Status named(const Status& status) const;
  [[nodiscard]] Status check_place_is_free();
  [[nodiscard]] Status launch();
  // Both for start_all(). The first is repeated until `first_start_` is set.
  [[nodiscard]] Status advance_first_start();
  [[nodiscard]] Result<bool> has_started(Duration limit);
  [[nodiscard]] bool has_had_steps(const Incarnation& now);
  [[nodiscard]] Status own_readiness(const Incarnation& now) const;
  [[nodiscard]] bool is_ready(const Incarnation& now);
  [[nodiscard]] std::string why_not_serving(const Result<Incarnation>& now) const;
  [[nodiscard]] Error not_back(const Result<Incarnation>& now, bool restarted) const;
  void again(Duration after, std::function<void()> look);
  [[nodiscard]] Status follow_death(const Result<Incarnation>& signalled, const Done& gone);
  void await_death(Instant limit, const Done& gone);
  void await_pause(const Pausable& pausable, Instant limit, const Done& paused);
  void await_return(Instant limit, const Back& back);

  runtime::EventLoop& loop_;
  experiment::PartPlan plan_;
  std::unique_ptr<PartControl> control_;
  Restartable* restart_ = control_->as<Restartable>();  // may be null
  Readiness readiness_{plan_};
  StartSteps steps_;
  std::string stepped_;  // the incarnation that they are for
  std::optional<Instant> first_start_;
  bool prepares_ = false;    // its `before_start` steps have begun
  bool has_served_ = false;  // in start_all()
  std::function<void()> look_;
  runtime::Timer timer_;
  Incarnation signalled_;
  std::optional<std::string> next_image_;  // until all of its containers have it
  Duration return_limit_;                  // of the last bring_back()
  bool checked_ = false;                   // by check_start()
  bool returning_ = false;  // it is waited for, and was started where the run does that
};

// Checks all parts, starts those that belong to the run in the order of `after`, and runs the loop
// until every part serves and is safe to signal. `limit`: for a part without `start_within_s`.
// Fails as soon as a started one exits. The caller ends what was started.
[[nodiscard]] Status start_all(runtime::EventLoop& loop, const std::vector<Part*>& parts,
                               Duration limit, const std::function<bool()>& cancelled);

}  // namespace roulette::chaos::targets

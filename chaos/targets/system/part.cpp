// Parts of a system under test: see part.h.
#include "chaos/targets/system/part.h"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <future>
#include <utility>

#include "chaos/base/process/command_check.h"
#include "chaos/base/process/program_answer.h"
#include "chaos/targets/system/call_watch.h"

namespace roulette::chaos::targets {
namespace {

constexpr Duration kLook = milliseconds(5);  // for the death
constexpr Duration kLookForReady = milliseconds(20);
constexpr Duration kLookAtStart = milliseconds(100);
constexpr Duration kPauseLimit = seconds(30);     // a process in the middle of a disk write
constexpr Duration kStaysUp = milliseconds(500);  // a `command` that detaches has exited by then

// Under interception, `sudo` gains no privileges and io_uring does not exist.
bool restart_unobserved(Part& part) {
  CallWatch* watch = part.call_watch();
  return watch != nullptr && watch->give_up("it exited when it was started with interception") &&
         part.ensure_started();
}

}  // namespace

Part::Part(runtime::EventLoop& loop, experiment::PartPlan plan,
           std::unique_ptr<PartControl> control, const std::string& log)
    : loop_(loop),
      plan_(std::move(plan)),
      control_(std::move(control)),
      steps_(log),
      timer_(loop, [this] {
        const std::function<void()> look = look_;  // it may set another one
        look();
      }) {}

Status Part::named(const Status& status) const {
  return status ? status : status.error().with_context("part " + plan_.name);
}

CallWatch* Part::call_watch() const {
  auto* intercepted = control_->as<Interceptable>();
  return intercepted == nullptr ? nullptr : intercepted->call_watch();
}

std::vector<std::string> Part::warnings() const {
  auto* checks = control_->as<Checkable>();
  return checks == nullptr ? std::vector<std::string>{} : checks->warnings();
}

std::vector<Location> Part::locations() const {
  auto* located = control_->as<Located>();
  return located == nullptr ? std::vector<Location>{} : located->locations();
}

bool Part::is_steady() const {
  auto* reporter = control_->as<ReportsReadiness>();
  return reporter == nullptr || reporter->is_steady();
}

bool Part::has_exited() const {
  const auto* launcher = control_->as<Launchable>();
  return launcher != nullptr && launcher->has_exited();
}

bool Part::lacks_image(const std::string& image) const {
  const auto* replacer = control_->as<ReplacesImages>();
  return replacer != nullptr && replacer->lacks_image(image);
}

Status Part::launch() {
  auto* launcher = control_->as<Launchable>();
  return launcher == nullptr ? Status{} : launcher->launch();
}

Status Part::own_readiness(const Incarnation& now) const {
  auto* reporter = control_->as<ReportsReadiness>();
  return reporter == nullptr ? Status{} : reporter->ready(now);
}

Result<Incarnation> Part::find() const {
  Result<Incarnation> now = control_->find();
  if (!now) return named(now.error()).error();
  return now;
}

std::string Part::why_unknown() const {
  return control_->find() ? "" : control_->why_unknown();
}

std::string Part::log_end() const {
  auto* logged = control_->as<Logged>();
  return logged == nullptr ? "" : with_log_end(logged->log_end());
}

std::string Part::start_hint() const {
  const std::string command = restart_ == nullptr ? "" : restart_->start_by_hand();
  return "; start it by hand" + (command.empty() ? "" : ": " + command);
}

std::optional<ProcessFacts> Part::local_process() const {
  const Result<Incarnation> now = control_->find();
  return now ? now->process : std::nullopt;
}

Result<std::string> Part::description() const {
  const Result<Incarnation> now = find();
  if (!now) return now.error();
  const std::string terms = restart_ == nullptr ? "" : restart_->terms();
  return now->description + (terms.empty() ? "" : "; " + terms);
}

Status Part::check_start(bool may_execute) {
  if (const auto* checks = control_->as<Checkable>()) {
    if (const Status startable = checks->check_start(); !startable) return named(startable);
  }
  bool may_be_built = !plan_.start.after.empty();
  for (const auto* steps : {&plan_.start.before_start, &plan_.start.after_start}) {
    for (const experiment::StartStep& step : *steps) {
      may_be_built = may_be_built || (steps == &plan_.start.after_start && belongs_to_run());
      if (const Status found = check_command_line(step.command, may_be_built); !found)
        return named(found);
      if (const Status usable = check_creates(step); !usable) return named(usable);
      may_be_built = may_be_built || steps == &plan_.start.before_start;
    }
  }
  checked_ = plan_.target.runs_probes;
  if (checked_) return {};
  const std::vector<std::string>& probe = plan_.probe.command;
  for (const std::vector<std::string>& command : {probe, plan_.version.probe.command}) {
    if (command.empty()) continue;
    if (const auto found = find_program(command.front()); !found) return named(found.error());
  }
  checked_ = true;
  const bool has_probe = probe.empty() ? !plan_.ready.empty() : may_execute;
  return belongs_to_run() && has_probe ? named(check_place_is_free()) : Status{};
}

Status Part::check_place_is_free() {
  std::future<Status> probe = std::async(std::launch::async, probe_part, plan_);
  const auto done = [&] {
    return probe.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
  };
  while (!done()) static_cast<void>(loop_.run_until(done, kLook));  // it has a timeout
  const Status served = probe.get();
  if (!served && served.error().kind == ErrorKind::Preflight) return {};
  if (!served) return Error{ErrorKind::Preflight, served.error().message};
  if (plan_.proves_readiness())
    return Error{ErrorKind::Preflight,
                 "its readiness probe passes before its command was started: end the program that "
                 "answers it, or probe something that only this part serves"};
  return Error{ErrorKind::Preflight, "another program already listens at " + plan_.ready +
                                         ": stop it first, or name it by a pid_file"};
}

Status Part::ensure_started() {
  if (!belongs_to_run() || control_->find()) return {};
  if (Status startable = checked_ ? Status{} : check_start(true); !startable) return startable;
  return launch();
}

Status Part::advance_first_start() {
  if (!std::exchange(prepares_, true)) steps_.begin(plan_.start.before_start);
  if (!steps_.advance(loop_.now())) {
    if (steps_.failure().empty()) return {};
    return named(Error{ErrorKind::Preflight, steps_.failure()});
  }
  Status started = ensure_started();
  first_start_ = loop_.now();
  return started;
}

// An error: it will not, or not in time.
Result<bool> Part::has_started(Duration limit) {
  if (!first_start_) return false;
  if (has_served_ && !belongs_to_run()) return true;
  const Duration waited = loop_.now() - *first_start_;
  if (plan_.start.within_s > 0) limit = seconds(plan_.start.within_s);
  const Result<Incarnation> now = control_->find();
  if (!now && has_exited() && !restart_unobserved(*this)) return now.error();
  has_served_ = has_served_ || (now && is_ready(*now));
  if (now && has_served_) return !belongs_to_run() || waited >= kStaysUp;
  if (waited < limit) return false;
  return Error{ErrorKind::Preflight,
               why_not_serving(now) + " (waited " + std::to_string(limit.us / 1'000'000) +
                   " s; `start_within_s` sets that)" + (now ? "" : log_end())};
}

// A later fault may have removed what a step `creates`, and that must not be repaired.
bool Part::has_had_steps(const Incarnation& now) {
  if (plan_.start.after_start.empty()) return true;
  if (std::exchange(stepped_, now.id) != now.id) {
    std::vector<experiment::StartStep> steps = plan_.start.after_start;
    if (has_served_) std::erase_if(steps, [](const auto& step) { return !step.creates.empty(); });
    steps_.begin(steps);
  }
  return steps_.advance(loop_.now());
}

bool Part::is_ready(const Incarnation& now) {
  if (!has_had_steps(now)) return false;
  return own_readiness(now) && (plan_.target.runs_probes || readiness_.passes(now.id, loop_.now()));
}

bool Part::serves() {
  const Result<Incarnation> now = control_->find();
  return now && is_ready(*now);
}

std::string Part::why_not_serving(const Result<Incarnation>& now) const {
  const auto* launcher = control_->as<Launchable>();
  const std::string report = launcher == nullptr ? "" : launcher->launch_report();
  if (const std::string why = now ? steps_.why_not_done() : ""; !why.empty()) return why + report;
  if (const Status ready = now ? own_readiness(*now) : Status{}; !ready)
    return ready.error().message + report;
  return (now ? readiness_.failure() : now.error().message) + report;
}

Duration Part::probe_time() const {
  constexpr int kKindsOfProbe = 3;
  return milliseconds(plan_.probe.timeout_ms) * (plan_.proves_readiness() ? kKindsOfProbe : 1);
}

void Part::again(Duration after, std::function<void()> look) {
  look_ = std::move(look);
  timer_.arm(loop_.now() + after);
}

Status Part::kill(int signal, const Done& gone) {
  return follow_death(control_->signal(signal), gone);
}

Status Part::kill_and_keep_down(const Done& gone) {
  auto* control = control_->as<KeepsDown>();
  return control == nullptr ? kill(SIGKILL, gone)
                            : follow_death(control->kill_and_keep_down(), gone);
}

Status Part::remove(PodRemoval how, const Done& gone) {
  auto* removable = control_->as<Removable>();
  if (removable == nullptr) return named(Error{ErrorKind::Refused, "it has no pods"});
  return follow_death(removable->remove(how), gone);
}

Status Part::replace_image(const std::string& image, const Done& gone) {
  if (!lacks_image(image)) return named(Error{ErrorKind::Preflight, "it has no image to replace"});
  Status sent = follow_death(control_->as<ReplacesImages>()->replace_image(image), gone);
  if (sent) next_image_ = image;
  return sent;
}

void Part::roll_to(const std::string& image, Duration limit, const Back& back) {
  const auto gone = [this, limit, back](const Status& ended) {
    const Status waits = ended ? bring_back(limit, back) : ended;
    if (!waits) back(waits.error());
  };
  if (const Status sent = replace_image(image, gone); !sent) back(sent.error());
}

Status Part::follow_death(const Result<Incarnation>& signalled, const Done& gone) {
  if (!signalled) return named(signalled.error());
  signalled_ = *signalled;
  steps_.begin({});
  stepped_.clear();
  returning_ = false;
  const Instant limit = loop_.now() + control_->death_limit();
  again({}, [this, limit, gone] { await_death(limit, gone); });
  return {};
}

void Part::await_death(Instant limit, const Done& gone) {
  const std::string survivors = control_->survivors();
  if (survivors.empty()) return gone({});
  if (loop_.now() >= limit)
    return gone(
        Error{ErrorKind::Internal, plan_.name + " was killed and has not ended within " +
                                       std::to_string(control_->death_limit().us / 1'000'000) +
                                       " s: " + survivors});
  again(kLook, [this, limit, gone] { await_death(limit, gone); });
}

Status Part::pause(const Done& paused) {
  auto* pausable = control_->as<Pausable>();
  if (pausable == nullptr) return named(Error{ErrorKind::Refused, "it cannot be paused"});
  if (const Status sent = pausable->pause(); !sent) return named(sent);
  again({}, [this, pausable, limit = loop_.now() + kPauseLimit, paused] {
    await_pause(*pausable, limit, paused);
  });
  return {};
}

void Part::await_pause(const Pausable& pausable, Instant limit, const Done& paused) {
  if (pausable.is_paused()) return paused({});
  if (loop_.now() >= limit)
    return paused(Error{ErrorKind::Internal, plan_.name + " was sent SIGSTOP and has not stopped"});
  again(kLook, [this, &pausable, limit, paused] { await_pause(pausable, limit, paused); });
}

Status Part::go_on() {
  auto* pausable = control_->as<Pausable>();
  return pausable == nullptr ? Status{} : pausable->resume();
}

Status Part::bring_back(Duration limit, const Back& back, bool force) {
  // A part that is waited for already is not started a second time.
  if (Status started = returning_ ? Status{} : launch(); !started) return started;
  returning_ = true;
  return_limit_ = limit;
  if (restart_ != nullptr) restart_->expect_return(force);
  again({}, [this, until = loop_.now() + limit, back] { await_return(until, back); });
  return {};
}

// Only a part that is seen to be down has to be started.
Error Part::not_back(const Result<Incarnation>& now, bool restarted) const {
  if (const std::string why = now ? "" : control_->why_unknown(); !why.empty())
    return {ErrorKind::Preflight, "it is unknown whether " + plan_.name + " has come back: " + why};
  const std::string head = plan_.name + " has not come back: ";
  if (now && !restarted) return {ErrorKind::Preflight, head + "it runs, but was not started again"};
  const std::string why = why_not_serving(now);
  if (now) return {ErrorKind::Preflight, head + "it runs, but is not ready: " + why};
  const auto* launcher = control_->as<Launchable>();
  const bool quotes_log = launcher != nullptr && !launcher->launch_report().empty();
  return {ErrorKind::Preflight, head + why + (quotes_log ? "" : log_end()) + start_hint()};
}

void Part::await_return(Instant limit, const Back& back) {
  const auto report = [&](Result<Incarnation> outcome) {
    returning_ = false;
    back(std::move(outcome));
  };
  const Result<Incarnation> now = control_->find();
  const bool restarted =
      now && now->id != signalled_.id && (!now->start || now->start != signalled_.start);
  if (restarted && is_ready(*now)) {
    if (restart_ != nullptr) restart_->returned();
    const std::optional<std::string> image = std::exchange(next_image_, std::nullopt);
    if (image && lacks_image(*image)) return roll_to(*image, return_limit_, back);
    return report(now);
  }
  if (restart_ != nullptr) {
    if (const Status coming = restart_->follow_return(now.ok(), loop_.now()); !coming)
      return report(coming.error());
  }
  if (loop_.now() >= limit || (!now && has_exited())) return report(not_back(now, restarted));
  const Duration interval = restart_ == nullptr ? kUsualFindInterval : restart_->find_interval();
  again(now ? kLookForReady : interval, [this, limit, back] { await_return(limit, back); });
}

Status Part::end(Duration limit) {
  timer_.cancel();
  steps_.begin({});
  auto* stoppable = control_->as<Stoppable>();
  return stoppable == nullptr ? Status{} : stoppable->end(loop_, limit);
}

Status start_all(runtime::EventLoop& loop, const std::vector<Part*>& parts, Duration limit,
                 const std::function<bool()>& cancelled) {
  for (Part* part : parts) {
    if (Status startable = part->checked_ ? Status{} : part->check_start(true); !startable)
      return startable;
  }
  const auto may_start = [&parts](const Part& part) {
    return std::ranges::all_of(parts, [&part](const Part* other) {
      return other->has_served_ ||
             std::ranges::count(part.plan_.start.after, other->plan_.name) == 0;
    });
  };
  for (bool settled = false; !settled;) {
    if (cancelled()) return Error{ErrorKind::Preflight, "interrupted"};
    for (Part* part : parts) {
      if (part->first_start_ || !may_start(*part)) continue;
      if (Status advanced = part->advance_first_start(); !advanced) return advanced;
    }
    settled = true;
    for (Part* part : parts) {
      const Result<bool> started = part->has_started(limit);
      if (!started) return part->named(started.error());
      settled = settled && *started;
    }
    if (!settled) static_cast<void>(loop.run_until(cancelled, kLookAtStart));
  }
  for (const Part* part : parts) {
    if (Status safe = part->check_signals(); !safe) return safe;
  }
  return {};
}

}  // namespace roulette::chaos::targets

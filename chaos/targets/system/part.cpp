// Parts of a system under test: see part.h.
#include "chaos/targets/system/part.h"

#include <chrono>
#include <future>
#include <set>
#include <utility>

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

Part::Part(runtime::EventLoop& loop, experiment::PartPlan plan, std::unique_ptr<Keeper> keeper)
    : loop_(loop), plan_(std::move(plan)), keeper_(std::move(keeper)), timer_(loop, [this] {
        const std::function<void()> look = look_;  // it may set another one
        look();
      }) {}

Status Part::named(const Status& status) const {
  return status ? status : status.error().with_context("part " + plan_.name);
}

Result<Incarnation> Part::find() const {
  Result<Incarnation> now = keeper_->find();
  if (!now) return named(now.error()).error();
  return now;
}

std::optional<ProcessFacts> Part::local_process() const {
  const Result<Incarnation> now = keeper_->find();
  return now ? now->process : std::nullopt;
}

Result<std::string> Part::description() const {
  const Result<Incarnation> now = find();
  if (!now) return now.error();
  const std::string terms = keeper_->terms();
  return now->description + (terms.empty() ? "" : "; " + terms);
}

Status Part::check_start(bool may_execute) {
  if (const Status startable = keeper_->check_start(); !startable) return named(startable);
  checked_ = keeper_->runs_probes();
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
  if (!belongs_to_run() || keeper_->find()) return {};
  if (Status startable = checked_ ? Status{} : check_start(true); !startable) return startable;
  return keeper_->launch();
}

bool Part::is_ready(const Incarnation& now) {
  return keeper_->ready(now) && (keeper_->runs_probes() || readiness_.passes(now.id, loop_.now()));
}

bool Part::serves() {
  const Result<Incarnation> now = keeper_->find();
  return now && is_ready(*now);
}

std::string Part::why_not_serving(const Result<Incarnation>& now) const {
  if (const Status ready = now ? keeper_->ready(*now) : Status{}; !ready)
    return ready.error().message + keeper_->launch_report();
  return (now ? readiness_.failure() : now.error().message) + keeper_->launch_report();
}

Duration Part::probe_time() const {
  constexpr int kKindsOfProbe = 3;
  return milliseconds(plan_.probe.timeout_ms) * (plan_.proves_readiness() ? kKindsOfProbe : 1);
}

void Part::again(Duration after, std::function<void()> look) {
  look_ = std::move(look);
  timer_.arm(loop_.now() + after);
}

Status Part::strike(int signal, const Done& gone) {
  return follow_death(keeper_->signal(signal), gone);
}

Status Part::remove(PodRemoval how, const Done& gone) {
  return follow_death(keeper_->remove(how), gone);
}

Status Part::follow_death(const Result<Incarnation>& signalled, const Done& gone) {
  if (!signalled) return named(signalled.error());
  signalled_ = *signalled;
  returning_ = false;
  const Instant limit = loop_.now() + keeper_->death_limit();
  again({}, [this, limit, gone] { await_death(limit, gone); });
  return {};
}

void Part::await_death(Instant limit, const Done& gone) {
  const std::string survivors = keeper_->survivors();
  if (survivors.empty()) return gone({});
  if (loop_.now() >= limit)
    return gone(
        Error{ErrorKind::Internal, plan_.name + " was killed and has not ended within " +
                                       std::to_string(keeper_->death_limit().us / 1'000'000) +
                                       " s: " + survivors});
  again(kLook, [this, limit, gone] { await_death(limit, gone); });
}

Status Part::pause(const Done& paused) {
  if (const Status sent = keeper_->pause(); !sent) return named(sent);
  again({}, [this, limit = loop_.now() + kPauseLimit, paused] { await_pause(limit, paused); });
  return {};
}

void Part::await_pause(Instant limit, const Done& paused) {
  if (keeper_->is_paused()) return paused({});
  if (loop_.now() >= limit)
    return paused(Error{ErrorKind::Internal, plan_.name + " was sent SIGSTOP and has not stopped"});
  again(kLook, [this, limit, paused] { await_pause(limit, paused); });
}

Status Part::bring_back(Duration limit, const Back& back, bool force) {
  // A part that is waited for already is not started a second time.
  if (Status started = returning_ ? Status{} : keeper_->launch(); !started) return started;
  returning_ = true;
  keeper_->expect_return(force);
  again({}, [this, until = loop_.now() + limit, back] { await_return(until, back); });
  return {};
}

void Part::await_return(Instant limit, const Back& back) {
  const auto report = [&](Result<Incarnation> outcome) {
    returning_ = false;
    back(std::move(outcome));
  };
  const Result<Incarnation> now = keeper_->find();
  const bool restarted =
      now && now->id != signalled_.id && (!now->start || now->start != signalled_.start);
  if (restarted && is_ready(*now)) {
    keeper_->returned();
    return report(now);
  }
  if (const Status coming = keeper_->follow_return(now.ok(), loop_.now()); !coming)
    return report(coming.error());
  if (loop_.now() >= limit || (!now && keeper_->has_exited())) {
    const std::string why = now && !restarted ? "it was not started again" : why_not_serving(now);
    const std::string command = keeper_->start_by_hand();
    return report(Error{ErrorKind::Preflight, plan_.name + " has not come back: " + why +
                                                  "; start it by hand" +
                                                  (command.empty() ? "" : ": " + command)});
  }
  again(now ? kLookForReady : keeper_->find_interval(),
        [this, limit, back] { await_return(limit, back); });
}

Status Part::end(Duration limit) {
  timer_.cancel();
  return keeper_->end(loop_, limit);
}

Status start_all(runtime::EventLoop& loop, const std::vector<Part*>& parts, Duration limit,
                 const std::function<bool()>& cancelled) {
  for (Part* part : parts) {
    if (Status startable = part->check_start(true); !startable) return startable;
  }
  for (Part* part : parts) {
    if (Status started = part->ensure_started(); !started) return started;
  }
  const Instant began = loop.now();
  std::set<const Part*> serving;
  for (bool settled = false; !settled;) {
    if (cancelled()) return Error{ErrorKind::Preflight, "interrupted"};
    settled = true;
    for (Part* part : parts) {
      const bool started = part->belongs_to_run();
      if (!started && serving.contains(part)) continue;
      const Result<Incarnation> now = part->keeper_->find();
      if (!now && part->keeper_->has_exited() && !restart_unobserved(*part))
        return part->named(now.error());
      if (now && !serving.contains(part) && part->is_ready(*now)) serving.insert(part);
      const bool serves = now && serving.contains(part);
      if (!serves && loop.now() - began >= limit)
        return part->named(Error{ErrorKind::Preflight, part->why_not_serving(now) + " (waited " +
                                                           std::to_string(limit.us / 1'000'000) +
                                                           " s)"});
      settled = settled && serves && (!started || loop.now() - began >= kStaysUp);
    }
    if (!settled) static_cast<void>(loop.run_until(cancelled, kLookAtStart));
  }
  for (const Part* part : parts) {
    if (Status safe = part->check_signals(); !safe) return safe;
  }
  return {};
}

}  // namespace roulette::chaos::targets

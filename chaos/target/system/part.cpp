// Parts of a system under test: see part.h.
#include "chaos/target/system/part.h"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <future>
#include <iterator>
#include <set>
#include <utility>

#include <sys/wait.h>
#include <unistd.h>

#include "chaos/process/program_answer.h"
#include "chaos/process/start_apart.h"
#include "chaos/target/system/keeper.h"
#include "chaos/target/system/kill_hazard.h"
#include "chaos/target/system/left_parts.h"
#include "chaos/target/system/readiness.h"
#include "chaos/text/quoted_output.h"

namespace roulette::system {
namespace {

constexpr Duration kLook = milliseconds(5);  // for the death
constexpr Duration kLookForReturn = milliseconds(20);
constexpr Duration kAskForReturn = milliseconds(100);  // its keeper, who is another program
constexpr Duration kLeftDown = seconds(2);        // keepers start again at once, or wait and say so
constexpr Duration kDeathLimit = seconds(30);     // a process in the middle of a disk write
constexpr Duration kStaysUp = milliseconds(500);  // a `command` that detaches has exited by then

// "4711, 4712" of those that still run.
std::string pids_of(const std::vector<HeldProcess>& processes) {
  std::string out;
  for (const HeldProcess& one : processes) {
    if (!one.gone()) out += (out.empty() ? "" : ", ") + std::to_string(one.facts().pid);
  }
  return out;
}

// `signal_tree` of each root that still runs, into `all`; the first error.
template <class SignalTree>
Status signal_trees(std::vector<HeldProcess> roots, std::vector<HeldProcess>& all,
                    const SignalTree& signal_tree) {
  Status first;
  for (HeldProcess& root : roots) {
    Result<std::vector<HeldProcess>> tree = signal_tree(std::move(root));
    if (tree)
      std::move(tree->begin(), tree->end(), std::back_inserter(all));
    else if (first && tree.error().kind == ErrorKind::Refused)  // else it has ended
      first = tree.error();
  }
  return first;
}

}  // namespace

struct Part::State {
  runtime::EventLoop& loop;
  chaos::PartPlan plan;
  std::string log;
  runtime::Timer timer;
  std::function<void()> look;
  std::vector<pid_t> children;  // that this process has to bury
  pid_t own = -1;               // of `command`
  pid_t latest = -1;            // of `command` or `start`
  std::optional<int> exited;    // its wait status
  std::uintmax_t log_from = 0;  // where its output begins
  const Lineage lineage;        // of `command`
  Readiness readiness;
  bool checked = false;                      // by check_start()
  std::vector<HeldProcess> dying, standing;  // after a kill, in a pause
  ProcessFacts last;                         // who was struck
  bool returning = false;  // it is waited for, and was started where that is ours to do
  const std::unique_ptr<Keeper> keeper;
  Kept kept;  // as it was last seen
  std::string last_start;
  bool ours = false;                 // to start, in place of its keeper
  std::optional<Instant> left_down;  // since when, or when it was asked for a start

  State(runtime::EventLoop& l, chaos::PartPlan p, std::string where)
      : loop(l),
        plan(std::move(p)),
        log(std::move(where)),
        timer(l,
              [this] {
                const std::function<void()> now = look;  // it may set another one
                now();
              }),
        lineage(plan.command.empty() ? Lineage::None : new_lineage()),
        readiness(plan),
        keeper(keeper_of(plan)) {}

  void bury() {
    // A number that is buried can be somebody else's at once.
    std::erase_if(children, [this](pid_t pid) {
      int status = 0;
      const bool buried = ::waitpid(pid, &status, WNOHANG) == pid;
      if (buried && pid == latest) exited = status;
      if (buried && pid == own) own = -1;
      return buried;
    });
  }

  Result<HeldProcess> kept_process() {
    if (!kept.process || kept.process->gone()) {
      Result<Kept> now = keeper->look();
      if (!now) return now.error();
      kept = std::move(now).value();
    }
    // While the first hold lives, nobody else can have its number.
    if (kept.process) return HeldProcess::hold(kept.process->facts().pid);
    return Error{ErrorKind::Preflight,
                 kept.coming ? kept.terms + ": it has no process now" : kept.why_down};
  }

  Result<HeldProcess> held() {
    if (keeper) return kept_process();
    if (plan.command.empty()) {
      const bool on_path = plan.executable.find('/') == std::string::npos &&
                           ::access(plan.executable.c_str(), F_OK) != 0;
      const Result<std::string> executable =
          on_path ? find_program(plan.executable) : plan.executable;
      if (!executable) return executable.error();
      return find_by_pid_file(plan.pid_file, *executable);
    }
    bury();
    if (own >= 0) return HeldProcess::hold(own);
    return Error{ErrorKind::Preflight, exited ? "its command " + exit_report() : "it does not run"};
  }

  const std::vector<std::string>& start_words() const {
    return plan.command.empty() ? plan.start : plan.command;
  }

  std::string log_report() const {
    const std::string said = quoted_log(log, log_from, start_words());
    return said.empty() ? "it wrote nothing" : "its log ends: " + said;
  }

  std::string exit_report() const {
    const std::string left = pids_of(roots_of(lineage));
    return exit_in_words(exited.value_or(0)) +
           (left.empty() ? ""
                         : " and left process " + left +
                               " in the background: a `command` must stay in the foreground (no "
                               "-daemon, no &), or use `pid_file` with `start`") +
           "; " + log_report();
  }

  // What the `command` started and is no longer its descendant. Containers are their engine's.
  std::vector<HeldProcess> detached() const {
    std::vector<HeldProcess> out = roots_of(lineage);
    std::erase_if(out, [this](const HeldProcess& root) {
      return root.facts().pid == own || is_engine_helper(root.facts().pid);
    });
    return out;
  }

  Status note(const ProcessFacts& process) const {
    return note_part(plan, process, keeper ? keeper->start_by_hand() : "", lineage);
  }

  Status check_signals(const HeldProcess& root, const chaos::PartSignals& signals) const {
    if (!signals.kill && !signals.term && !signals.pause) return {};
    const pid_t pid = root.facts().pid;
    Hazards all = keeper ? kept.hazards : start_hazards();
    const auto add = [&all](const Hazards& more) {
      all.insert(all.end(), more.begin(), more.end());
    };
    if (plan.container.empty()) add(hazards_of_tree(pid));
    if (!plan.pid_file.empty()) add(hazards_around(pid, plan.engine));
    for (const HeldProcess& other : detached()) add(hazards_of_tree(other.facts().pid));
    return refuse_hazards(all, signals, plan.disposable);
  }

  Hazards start_hazards() const {
    const bool is_the_part = !plan.command.empty();
    return hazards_of_command(start_words(), is_the_part ? "its command" : "its `start`",
                              is_the_part);
  }

  // The process to signal now. Its keeper is asked again, since a unit can be edited while it runs;
  // if the keeper is too slow, its last answer about this same process counts.
  Result<HeldProcess> held_for(int signal) {
    if (keeper && kept.process && !kept.process->gone()) {
      if (Result<Kept> now = keeper->look()) kept = std::move(now).value();
    }
    Result<HeldProcess> root = held();
    if (!root) return root;
    const Status safe =
        check_signals(*root, {signal == SIGKILL, signal == SIGTERM, signal == SIGSTOP});
    if (!safe) return safe.error();
    return root;
  }

  Status run(const std::vector<std::string>& words) {
    std::error_code no_log_yet;
    log_from = std::filesystem::file_size(log, no_log_yet);
    if (no_log_yet) log_from = 0;
    const Result<pid_t> pid = start_apart(words, log, lineage);
    if (!pid) return pid.error().with_context(plan.name);
    children.push_back(*pid);
    latest = *pid;
    exited.reset();
    if (plan.command.empty()) return {};
    own = *pid;
    const Result<HeldProcess> now = HeldProcess::hold(own);
    return note(now ? now->facts() : ProcessFacts{own, 0, 0, 0, {}, {}});
  }

  bool ready(const HeldProcess& process) { return readiness.passes(process.facts(), loop.now()); }

  bool command_exited() const { return !plan.command.empty() && exited.has_value(); }

  std::string why_not_serving(const Result<HeldProcess>& now) const {
    std::string why = now ? readiness.failure() : now.error().message;
    if (latest < 0 || command_exited()) return why;
    if (exited && *exited != 0) why += "; its `start` " + exit_in_words(*exited);
    return why + "; " + log_report();
  }

  void again(Duration after, std::function<void()> what) {
    look = std::move(what);
    timer.arm(loop.now() + after);
  }

  void await_death(Instant limit, const std::function<void(Status)>& gone) {
    bury();
    if (std::all_of(dying.begin(), dying.end(), [](const HeldProcess& p) { return p.gone(); })) {
      dying.clear();
      return gone({});
    }
    if (loop.now() >= limit)
      return gone(Error{ErrorKind::Internal, plan.name + " was killed and has not ended within " +
                                                 std::to_string(kDeathLimit.us / 1'000'000) +
                                                 " s: process " + pids_of(dying)});
    again(kLook, [this, limit, gone] { await_death(limit, gone); });
  }

  // A unit's main process can change without a start.
  bool is_another(const HeldProcess& now) const {
    return !now.facts().same_as(last) && (!keeper || kept.start != last_start);
  }

  // Its keeper knows of its end, and is not about to start it.
  bool is_down(const Result<HeldProcess>& now) const {
    return keeper && !now && !kept.process && !kept.why_down.empty();
  }

  // For so long that nobody will. Where that is ours to do it is done now: a keeper that has not
  // seen the end yet would take the start for done.
  Status bear_down(const Result<HeldProcess>& now) {
    if (!is_down(now)) {
      if (!ours) left_down.reset();
      return {};
    }
    const bool long_ago = left_down && loop.now() - *left_down >= kLeftDown;
    if (!ours && long_ago) return Error{ErrorKind::Refused, kept.why_down};
    if (left_down && !long_ago) return {};
    left_down = loop.now();
    return ours ? keeper->start() : Status{};
  }

  std::string by_hand() const {
    const std::string command = keeper ? keeper->start_by_hand() : quoted_command(start_words());
    return command.empty() ? "start it by hand" : "start it by hand: " + command;
  }

  void await_return(Instant limit, const Back& back) {
    bury();
    const Result<HeldProcess> now = held();
    if (now && is_another(*now) && ready(*now)) {
      returning = false;
      if (plan.command.empty()) forget_part(plan);
      return back(now->facts());
    }
    if (const Status borne = bear_down(now); !borne) {
      returning = false;
      return back(borne.error());
    }
    if (loop.now() >= limit || (!now && command_exited())) {
      returning = false;
      const std::string why =
          now && !is_another(*now) ? "it was not started again" : why_not_serving(now);
      return back(
          Error{ErrorKind::Preflight, plan.name + " has not come back: " + why + "; " + by_hand()});
    }
    again(keeper && !now ? kAskForReturn : kLookForReturn,
          [this, limit, back] { await_return(limit, back); });
  }

  // Who is waited for already is not started a second time.
  Status come(bool in_place_of_keeper, Duration limit, const Back& back) {
    const bool runs_already = !plan.command.empty() && held().ok();  // but was not ready in time
    if (!returning && !runs_already && !keeper && !start_words().empty()) {
      if (const Status started = run(start_words()); !started) return started;
    }
    returning = true;
    ours = in_place_of_keeper;
    left_down.reset();
    const Instant until = loop.now() + limit;
    again({}, [this, until, back] { await_return(until, back); });
    return {};
  }

  void await_stop(Instant limit, const std::function<void(Status)>& paused) {
    if (stands_still(standing)) return paused({});
    if (loop.now() >= limit)
      return paused(Error{ErrorKind::Internal, plan.name + " was told to stop and has not"});
    again(kLook, [this, limit, paused] { await_stop(limit, paused); });
  }

  Status pause(const std::function<void(Status)>& paused) {
    Result<HeldProcess> root = held_for(SIGSTOP);
    if (!root) return root.error();
    if (const Status noted = note(root->facts()); !noted) return noted;
    Result<std::vector<HeldProcess>> tree = stop_tree(std::move(root).value());
    if (!tree) return tree.error();
    standing = std::move(tree).value();
    if (const Status stopped = signal_trees(detached(), standing, stop_tree); !stopped) {
      static_cast<void>(go_on());
      return stopped;
    }
    const Instant limit = loop.now() + kDeathLimit;
    again({}, [this, limit, paused] { await_stop(limit, paused); });
    return {};
  }

  Status go_on() {
    if (standing.empty()) return {};
    // Each by itself: whose root is gone would not be found through it.
    const std::vector<HeldProcess> all = std::exchange(standing, {});
    const bool gone = all.front().gone();
    for (const HeldProcess& one : all) static_cast<void>(one.signal(SIGCONT));
    if (plan.command.empty()) forget_part(plan);
    if (!gone) return {};
    return Error{ErrorKind::Refused, plan.name + " ended while it was paused"};
  }

  // Of the first blow; what ended by it needs no other one.
  Status strike_left(int signal) {
    std::vector<HeldProcess> left;
    for (const HeldProcess& one : dying) {
      Result<HeldProcess> root = HeldProcess::hold_unread(one.facts().pid);
      if (one.gone()) continue;  // so that the number may be another one's
      if (!root) return root.error();
      Result<std::vector<HeldProcess>> tree = strike_tree(std::move(root).value(), signal);
      if (!tree && one.gone()) continue;
      if (!tree) return tree.error();
      std::move(tree->begin(), tree->end(), std::back_inserter(left));
    }
    dying = std::move(left);
    return {};
  }

  // Somebody's own start script, `go run` and the like stand between us and who does the work, so
  // of what is started here SIGTERM is for all, as systemd has it. Others know whom they wait for.
  Status strike_first(HeldProcess root, int signal) {
    last = root.facts();
    last_start = kept.start;
    if (const Status noted = note(last); !noted) return noted;
    if (signal == SIGKILL || !plan.command.empty()) {
      std::vector<HeldProcess> others = detached();
      Result<std::vector<HeldProcess>> struck = strike_tree(std::move(root), signal);
      if (!struck) return struck.error();
      dying = std::move(struck).value();
      return signal_trees(std::move(others), dying, [signal](HeldProcess one) {
        return strike_tree(std::move(one), signal);
      });
    }
    if (const Status sent = root.signal(signal); !sent) return sent;
    dying.push_back(std::move(root));
    return {};
  }

  Status strike(int signal, const std::function<void(Status)>& gone) {
    if (dying.empty()) {
      Result<HeldProcess> root = held_for(signal);
      if (!root) return root.error();
      if (const Status struck = strike_first(std::move(root).value(), signal); !struck)
        return struck;
    } else if (const Status struck = strike_left(signal); !struck) {
      return struck;
    }
    returning = false;
    const Instant limit = loop.now() + kDeathLimit;
    again({}, [this, limit, gone] { await_death(limit, gone); });
    return {};
  }
};

Part::Part(runtime::EventLoop& loop, chaos::PartPlan plan, std::string log)
    : state_(std::make_unique<State>(loop, std::move(plan), std::move(log))) {}
Part::~Part() {
  state_->timer.cancel();
}

const chaos::PartPlan& Part::plan() const {
  return state_->plan;
}

Result<ProcessFacts> Part::find() const {
  const Result<HeldProcess> held = state_->held();
  if (!held) return held.error().with_context("part " + state_->plan.name);
  return held->facts();
}

const std::string& Part::terms() const {
  return state_->kept.terms;
}

Result<std::string> Part::description() const {
  const Result<ProcessFacts> found = find();
  if (!found) return found.error();
  return "process " + std::to_string(found->pid) + " of user " + std::to_string(found->uid) + ", " +
         found->executable + (terms().empty() ? "" : "; " + terms());
}

Status Part::check_start(bool may_execute) const {
  const chaos::PartPlan& plan = state_->plan;
  const std::string name = "part " + plan.name;
  const Status safe = refuse_hazards(state_->start_hazards(), plan.signals, plan.disposable);
  if (!safe) return safe.error().with_context(name);
  for (const auto* words : {&plan.command, &plan.start, &plan.probe.command}) {
    if (words->empty()) continue;
    if (const auto found = find_program(words->front()); !found)
      return found.error().with_context(name);
  }
  state_->checked = true;
  const bool has_probe = plan.probe.command.empty() ? !plan.ready.empty() : may_execute;
  if (plan.command.empty() || !has_probe) return {};
  std::future<Status> probe = std::async(std::launch::async, probe_part, plan);
  const auto done = [&] {
    return probe.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
  };
  while (!done()) static_cast<void>(state_->loop.run_until(done, kLook));  // it has a timeout
  const Status served = probe.get();
  if (!served && served.error().kind == ErrorKind::Preflight) return {};
  if (!served) return Error{ErrorKind::Preflight, name + ": " + served.error().message};
  if (plan.proves_readiness())
    return Error{ErrorKind::Preflight,
                 name +
                     ": its readiness probe passes before its command was started: end the "
                     "program that answers it, or probe something that only this part serves"};
  return Error{ErrorKind::Preflight, name + ": somebody serves at " + plan.ready +
                                         " already: end that first, or name it by a pid_file"};
}

Status Part::check_signals() const {
  const Result<HeldProcess> root = state_->held();
  const Status safe = root ? state_->check_signals(*root, state_->plan.signals) : root.error();
  return safe ? safe : safe.error().with_context("part " + state_->plan.name);
}

Status Part::ensure_started() {
  if (state_->plan.command.empty() || state_->held().ok()) return {};
  if (const Status startable = state_->checked ? Status{} : check_start(true); !startable)
    return startable;
  return state_->run(state_->plan.command);
}

bool Part::serves() const {
  const Result<HeldProcess> now = state_->held();
  return now && state_->ready(*now);
}

Duration Part::probe_time() const {
  constexpr int kKindsOfProbe = 3;
  const bool proves = state_->plan.proves_readiness();
  return milliseconds(state_->plan.probe.timeout_ms) * (proves ? kKindsOfProbe : 1);
}

Status Part::strike(int signal, const std::function<void(Status)>& gone) {
  const Status struck = state_->strike(signal, gone);
  return struck ? struck : struck.error().with_context("part " + state_->plan.name);
}

Status Part::pause(const std::function<void(Status)>& paused) {
  const Status told = state_->pause(paused);
  return told ? told : told.error().with_context("part " + state_->plan.name);
}
Status Part::go_on() {
  return state_->go_on();
}

Status Part::bring_back(Duration limit, const Back& back) {
  return state_->come(state_->kept.ours_to_start, limit, back);
}
Status Part::start_again(Duration limit, const Back& back) {
  return state_->come(true, limit, back);
}

Status Part::end(Duration limit) {
  State& state = *state_;
  state.timer.cancel();
  if (state.plan.command.empty()) return {};
  state.bury();
  std::vector<HeldProcess> roots = state.detached(), all;
  if (state.own >= 0) {
    Result<HeldProcess> root = HeldProcess::hold_unread(state.own);
    if (root) roots.push_back(std::move(root).value());
  }
  const Status told = signal_trees(std::move(roots), all, [](HeldProcess root) {
    return strike_tree(std::move(root), SIGTERM);
  });
  const auto over = [&] {
    state.bury();
    return pids_of(all).empty();
  };
  for (const Instant until = state.loop.now() + limit; !over() && state.loop.now() < until;)
    static_cast<void>(state.loop.run_until(over, kLookForReturn));
  if (!told) return told.error().with_context("part " + state.plan.name + " still runs");
  if (const std::string left = pids_of(all); !left.empty())
    return Error{ErrorKind::Preflight, state.plan.name + " was told to end and has not: process " +
                                           left + " is left to you"};
  forget_part(state.plan);
  return {};
}

Status start_all(runtime::EventLoop& loop, const std::vector<Part*>& parts, Duration limit,
                 const std::function<bool()>& cancelled) {
  for (const Part* part : parts) {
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
    for (const Part* part : parts) {
      Part::State& state = *part->state_;
      const bool is_command = !state.plan.command.empty();
      if (!is_command && serving.contains(part)) continue;
      const Result<HeldProcess> now = state.held();
      const std::string name = "part " + state.plan.name;
      if (!now && state.command_exited()) return now.error().with_context(name);
      if (now && !serving.contains(part) && state.ready(*now)) serving.insert(part);
      const bool serves = now && serving.contains(part);
      if (!serves && loop.now() - began >= limit)
        return Error{ErrorKind::Preflight, name + ": " + state.why_not_serving(now) + " (waited " +
                                               std::to_string(limit.us / 1'000'000) + " s)"};
      settled = settled && serves && (!is_command || loop.now() - began >= kStaysUp);
    }
    if (!settled) static_cast<void>(loop.run_until(cancelled, kAskForReturn));
  }
  for (const Part* part : parts) {
    if (Status safe = part->check_signals(); !safe) return safe;
  }
  return {};
}

}  // namespace roulette::system

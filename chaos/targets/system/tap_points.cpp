// See tap_points.h.
#include "chaos/targets/system/tap_points.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <thread>
#include <utility>

#include <netinet/tcp.h>

#include "chaos/base/process/proc_files.h"
#include "chaos/base/text/words.h"
#include "chaos/record/undelivered_request.h"
#include "chaos/tap/message_names.h"
#include "chaos/tap/running_taps.h"
#include "chaos/tap/tap_address.h"
#include "chaos/targets/system/beside/tap_group.h"
#include "chaos/targets/system/network/part_sockets.h"
#include "chaos/targets/system/system_check.h"
#include "common/base/assert.h"
#include "common/base/strings.h"
#include "common/runtime/ports.h"

namespace roulette::chaos::targets {
namespace {

bool is_being_killed(const PartVictims::Member& member) {
  return member.transition == PartVictims::Transition::Dying && member.paused == 0;
}

bool has_point_name(const record::TapMessage& message, const std::string& written) {
  return tap::any_name_matches(written, split_at(message.method, ','));
}

std::optional<record::TapError> error_for(const Arm& point, const record::TapMessage& message) {
  for (const record::TapError error : point.errors) {
    if (record::lists_error(message.errors, error)) return error;
  }
  return std::nullopt;
}

// Read twice, because the kernel may skip a socket in its table while others come and go.
bool reaches_server(const tap::TapRoute& route) {
  const auto is_open = [&](const TcpSocket& one) {
    return one.state == TCP_ESTABLISHED && one.local.text() == route.tap_out &&
           one.remote.text() == route.server;
  };
  return std::ranges::any_of(tcp_sockets("/proc"), is_open) ||
         std::ranges::any_of(tcp_sockets("/proc"), is_open);
}

// A trace remembers what it has read, so the same questions cost the loop nothing afterwards.
void ask_in_advance(SenderTrace& trace, const std::string& victim) {
  const std::string receiver = trace.relative_to(victim).receiver;
  if (!receiver.empty()) static_cast<void>(trace.relative_to(receiver));
}

// One read of /proc can block for seconds on a busy machine, so a thread renews the leases while
// `work` runs. It gives up after a while, so that a run that hangs holds no traffic.
void with_leases(const std::map<std::string, std::unique_ptr<tap::TapHolder>>& taps,
                 const std::function<void()>& work) {
  constexpr std::chrono::milliseconds kRenewal(400);
  constexpr int kMostRenewals = 25;
  std::jthread renewer;  // joined after `working` is gone
  std::promise<void> working;
  renewer = std::jthread([&taps, kRenewal, over = working.get_future()] {
    for (int i = 0; i < kMostRenewals && over.wait_for(kRenewal) != std::future_status::ready;
         ++i) {
      for (const auto& [name, tap] : taps) tap->renew_from_thread();
    }
  });
  work();
}

}  // namespace

tap::TapHolder::Hooks TapPoints::hooks() {
  const auto trouble = [this](const std::string& what) { system_.trouble(what); };
  return {
      [this](const record::TapMessage& message) {
        count_pass(message);
        system_.sessions.note_message(message);
        system_.observer->delivered(message);
        system_.observer->record(message);
      },
      [this](std::int64_t number, const record::TapMessage& message) { on_hit(number, message); },
      [this](std::int64_t number, const record::TapMessage& message) {
        taken_.erase(number);
        if (message.never_arrived()) system_.observer->record(message);
        system_.observer->recovered();
        End end{Instant{message.at_us}, {}, {}, {}};
        if (!message.error.empty()) end.proof[kSeenError] = message.error;
        system_.ends->ended(victim_named(message.tap), end);
      },
      [this](const std::string& why) { system_.lose(why); },
      [this](pid_t pid) { parts_.on_guarded(pid); },
      trouble};
}

Status TapPoints::start(const std::string& program, const Say& say) {
  for (const experiment::TapPlan& tap : system_.plan.taps) {
    if (!tap.beside.empty()) {
      const bool on_host = !parts_.members().at(tap.beside).part.plan().target.own_network;
      if (Status started = on_host ? start_remote(tap, say) : Status{}; !started) return started;
      continue;
    }
    if (Status started = start_tap(program, tap); !started) return started;
    say("tap " + tap.name + ": " + (tap.redirects ? "on the parts' connections" : tap.listen) +
        " to " + tap.to + (started_.contains(tap.listen) ? "" : ", already running"));
  }
  return start_guard(program);
}

Status TapPoints::start_tap(const std::string& program, const experiment::TapPlan& tap) {
  const Result<std::string> control = tap::tap_control(tap.listen);
  const Result<bool> started = !control ? control.error()
                                        : tap::ensure_tap(program, tap.listen, tap.to,
                                                          system_.log_of(tap.name), tap.temporary);
  if (!started) return started.error().with_context("tap " + tap.name);
  if (*started) started_.insert(tap.listen);
  used_.insert(tap.name);
  auto held = tap::TapHolder::hold(system_.loop, tap.name, *control, hooks());
  if (!held) return held.error();
  taps_[tap.name] = std::move(held).value();
  set_up(*taps_[tap.name], tap);
  // One that ends with the tool could not resume a part afterwards.
  if (guarding_.empty() && !tap.temporary) guarding_ = tap.name;
  return {};
}

void TapPoints::set_up(tap::TapHolder& holder, const experiment::TapPlan& tap) {
  holder.define(tap.points);
  if (!system_.sessions.follows(tap.name)) return;
  holder.watch_sessions(system_.plan.workload->quorum_plan()->nonce_field,
                        [this] { system_.sessions.note_missed_messages(system_.loop.now()); });
}

Status TapPoints::start_beside(const Say& say) {
  for (const experiment::TapPlan& tap : system_.plan.taps) {
    if (taps_.contains(tap.name)) continue;
    if (Status started = start_remote(tap, say); !started) return started;
  }
  return {};
}

Status TapPoints::start_remote(const experiment::TapPlan& tap, const Say& say) {
  if (const Status usable = tap::Tap::check_beside(tap.listen, tap.to); !usable)
    return usable.error().with_context("tap " + tap.name);
  const Part& part = parts_.members().at(tap.beside).part;
  auto made = std::make_unique<TapGroup>(system_.loop, tap, [&part] { return part.locations(); });
  TapGroup& group = *made;
  auto holder = tap::TapHolder::hold(system_.loop, tap.name, std::move(made), hooks());
  set_up(*holder, tap);
  if (const Status started = group.start(); !started)
    return started.error().with_context("tap " + tap.name);
  taps_[tap.name] = std::move(holder);
  used_.insert(tap.name);
  say("tap " + tap.name + ": beside " + tap.beside + ", " +
      (tap.listen.empty() ? "on its connections" : tap.listen) + " to " + tap.to);
  return {};
}

// A paused part that outlives the run must be resumed if the run dies. Where the file has no tap to
// do that, one is started that carries no traffic.
Status TapPoints::start_guard(const std::string& program) {
  const auto needs_guard = [](const experiment::PartPlan& part) {
    return part.signals.pause && !part.is_started_by_run() && !part.is_remote();
  };
  if (can_guard() || std::ranges::none_of(system_.plan.parts, needs_guard)) return {};
  const auto ports = runtime::free_ports(2);
  if (!ports) return ports.error();
  experiment::TapPlan tap;
  tap.name = "pause_guard";  // not a valid name in a file
  tap.listen = guard_ = "127.0.0.1:" + std::to_string(ports->front());
  tap.to = "127.0.0.1:" + std::to_string(ports->back());
  return start_tap(program, tap);
}

void TapPoints::renew() {
  if (system_.loop.now() < next_renewal_) return;  // a tap that is not scheduled reads nothing
  next_renewal_ = system_.loop.now() + milliseconds(50);
  for (const auto& [name, tap] : taps_) tap->renew();
}

void TapPoints::begin_outage(const Part& part) {
  const std::optional<ProcessFacts> found = part.local_process();
  if (!found || system_.plan.taps.empty()) return;
  with_leases(taps_, [&] { outages_.begin(part.plan().name, tcp_sockets_of(found->pid)); });
}

void TapPoints::unguard(pid_t pid) {
  if (can_guard()) taps_.at(guarding_)->unguard(pid);
}

// The marks could reach a tap on another host later than the operation does.
void TapPoints::follow(Instant requested, const std::vector<std::string>& marks) {
  for (const experiment::TapPlan& tap : system_.plan.taps) {
    if (tap.beside.empty() && taps_.contains(tap.name))
      taps_.at(tap.name)->follow(requested, marks);
  }
}

void TapPoints::arm(const Victim& by, const Arm& arm) {
  const auto point = experiment::parse_tap_point(arm.point);
  ROULETTE_ASSERT(point && taps_.contains(by.name));  // a file that names another is refused
  armed_[++last_number_] = {by.name, arm, *point};
  if (system_.faults_allowed) send(last_number_);
}

void TapPoints::send_armed() {
  for (const auto& [number, armed] : armed_) send(number);
}

void TapPoints::send(std::int64_t number) {
  const Armed& armed = armed_.at(number);
  taps_.at(armed.tap)->arm(number, armed.point.method, armed.point.answer,
                           static_cast<std::int64_t>(armed.arm.passes), armed.arm.own_since_us);
}

// A fault can be armed at several taps.
void TapPoints::disarm(const Victim& /*by*/, std::uint32_t arm_id) {
  std::erase_if(armed_, [&](const auto& one) {
    if (one.second.arm.id != arm_id) return false;
    end_hold(one.first);
    taps_.at(one.second.tap)->release(one.first);
    return true;
  });
}

// The tap has the exact count. This one misses the messages that a busy tap does not report.
void TapPoints::count_pass(const record::TapMessage& message) {
  if (!system_.faults_allowed || message.failed) return;
  for (auto& [number, armed] : armed_) {
    if (armed.passed + 1 >= armed.arm.passes || armed.tap != message.tap ||
        message.operation_us < armed.arm.own_since_us || armed.point.answer != message.answer ||
        !has_point_name(message, armed.point.method))
      continue;
    ++armed.passed;
    system_.hits->passed(victim_named(armed.tap), armed.arm.id);
  }
}

std::optional<std::uint64_t> TapPoints::answers_until_fault(
    const record::TapMessage& request) const {
  const auto plan = std::ranges::find(system_.plan.taps, request.tap, &experiment::TapPlan::name);
  std::optional<std::uint64_t> out;
  for (const auto& [number, armed] : armed_) {
    if (!system_.faults_allowed || armed.tap != request.tap || !armed.point.answer) continue;
    // The file's own point tests the answer, so only its `of` applies to the request.
    const auto own = std::ranges::find(plan->points, lower_case(armed.point.method),
                                       &experiment::OwnPoint::name);
    const std::string& name = own == plan->points.end() ? armed.point.method : own->of;
    if (!name.empty() && !has_point_name(request, name)) continue;
    const std::uint64_t left = armed.arm.passes - armed.passed;
    out = std::min(out.value_or(left), left);
  }
  return out;
}

// Reading /proc takes long on a busy machine, so the load goes on meanwhile.
void TapPoints::on_hit(std::int64_t number, const record::TapMessage& message) {
  const Arm fault = armed_.contains(number) ? armed_.at(number).arm : Arm{};
  const std::string victim = fault.victim;
  system_.sessions.note_message(message);
  if (armed_.contains(number)) held_since_[number] = Instant{message.at_us};  // else it has left
  const tap::TapRoute& route = taps_.at(message.tap)->route();
  const auto trace = std::make_shared<std::optional<SenderTrace>>();
  examined_[number] = {message, route, trace, parts_.hold_syncs(fault)};
  const std::function<void()> prepare = system_.observer->prepare_hold(message);
  const bool is_local = route.location.empty();
  const auto examine = [=, parts = is_local ? running_parts() : std::vector<RunningPart>{}] {
    if (is_local) ask_in_advance(trace->emplace(route, parts), victim);
    if (prepare) prepare();
  };
  system_.off_loop.run(examine, [this, number, victim] {
    if (victim != experiment::kLeader) return on_examined(number);
    parts_.with_leader([this, number] { on_examined(number); });
  });
}

void TapPoints::on_examined(std::int64_t number) {
  const Examined held = std::move(examined_.extract(number).mapped());
  route_ = held.route;
  trace_ = held.trace;
  with_leases(taps_, [&] {
    system_.observer->while_held(held.message, [&] { decide(number, held.message); });
    remote_.reset();
  });
}

void TapPoints::decide(std::int64_t number, record::TapMessage message) {
  if (!route_.location.empty()) remote_.emplace(system_, parts_, route_);
  message.sender = remote_ ? remote_->part() : trace_->value().part();
  system_.observer->record(message);
  const Victim tap = victim_named(message.tap);
  const auto armed = armed_.extract(number);
  count_pass(message);
  if (armed) {
    const Arm& point = armed.mapped().arm;
    const std::string why_not = why_no_fault(point, message);
    if (why_not.empty())
      return system_.hits->hit(
          tap, {point.id, point.point, point.passes, static_cast<std::uint64_t>(number),
                system_.loop.now(), Instant{message.at_us}, error_for(point, message)});
    system_.hits->declined(point.id, why_not);
    arm(tap, point.for_next_pass());
  }
  end_hold(number);
  taps_.at(message.tap)->release(number);
}

std::string TapPoints::why_no_fault(const Arm& point, const record::TapMessage& message) const {
  const std::optional<record::TapError> error = error_for(point, message);
  if (!point.errors.empty() && !error)
    return "the tap has no such error for the last message at its point, in that protocol and "
           "state of its connection: see \"Error answers\" in docs/reference/tap-protocols.md";
  return error == record::TapError::Rejection ? system_.observer->why_no_rejection_of(message)
                                              : system_.observer->why_no_fault_at(message);
}

void TapPoints::end_hold(std::int64_t number) {
  if (const auto since = held_since_.extract(number))
    system_.holds.add(record::OwnDelay::kMessage, since.mapped(), system_.loop.now());
}

std::vector<RunningPart> TapPoints::running_parts() {
  renew();
  std::vector<RunningPart> running;
  for (const auto& [name, member] : parts_.members()) {
    if (member.part.plan().is_remote()) {
      untraceable_.insert(name);
      continue;
    }
    const Result<Incarnation> found = member.part.find();
    if (!found) continue;
    const bool is_witness = system_.observer->is_witness_address(member.part.plan().ready);
    if (found->process)
      running.push_back({name, found->process->pid, is_witness});
    else
      untraceable_.insert(name);
  }
  return running;
}

TapPoints::Ends TapPoints::trace(const tap::TapRoute& route) {
  if (!route.location.empty()) {
    const RemoteSender found(system_, parts_, route);
    return {found.part(), found.receiver()};
  }
  Ends ends;
  with_leases(taps_, [&] {
    SenderTrace found(route, running_parts(), [this] { renew(); });
    ends = {found.part(), found.receiver(), found.is_from_client()};
  });
  return ends;
}

Sender TapPoints::sender(const std::string& victim) const {
  if (remote_) return remote_->relative_to(victim);
  Sender found = trace_->value().relative_to(victim);
  if (untraceable_.contains(victim)) found.relation = SenderRelation::Unknown;
  // A sender that is no local part may be a replica of the victim on another host.
  const auto member = parts_.members().find(victim);
  if (found.part.empty() && found.relation == SenderRelation::OtherProgram &&
      member != parts_.members().end() &&
      !system_.observer->is_witness_address(member->second.part.plan().ready) &&
      std::ranges::any_of(system_.plan.parts, &experiment::PartPlan::is_remote))
    found.relation = SenderRelation::Unknown;
  return found;
}

// The part that would have sent the answer a moment later is being killed.
bool TapPoints::kills_server_of(const std::string& tap) const {
  const std::string& server =
      std::ranges::find(system_.plan.taps, tap, &experiment::TapPlan::name)->to;
  const bool to_witness = system_.observer->is_witness_address(server);
  return std::ranges::any_of(parts_.members(), [&](const auto& one) {
    const PartVictims::Member& member = one.second;
    const bool serves = experiment::same_address(member.part.plan().ready, server) ||
                        (to_witness && member.is_witness);
    return serves && is_being_killed(member);
  });
}

void TapPoints::take(const Victim& /*by*/, const Hit& hit) {
  system_.observer->before_fault();
  taken_[static_cast<std::int64_t>(hit.sequence)] = route_;
}

void TapPoints::release(const Victim& by, const Hit& hit) {
  // A delay can outlast an abandoned run. The end of the lease has released its message.
  if (!taps_.contains(by.name)) return;
  const auto point = experiment::parse_tap_point(hit.point);
  if (const auto taken = taken_.extract(static_cast<std::int64_t>(hit.sequence))) {
    // A client that gave up on its answer is being tested; a request that arrives nowhere is not.
    const bool asks = point && !point->answer, is_local = taken.mapped().location.empty();
    if (asks && is_local && !reaches_server(taken.mapped()))
      system_.trouble("tap " + by.name + ": " + record::undelivered_request());
    system_.observer->recovered();
    end_hold(taken.key());
    if (asks && !is_local) return taps_.at(by.name)->release_to_server(taken.key());
    return taps_.at(by.name)->release(taken.key());  // whatever another fault does meanwhile
  }
  const bool lost = point && point->answer && kills_server_of(by.name);
  const bool killed = std::ranges::any_of(
      parts_.members(), [](const auto& one) { return is_being_killed(one.second); });
  released_.push_back({by.name, static_cast<std::int64_t>(hit.sequence), lost, killed});
  release_waiting();
}

void TapPoints::release_waiting() {
  const auto is_halting = [](const auto& one) { return one.second.is_halting(); };
  if (std::ranges::any_of(parts_.members(), is_halting)) return;
  for (const auto& [tap, number, lost, killed] : std::exchange(released_, {})) {
    tap::TapHolder& holder = *taps_.at(tap);
    end_hold(number);
    lost     ? holder.lose(number)
    : killed ? holder.release_after_kill(number)
             : holder.release(number);
  }
}

Status TapPoints::lose(const Victim& by, const Hit& hit) {
  end_hold(static_cast<std::int64_t>(hit.sequence));
  taps_.at(by.name)->lose(static_cast<std::int64_t>(hit.sequence));
  return {};
}

Status TapPoints::answer_with_error(const Victim& by, const Hit& hit) {
  if (!hit.error) return Points::answer_with_error(by, hit);
  end_hold(static_cast<std::int64_t>(hit.sequence));
  taps_.at(by.name)->replace(static_cast<std::int64_t>(hit.sequence), *hit.error);
  return {};
}

void TapPoints::report_blind_spots(const Say& say) const {
  for (const auto& [name, tap] : taps_) {
    if (!guard_.empty() && name == guarding_) continue;
    if (const std::string unseen = tap->blind_spots(); !unseen.empty()) say(unseen);
  }
}

void TapPoints::end_leases() {
  taps_.clear();
  guarding_.clear();
  system_.off_loop.drop();
  for (const auto& [number, held] : std::exchange(examined_, {}))
    system_.observer->record(held.message);
}

// Other taps stay: one of the user's programs may talk through them.
void TapPoints::stop_own() {
  if (started_.erase(guard_) != 0) system_.check(tap::stop_tap(guard_));
  for (const experiment::TapPlan& tap : system_.plan.taps) {
    if (tap.beside.empty() && (tap.temporary || is_started_by_run(system_.plan, tap.to)) &&
        started_.erase(tap.listen) != 0)
      system_.check(tap::stop_tap(tap.listen));
  }
}

void TapPoints::account(Cleanup& out) const {
  for (const experiment::TapPlan& tap : system_.plan.taps) {
    if (!used_.contains(tap.name)) continue;
    const std::string name = "tap " + tap.name;
    if (!tap.beside.empty()) {  // it ends with its agent, or when that undoes the run
      if (system_.health.loss.empty()) out.undone.push_back("removed " + name);
      continue;
    }
    const Result<std::string> control = tap::tap_control(tap.listen);
    std::string& left = out.left[name];
    if (control && tap::connect_tap(*control))
      left = name + " passes " + tap.listen + " on to " + tap.to + " (`roulette tap stop` ends it)";
    else if (tap.temporary || is_started_by_run(system_.plan, tap.to))
      out.undone.push_back("removed " + name);
    else
      left = name + " has ended, so nothing passes " + tap.listen + " on to " + tap.to +
             " (the next run starts it)";
  }
}

}  // namespace roulette::chaos::targets

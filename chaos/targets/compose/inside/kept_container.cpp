// See kept_container.h.
#include "chaos/targets/compose/inside/kept_container.h"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <utility>

#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "chaos/base/process/proc_files.h"
#include "chaos/targets/compose/engine_api.h"
#include "chaos/targets/compose/replacement.h"
#include "chaos/targets/system/carry/name_rules.h"
#include "chaos/targets/system/network/network_namespace.h"
#include "common/base/json_text.h"
#include "common/runtime/clock.h"

namespace roulette::chaos::targets::compose {
namespace {

constexpr Duration kStepWhileUrgent = milliseconds(2), kStepWhileCalm = milliseconds(20);
constexpr Duration kQuestionWhileWanted = milliseconds(200), kQuestionOtherwise = seconds(1);
constexpr Duration kDetailsInterval = milliseconds(100);
constexpr Duration kAddressesSettle = seconds(15);  // an engine adds its networks one by one
// Then the agent starts it, whatever its policy. Docker's delay doubles with each early exit, and
// this lies between two of its steps, 1.6 s and 3.2 s.
constexpr Duration kRestartOverdue = seconds(2);
constexpr Duration kUsualRestartDelay = milliseconds(300);  // Docker waits 100 ms at first
constexpr int kMostEngineLooks = 5;

Instant instant_now() {
  return Instant{runtime::monotonic_us()};
}

bool is_same_namespace(const runtime::Descriptor& one, const runtime::Descriptor& other) {
  struct stat of_one {};
  struct stat of_other {};
  return one && ::fstat(one.get(), &of_one) == 0 && ::fstat(other.get(), &of_other) == 0 &&
         of_one.st_ino == of_other.st_ino;
}

}  // namespace

Result<Kept> look_at(Restarter& restarter) {
  for (int looks = 1;; ++looks) {
    Result<Kept> kept = restarter.look();
    if (kept || kept.error().kind == ErrorKind::Refused || looks == kMostEngineLooks) return kept;
  }
}

KeptContainer::KeptContainer(const WatchedContainer& watched, Changed changed)
    : watched_(watched),
      changed_(std::move(changed)),
      id_(watched.id),
      restarter_(engine_container(watched.id, watched.engine)),
      stop_signal_(watched.stop_signal) {}

Result<std::unique_ptr<KeptContainer>> KeptContainer::open(const WatchedContainer& watched,
                                                           Changed changed) {
  std::unique_ptr<KeptContainer> out(new KeptContainer(watched, std::move(changed)));
  Result<Kept> kept = look_at(*out->restarter_);
  if (!kept) return kept.error();
  out->state_.terms = kept->policy;
  out->state_.current = watched.id;
  out->state_.image = kept->images.front().value;
  if (!kept->hazards.empty()) out->state_.hazard = kept->hazards.front().what;
  out->state_.removed_by_kill = kept->removed_by_kill;
  out->on_end(instant_now());
  if (std::optional<HeldProcess>& process = kept->process)
    out->adopt(std::move(*process), instant_now());
  out->thread_ = std::jthread([self = out.get()](const std::stop_token& ending) {
    while (!ending.stop_requested()) {
      std::unique_lock lock(self->mutex_);
      const Duration pause = self->step(instant_now());
      lock.unlock();
      std::this_thread::sleep_for(std::chrono::microseconds(pause.us));
    }
  });
  return out;
}

KeptContainer::~KeptContainer() {
  thread_ = {};
  go_on();
}

// ---- operations ----

Result<ContainerState> KeptContainer::carry_out(const std::string& operation,
                                                const json& arguments) {
  const std::lock_guard lock(mutex_);
  const Status done = act(operation, arguments);
  static_cast<void>(step(instant_now()));
  if (!done) return done.error();
  return published_;
}

Result<json> KeptContainer::on_volumes(const json& request) {
  const std::lock_guard lock(mutex_);
  const std::string step = string_member(request, "step");
  if (step == "open" && (!process_ || process_->gone()))
    return Error{ErrorKind::Preflight, "its process has ended"};
  if ((step == "wiped" || step == "rolled-back") && !state_.kept_down)
    return Error{ErrorKind::Refused, "it is not kept down"};
  return volumes_.carry_out(request, process_ ? process_->facts().pid : 0);
}

Status KeptContainer::act(const std::string& operation, const json& arguments) {
  const bool is_named = process_ && !process_->gone() && !state_.held &&
                        string_member(arguments, "process") == state_.process;
  const Error ended{ErrorKind::Preflight, "its process has ended"};
  if (operation == "signal") {
    const int number = arguments.at("number");
    if (number != SIGKILL && number != SIGTERM)
      return Error{ErrorKind::Usage, "only SIGKILL and SIGTERM end a container"};
    return is_named ? send(number) : ended;
  }
  if (operation == "keep_down") return is_named ? keep_down() : ended;
  if (operation == "pause") return is_named && stopped_.empty() ? stop() : ended;
  if (operation == "resume") return resume();
  if (operation == "reconnect")
    return reconnect(arguments.at("ports").get<std::set<std::uint16_t>>());
  if (operation == "start") {
    let_restart();
    is_wanted_ = !process_ || was_signalled_;
    next_question_ = {};
  } else if (operation == "replace") {
    replace(arguments.at("image").text());
  } else if (operation == "hold_starts") {
    holds_starts_ = arguments.at("on");
    had_taps_ = true;
    if (!holds_starts_ && state_.held) go_on();
  } else if (operation == "release") {
    if (state_.held && arguments.at("network").text() == state_.network) go_on();
  } else if (operation != "watch") {
    return Error{ErrorKind::Usage, "there is no such operation"};
  }
  return {};
}

// Into a new holder, because the functions for trees take theirs away.
Result<HeldProcess> KeptContainer::hold_again() const {
  const Error ended{ErrorKind::Preflight, "its process has ended"};
  if (!process_) return ended;
  Result<HeldProcess> root = HeldProcess::hold_unread(process_->facts().pid);
  if (process_->gone()) return ended;  // its pid may be another process's by now
  return root;
}

Status KeptContainer::send(int number) {
  Result<HeldProcess> root = hold_again();
  if (!root) return root.error();
  if (number == SIGTERM) {
    if (Status sent = root->signal(stop_signal_); !sent) return sent;
  } else if (const auto tree = signal_tree(std::move(root).value(), SIGKILL); !tree) {
    return tree.error();
  }
  was_signalled_ = true;
  return {};
}

Status KeptContainer::keep_down() {
  Result<std::unique_ptr<HeldMonitor>> monitor = HeldMonitor::hold(*process_);
  if (!monitor) return monitor.error();
  Status sent = send(SIGKILL);
  if (sent) monitor_ = std::move(monitor).value();
  return sent;
}

// For the engine, it ends only now.
void KeptContainer::let_restart() {
  volumes_.finish();
  if (std::exchange(monitor_, nullptr)) down_since_ = instant_now();
}

Status KeptContainer::stop() {
  Result<HeldProcess> root = hold_again();
  auto tree = root ? stop_tree(std::move(root).value()) : root.error();
  if (!tree) return tree.error();
  stopped_ = std::move(tree).value();
  std::vector<int> pidfds;
  for (const HeldProcess& one : stopped_) pidfds.push_back(one.pidfd());
  auto standby = Standby::start(pidfds, [&pidfds] {
    for (const int pidfd : pidfds) ::syscall(SYS_pidfd_send_signal, pidfd, SIGCONT, nullptr, 0);
  });
  if (!standby) {
    go_on();
    return standby.error();
  }
  resumer_ = std::move(standby).value();
  return {};
}

void KeptContainer::go_on() {
  for (const HeldProcess& one : std::exchange(stopped_, {})) static_cast<void>(one.signal(SIGCONT));
  resumer_.reset();
  state_.held = state_.paused = false;
}

Status KeptContainer::resume() {
  const bool has_lasted = !state_.held && !stopped_.empty() && stopped_.front().stopped();
  if (!state_.held) go_on();
  if (has_lasted) return {};
  return Error{ErrorKind::Refused, "it ended, or was resumed by others, while it was paused"};
}

Status KeptContainer::reconnect(const std::set<std::uint16_t>& ports) {
  if (!process_ || state_.held || !keeps_connection(process_->facts().pid, ports)) return {};
  if (Status sent = send(SIGTERM); !sent) return sent;
  state_.process.clear();
  state_.why_down = "it is being restarted, so that it connects through its taps";
  kill_at_ = instant_now() + kClientStopLimit;
  is_wanted_ = true;
  return {};
}

void KeptContainer::replace(const std::string& image) {
  let_restart();
  go_on();
  next_image_ = image;
  was_signalled_ = process_.has_value();
  is_wanted_ = false;
  state_.unreplaced.clear();
}

void KeptContainer::restore() {
  const std::lock_guard lock(mutex_);
  holds_starts_ = false;
  is_restoring_ = true;
  let_restart();
  if (is_being_replaced() || id_ != watched_.id) replace("");
  is_wanted_ =
      is_wanted_ || was_signalled_ || is_being_replaced() || (!process_ && was_ended_by_run_);
  go_on();
  if (was_signalled_ && !kill_at_) kill_at_ = instant_now() + kClientStopLimit;
}

bool KeptContainer::is_restored() {
  const std::lock_guard lock(mutex_);
  if (is_being_replaced()) return false;
  return is_gone_ || has_completed_ || (process_ && !process_->gone() && !was_signalled_);
}

// ---- following it ----

Duration KeptContainer::step(Instant now) {
  if (process_ && (monitor_ ? has_died(*process_) : process_->gone())) on_end(now);
  if (monitor_ && !monitor_->holds()) let_restart();
  state_.kept_down = monitor_ && !process_;
  if (kill_at_ && now >= *kill_at_) {
    kill_at_.reset();
    static_cast<void>(send(SIGKILL));  // if it stays, the run reports that it has not come back
  }
  follow_replacement(now);
  if (!monitor_) {
    watch_for_start(now);
    ask_engine(now);
  }
  if (state_.held && now >= held_until_) {
    state_.untapped = "its taps were not ready within " +
                      std::to_string(kStartHoldLimit.us / seconds(1).us) + " s of its start";
    go_on();
  }
  const bool is_pausing = !state_.held && !state_.paused && !stopped_.empty();
  if (is_pausing) state_.paused = is_tree_stopped(stopped_);
  read_details(now);
  publish();
  return was_signalled_ || is_pausing || (!process_ && !monitor_ && holds_starts_)
             ? kStepWhileUrgent
             : kStepWhileCalm;
}

void KeptContainer::on_end(Instant now) {
  go_on();
  process_.reset();
  kill_at_.reset();
  was_ended_by_run_ = std::exchange(was_signalled_, false);
  state_.process.clear();
  state_.why_down = "it has no process now";
  state_.left_down = false;
  start_.emplace(id_);
  down_since_ = now;
  next_question_ = {};
}

void KeptContainer::follow_replacement(Instant now) {
  if (replacing_.valid()) {
    if (replacing_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return;
    const Result<ContainerFacts> next = replacing_.get();
    if (!next) {
      state_.unreplaced = next.error().message;
      was_signalled_ = false;
      was_ended_by_run_ = was_stopped_by_engine_ = true;
      return;
    }
    id_ = state_.current = next->id;
    state_.image = image_item(next->image, next->image_id).value;
    restarter_ = engine_container(id_, watched_.engine);
    stop_signal_ = next->stop_signal;
    on_end(now);
    was_ended_by_run_ = was_stopped_by_engine_ = true;
  }
  if (!next_image_ || asking_.valid()) return;  // that may be about to start it
  replacing_ = std::async(std::launch::async, replace_container, EngineApi(watched_.engine),
                          watched_.id, id_, *std::exchange(next_image_, std::nullopt));
}

void KeptContainer::watch_for_start(Instant now) {
  std::optional<HeldProcess> next = start_ ? start_->find() : std::nullopt;
  const bool follows = starts_.note_search({.began = now,
                                            .ended = instant_now(),
                                            .is_down = !process_,
                                            .has_found = next.has_value(),
                                            .is_being_replaced = is_being_replaced()});
  if (next && follows) adopt(std::move(*next), now);
}

// The engine also finds a container that shares its pids with others.
void KeptContainer::ask_engine(Instant now) {
  if (asking_.valid()) {
    if (asking_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return;
    Result<Kept> kept = asking_.get();
    if (process_ || is_being_replaced()) return;
    is_gone_ = is_restoring_ && !kept && now - down_since_ > kRestartOverdue * 2;
    state_.left_down = kept && !kept->coming && !kept->why_down.empty();
    if (!kept) state_.why_down = kept.error().message;
    if (kept && !kept->why_down.empty()) state_.why_down = kept->why_down;
    std::optional<HeldProcess> found = kept ? std::move(kept->process) : std::nullopt;
    if (found && found->gone())
      starts_.note_missed_start();
    else if (found)
      adopt(std::move(*found), now);
  }
  if (process_ || is_being_replaced() || now < next_question_) return;
  const Start wanted = was_stopped_by_engine_ ? Start::AtOnce : Start::Yes;
  const Start start = is_wanted_ ? wanted : is_restoring_ ? Start::UnlessCompleted : Start::No;
  next_question_ = now + (start != Start::No ? kQuestionWhileWanted : kQuestionOtherwise);
  asking_ = std::async(std::launch::async, &KeptContainer::look_and_start, this, start,
                       now - down_since_);
}

Result<Kept> KeptContainer::look_and_start(Start start, Duration down_for) {
  const bool is_overdue = down_for >= kRestartOverdue;
  Result<Kept> kept = restarter_->look();
  if (!kept || kept->process || start == Start::No) return kept;
  const EngineApi engine(watched_.engine);
  const std::string path = "/containers/" + id_;
  const Result<ContainerFacts> facts = engine.container(id_);
  if (!facts) return facts.error();
  // Both calls return only when the container runs, which includes the time for which it is held.
  Result<json> started = json();
  if (facts->status == "restarting") {
    if (down_for >= kUsualRestartDelay) backed_off_ = true;
    if (is_overdue) started = engine.ask("POST", path + "/restart?t=0");
  } else if (!facts->runs() &&
             (start == Start::AtOnce || (!kept->coming && (kept->ours_to_start || is_overdue)))) {
    has_completed_ = start == Start::UnlessCompleted && facts->has_completed();
    if (!has_completed_) started = engine.ask("POST", path + "/start");
  }
  if (!started) return started.error();
  return kept;
}

// Podman's restart policy keeps the network, with its taps. Every other start makes a new one.
void KeptContainer::adopt(HeldProcess process, Instant now) {
  const ProcessFacts facts = process.facts();
  Result<runtime::Descriptor> network = open_network_file(proc_folder(facts.pid) / "ns/net");
  if (!network) state_.why_down = network.error().message;
  if (!network || process.gone()) return starts_.note_missed_start();
  state_.starts = starts_.note_start(instant_now(), start_->can_find(facts.pid));
  process_ = std::move(process);
  start_.reset();
  is_wanted_ = was_stopped_by_engine_ = false;
  state_.backed_off = backed_off_.exchange(false);
  state_.process = namespace_of_process(facts);
  state_.started_us = now.us - age_of(facts.start_ticks).us;
  if (is_same_namespace(network_, *network))
    return continue_namespace(state_.network, state_.process);
  network_ = std::move(network).value();
  state_.network = state_.process;
  state_.addresses.clear();
  addresses_until_ = now + kAddressesSettle;
  next_details_ = {};
  if (!holds_starts_) return;
  const Status stopped = stop();
  state_.held = stopped.ok();
  held_until_ = now + kStartHoldLimit;
  if (!stopped)
    state_.untapped = "it could not be held at its start: " + stopped.error().message;
  else if (has_ever_connected(facts.pid))
    state_.untapped = "it had opened a connection before it could be held at its start";
}

void KeptContainer::read_details(Instant now) {
  if (!process_ || now < next_details_) return;
  next_details_ = now + kDetailsInterval;
  if (const auto node = watched_.is_node ? node_below(process_->facts().pid) : std::nullopt;
      node && !node->credentials.empty())
    state_.credentials = node->credentials;
  if (now > addresses_until_ && !state_.addresses.empty()) return;
  const Status read = within_network(network_.get(), [this] {
    state_.addresses.clear();
    for (const InterfaceAddress& one : interface_addresses()) {
      if (is_routed_address(one.address)) state_.addresses.push_back(one.address);
    }
    return Status{};
  });
  if (!read) state_.why_down = read.error().message;
}

void KeptContainer::publish() {
  if (state_ == published_) return;
  ++state_.sequence;
  published_ = state_;
  changed_(published_);
}

}  // namespace roulette::chaos::targets::compose

// See call_traps.h.
#include "chaos/base/power/call_traps.h"

#include <csignal>
#include <utility>

#include <sys/eventfd.h>

#include "common/base/assert.h"
#include "common/runtime/clock.h"

namespace roulette::chaos::inline base::power {
namespace {

// ERESTARTNOINTR of the kernel's errno.h. A thread with a pending signal never sees it: it handles
// the signal and makes the call again.
constexpr std::int64_t kRestartCall = -513;

}  // namespace

CallTraps::CallTraps(DialledPorts dialled)
    : dialled_(std::move(dialled)), announced_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  ROULETTE_ASSERT(announced_.get() >= 0);
}

void CallTraps::arm(std::uint32_t id, CallTrap trap) {
  const std::lock_guard lock(mutex_);
  traps_[id] = std::move(trap);
}

std::uint64_t CallTraps::disarm(std::uint32_t id) {
  const std::lock_guard lock(mutex_);
  const auto trap = traps_.extract(id);
  return trap ? trap.mapped().passes : 1;
}

void CallTraps::set_enabled(bool enabled) {
  const std::lock_guard lock(mutex_);
  enabled_ = enabled;
}

void CallTraps::note_calls(std::size_t most) {
  const std::lock_guard lock(mutex_);
  notes_left_ = most;
}

std::vector<NotedCall> CallTraps::take_noted() {
  const std::lock_guard lock(mutex_);
  return std::exchange(noted_, {});
}

void CallTraps::follow(std::int64_t requested_us, const std::vector<std::string>& marks) {
  const std::lock_guard lock(mutex_);
  followed_ = {};
  followed_.follow(requested_us, marks);
}

void CallTraps::note(const SystemCall& call, const NamedCall& named) {
  const std::int64_t now_us = runtime::monotonic_us();
  const std::lock_guard lock(mutex_);
  if (notes_left_ == 0) return;
  --notes_left_;
  const std::vector<char> sent = followed_.newest() == 0 ? std::vector<char>{} : sent_bytes(call);
  noted_.push_back({named, call.thread(), now_us,
                    followed_.newest_in({sent.data(), sent.size()}) != 0,
                    std::exchange(has_written_, false)});
}

void CallTraps::note_write(const SystemCall& call) {
  const std::lock_guard lock(mutex_);
  if (notes_left_ > 0 && !has_written_) has_written_ = writes_file(call, callers_);
}

std::optional<HeldCall> CallTraps::take_held() {
  const std::lock_guard lock(mutex_);
  eventfd_t ignored = 0;
  eventfd_read(announced_.get(), &ignored);
  return std::exchange(untaken_, std::nullopt);
}

void CallTraps::end_hold(Stage how) {
  if (stage_ != Stage::Held) return;
  // No fault was asked about it, so its trap waits for the next call.
  if (untaken_) traps_.emplace(untaken_->trap, sprung_);
  untaken_.reset();
  stage_ = how;
  released_.notify_all();
}

void CallTraps::release() {
  const std::lock_guard lock(mutex_);
  end_hold(Stage::Released);
}

// The process's SIGSTOP may be meant for another of its threads, so this one gets its own. Its id
// cannot have been reused while its call is waiting.
void CallTraps::release_into_pause() {
  const std::lock_guard lock(mutex_);
  if (stage_ != Stage::Held) return;
  const pid_t process = process_of_thread(held_->thread());
  const bool stops = held_->is_waiting() && tgkill(process, held_->thread(), SIGSTOP) == 0;
  end_hold(stops ? Stage::Paused : Stage::Released);
}

void CallTraps::close() {
  const std::lock_guard lock(mutex_);
  end_hold(Stage::Released);
  traps_.clear();
}

bool CallTraps::is_watching(pid_t thread, bool& repeats) {
  const std::lock_guard lock(mutex_);
  repeats = repeating_.erase(thread) > 0;
  return notes_left_ > 0 || (enabled_ && !traps_.empty());
}

// Returns the trap that is to hold this call. A trap that is due while another one has a call waits
// for the next.
std::optional<std::uint32_t> CallTraps::count(const NamedCall& call, bool after) {
  const std::lock_guard lock(mutex_);
  std::optional<std::uint32_t> due;
  if (!enabled_) return due;
  for (auto& [id, trap] : traps_) {
    if (trap.after != after || trap.call != call.name || !call.matches(trap.filter)) continue;
    if (trap.passes > 1) {
      --trap.passes;
    } else if (stage_ == Stage::Free) {
      stage_ = Stage::Chosen;
      due = id;
    }
  }
  return due;
}

bool CallTraps::hold(SystemCall& call, const HeldCall& held) {
  call.hold_others();
  std::unique_lock lock(mutex_);
  // Meanwhile the trap may have been disarmed, or the process killed.
  if (enabled_ && traps_.contains(held.trap) && call.is_waiting()) {
    sprung_ = std::move(traps_.extract(held.trap).mapped());
    stage_ = Stage::Held;
    held_ = &call;
    untaken_ = HeldCall{held.trap, held.call, runtime::monotonic_us()};
    eventfd_write(announced_.get(), 1);
    released_.wait(lock, [this] { return stage_ != Stage::Held; });
    held_ = nullptr;
  }
  const bool paused = std::exchange(stage_, Stage::Free) == Stage::Paused;
  if (paused && !sprung_.after) repeating_.insert(call.thread());
  return paused;
}

CallAnswer CallTraps::answer(SystemCall& call, const CallListener::Handler& next) {
  const auto proceed = [&] { return next ? next(call) : std::nullopt; };
  bool repeats = false;
  auto named = is_watching(call.thread(), repeats) ? name_call(call, callers_) : std::nullopt;
  if (!named) {
    note_write(call);
    return proceed();
  }
  if (const auto led = dialled_.find(port_of(named->peer)); led != dialled_.end())
    named->dialled_port = led->second;
  if (!repeats) note(call, *named);
  if (const auto trap = repeats ? std::nullopt : count(*named, false)) {
    if (hold(call, {*trap, *named})) return kRestartCall;
    if (!call.is_waiting()) return std::nullopt;  // killed: the call must not happen now
  }
  const auto trap = count(*named, true);
  if (!trap) return proceed();
  call.hold_others();  // so that no other thread acts on the peer's response
  CallAnswer result = proceed();
  if (!result) result = carry_out(call, callers_);
  if (result && *result >= 0) {
    call.carried_out(*result);
    hold(call, {*trap, *named});
  } else {
    const std::lock_guard lock(mutex_);
    stage_ = Stage::Free;
  }
  return result;
}

}  // namespace roulette::chaos::inline base::power

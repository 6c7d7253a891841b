// See call_listener.h, and seccomp_unotify(2).
#include "chaos/base/power/call_listener.h"

#include <array>
#include <cerrno>
#include <span>
#include <utility>

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/base/assert.h"

namespace roulette::chaos::inline base::power {
namespace {

constexpr std::size_t kThreads = 6;  // five syncs at a time, and one thread that receives
// Linux 6.6; not in older headers. The answer wakes the caller on this processor.
constexpr unsigned long kSetFlags = SECCOMP_IOW(4, __u64);
constexpr unsigned long kSyncWakeUp = 1;

seccomp_notif_resp response_to(const seccomp_notif& note, const CallAnswer& answer) {
  seccomp_notif_resp out{};
  out.id = note.id;
  if (!answer)
    out.flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE;
  else if (*answer < 0)
    out.error = static_cast<std::int32_t>(*answer);
  else
    out.val = *answer;
  return out;
}

// It fails when the caller was killed, or was interrupted and calls again.
void respond(int listener, const seccomp_notif& note, const CallAnswer& answer) {
  seccomp_notif_resp response = response_to(note, answer);
  [[maybe_unused]] const int sent = ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &response);
}

}  // namespace

// The call that a thread is handling. The kernel cannot list the calls that were received and not
// answered, so a process that takes over finds them here.
struct CallListener::Slot {
  seccomp_notif note{};
  std::array<std::uint64_t, 32> later_fields{};  // of a kernel that is newer than our headers
  CallAnswer result;
};

bool SystemCall::is_waiting() const {
  return ioctl(listener_.fd(), SECCOMP_IOCTL_NOTIF_ID_VALID, &note_.id) == 0;
}

void SystemCall::may_block() {
  set_holding(false);
  if (lead_.owns_lock()) lead_.unlock();
}

void SystemCall::hold_others() {
  set_holding(true);
}

void SystemCall::await_holds() const {
  std::unique_lock lock(listener_.holds_mutex_);
  listener_.holds_changed_.wait(lock, [this] { return listener_.holds_ == 0; });
}

void SystemCall::carried_out(std::int64_t result) {
  result_ = result;
}

void SystemCall::set_holding(bool holding) {
  if (std::exchange(holding_, holding) == holding) return;
  const std::lock_guard lock(listener_.holds_mutex_);
  holding ? ++listener_.holds_ : --listener_.holds_;
  listener_.holds_changed_.notify_all();
}

CallListener::CallListener(int listener, Handler handler)
    : listener_(listener), ended_(eventfd(0, EFD_CLOEXEC)), handler_(std::move(handler)) {
  constexpr std::size_t kBytes = kThreads * sizeof(Slot);
  void* shared = mmap(nullptr, kBytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  ROULETTE_ASSERT(shared != MAP_FAILED && ended_);
  slots_.reset(static_cast<Slot*>(shared), [](Slot* all) { munmap(all, kBytes); });
  std::uninitialized_default_construct_n(slots_.get(), kThreads);
  [[maybe_unused]] const int faster = ioctl(listener, kSetFlags, kSyncWakeUp);
  for (Slot& slot : std::span(slots_.get(), kThreads))
    threads_.emplace_back([this, one = &slot] { serve(*one); });
}

CallListener::~CallListener() {
  eventfd_write(ended_.get(), 1);
  for (std::thread& thread : threads_) thread.join();
}

bool CallListener::is_deserted(int wait_ms) const {
  pollfd gone{fd(), 0, 0};
  return poll(&gone, 1, wait_ms) > 0;
}

// False when there will be no more calls.
bool CallListener::receive(Slot& slot) {
  while (true) {
    pollfd fds[] = {{fd(), POLLIN, 0}, {ended_.get(), POLLIN, 0}};
    if (poll(fds, 2, -1) < 0 && errno != EINTR) return false;
    if (fds[1].revents != 0) return false;
    if ((fds[0].revents & POLLIN) == 0) {
      if (fds[0].revents != 0) return false;  // the last process under the filter is gone
      continue;
    }
    if (std::unique_lock lock(holds_mutex_); holds_ > 0) {
      holds_changed_.wait(lock, [this] { return holds_ == 0; });
      continue;
    }
    slot = Slot{};
    if (ioctl(fd(), SECCOMP_IOCTL_NOTIF_RECV, &slot.note) == 0) return true;
    if (errno != EINTR && errno != ENOENT) return false;  // ENOENT: the caller was killed
  }
}

void CallListener::serve(Slot& slot) {
  std::unique_lock lead(lead_);
  while (receive(slot)) {
    SystemCall call(*this, slot.note, slot.result, lead);
    respond(fd(), slot.note, handler_(call));
    call.set_holding(false);
    if (!lead.owns_lock()) lead.lock();
  }
}

void CallListener::pass_calls_through() const {
  for (const Slot& open : std::span(slots_.get(), kThreads)) respond(fd(), open.note, open.result);
  while (true) {
    pollfd calls{fd(), POLLIN, 0};
    if (poll(&calls, 1, -1) < 0) continue;
    if ((calls.revents & POLLIN) == 0) return;
    Slot next;
    if (ioctl(fd(), SECCOMP_IOCTL_NOTIF_RECV, &next.note) == 0) respond(fd(), next.note, {});
  }
}

int system_sync(long call, int fd) {
  if (call != SYS_sync) return syscall(call, fd) == 0 ? 0 : -errno;
  ::sync();
  return 0;
}

}  // namespace roulette::chaos::inline base::power

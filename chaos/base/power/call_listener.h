// Receives and answers the system calls that a filter (write_filter.h) intercepts.
//
// Invariant: every call that is received is answered, by this object or, if this process dies, by
// pass_calls_through() in another process. Calls are handled one at a time, in the order in which
// they were received, until a handler says that it may block.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

#include <linux/seccomp.h>
#include <sys/types.h>

#include "common/runtime/descriptor.h"

namespace roulette::chaos::inline base::power {

class CallListener;

// What the call returns, a result or -errno, if the handler carried it out or refuses it. Nothing:
// the kernel carries it out as usual.
using CallAnswer = std::optional<std::int64_t>;

// One system call. Its thread waits until the handler returns.
class SystemCall {
 public:
  [[nodiscard]] const seccomp_data& data() const { return note_.data; }
  [[nodiscard]] pid_t thread() const { return static_cast<pid_t>(note_.pid); }
  // False once its thread has been killed.
  [[nodiscard]] bool is_waiting() const;
  // Other calls are handled meanwhile. Ends hold_others().
  void may_block();
  // No further call is received until this one is answered.
  void hold_others();
  // After may_block(): returns once no other call holds this one.
  void await_holds() const;
  // The handler has carried it out, so it must not be made again if this process dies now.
  void carried_out(std::int64_t result);

 private:
  friend class CallListener;
  SystemCall(CallListener& listener, const seccomp_notif& note, CallAnswer& result,
             std::unique_lock<std::mutex>& lead)
      : listener_(listener), note_(note), result_(result), lead_(lead) {}
  void set_holding(bool holding);

  CallListener& listener_;
  const seccomp_notif& note_;
  CallAnswer& result_;
  std::unique_lock<std::mutex>& lead_;
  bool holding_ = false;
};

class CallListener {
 public:
  using Handler = std::function<CallAnswer(SystemCall&)>;  // called on this object's threads

  // Owns `listener`.
  CallListener(int listener, Handler handler);
  // Waits for the handlers that are running.
  ~CallListener();
  CallListener(const CallListener&) = delete;
  CallListener& operator=(const CallListener&) = delete;

  [[nodiscard]] int fd() const { return listener_.get(); }
  // Whether the last process under the filter has ended, or does within this time.
  [[nodiscard]] bool is_deserted(int wait_ms) const;
  // For a fork of this process, once this object has stopped answering: lets every call proceed,
  // until the last process under the filter has ended. Async-signal-safe.
  void pass_calls_through() const;

 private:
  friend class SystemCall;
  struct Slot;
  [[nodiscard]] bool receive(Slot& slot);
  void serve(Slot& slot);

  runtime::Descriptor listener_, ended_;  // `ended_` is readable once no call shall be received
  Handler handler_;
  std::shared_ptr<Slot> slots_;  // one for each thread, in memory that is shared with forks
  std::mutex lead_;              // of the thread that receives
  std::mutex holds_mutex_;
  std::condition_variable holds_changed_;
  unsigned holds_ = 0;
  std::vector<std::thread> threads_;
};

// Makes one of the calls fsync, fdatasync, syncfs and sync: 0 or -errno.
[[nodiscard]] int system_sync(long call, int fd);

}  // namespace roulette::chaos::inline base::power

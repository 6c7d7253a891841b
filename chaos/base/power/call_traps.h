// Holds a process before or after a chosen system call (named_call.h).
//
// Invariants: at most one call is held, and meanwhile the process's other intercepted calls wait
// too. A call that is held "before" has had no effect. One that is held "after" has succeeded, and
// its thread has not learned that. Traps and their counts outlast the process. Thread-safe.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "chaos/base/power/named_call.h"
#include "chaos/base/text/followed_operations.h"

namespace roulette::chaos::inline base::power {

struct CallTrap {
  std::string call, filter;  // as in NamedCall
  bool after = false;
  std::uint64_t passes = 1;  // the last of so many matching calls is held
};

struct HeldCall {
  std::uint32_t trap = 0;
  NamedCall call;
  std::int64_t at_us = 0;  // since when it is held, on the monotonic clock
};

struct NotedCall {
  NamedCall call;
  pid_t thread = 0;
  std::int64_t at_us = 0;      // before it was made, on the monotonic clock
  bool own = false;            // it sends a mark of the newest operation
  bool follows_write = false;  // a file was written since the call that was noted before it
};

class CallTraps {
 public:
  // By the port to which connections are redirected: the one that the program has asked for.
  using DialledPorts = std::map<std::uint16_t, std::uint16_t>;
  explicit CallTraps(DialledPorts dialled = {});

  // A trap is used up when it holds a call.
  void arm(std::uint32_t id, CallTrap trap);
  // Returns how many passes it still waited for, the held one included.
  std::uint64_t disarm(std::uint32_t id);
  // Calls are counted and held only while this is on. It is off at first.
  void set_enabled(bool enabled);

  // Keeps the next `most` calls for take_noted(), whether or not traps are enabled.
  void note_calls(std::size_t most);
  [[nodiscard]] std::vector<NotedCall> take_noted();
  // For NotedCall::own.
  void follow(std::int64_t requested_us, const std::vector<std::string>& marks);

  // Readable when take_held() has something.
  [[nodiscard]] int fd() const { return announced_.get(); }
  // Returns each held call once.
  [[nodiscard]] std::optional<HeldCall> take_held();
  // Lets the held call proceed, if there is one.
  void release();
  // For a process that was sent SIGSTOP: the thread stops where it is held, and proceeds after
  // SIGCONT. With release() it would make the call first.
  void release_into_pause();
  // Nothing is held from now on.
  void close();

  // The handler of a CallListener. `next` handles what is not held, and may be empty.
  [[nodiscard]] CallAnswer answer(SystemCall& call, const CallListener::Handler& next);

 private:
  enum class Stage : std::uint8_t { Free, Chosen, Held, Released, Paused };
  [[nodiscard]] bool is_watching(pid_t thread, bool& repeats);
  void note(const SystemCall& call, const NamedCall& named);
  void note_write(const SystemCall& call);
  [[nodiscard]] std::optional<std::uint32_t> count(const NamedCall& call, bool after);
  // Returns whether the call was released into a pause.
  bool hold(SystemCall& call, const HeldCall& held);
  void end_hold(Stage how);

  const DialledPorts dialled_;
  Callers callers_;
  runtime::Descriptor announced_;
  std::mutex mutex_;  // of everything below
  std::condition_variable released_;
  std::map<std::uint32_t, CallTrap> traps_;
  bool enabled_ = false, has_written_ = false;
  std::size_t notes_left_ = 0;
  std::vector<NotedCall> noted_;
  FollowedOperations followed_;
  Stage stage_ = Stage::Free;
  std::optional<HeldCall> untaken_;
  CallTrap sprung_;  // the trap of the held call
  const SystemCall* held_ = nullptr;
  std::set<pid_t> repeating_;  // threads that will make their held call again after a pause
};

}  // namespace roulette::chaos::inline base::power

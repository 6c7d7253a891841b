// The run's end of an agent: `roulette agent` on another host or in a pod, which speaks JSON lines
// on its standard input and output (docs/guides/hosts.md).
//
// Invariants: the lease is renewed from a thread of its own while this object and this process
// live. When it ends, the agent undoes everything and exits. Callbacks run on the loop, never from
// within a call of this class, and in the order in which the agent wrote. Any thread may use
// ask(), is_lost(), and call() without an answer.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/base/result.h"
#include "common/json/json.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::targets::agent {

inline constexpr Duration kLease = seconds(5);

struct Transport {
  std::string name;  // "host a", "node worker-2"
  // The local command that runs a POSIX shell script there, with standard input and output.
  std::function<std::vector<std::string>(const std::string& script)> shell;
  bool needs_nft = false;  // `nft` is copied too, if it is missing there
};

// What the agent reported when it started.
struct Greeting {
  std::string host_name, machine_id, version;
  std::uint32_t uid = 0;
  std::vector<std::string> addresses;  // of all its interfaces except loopback
  std::string ssh_connection;          // SSH_CONNECTION there; empty without ssh
  // Its monotonic clock minus this machine's, and the most by which that can be wrong.
  std::int64_t clock_offset_us = 0, clock_error_us = 0;
  bool copied = false;
};

class Link {
 public:
  using Answer = std::function<void(Result<json>)>;
  // Copies the agent if it is missing, starts it and measures its clock. Blocks for seconds, and
  // does not use `loop` before it returns, so any thread may call it.
  [[nodiscard]] static Result<std::unique_ptr<Link>> open(runtime::EventLoop& loop,
                                                          const Transport& transport);
  virtual ~Link() = default;  // ends the lease, and waits briefly until the agent has exited

  [[nodiscard]] virtual const std::string& name() const = 0;
  [[nodiscard]] virtual const Greeting& greeting() const = 0;
  // `answer` is called once, with an error if the agent is lost first. It may be null.
  virtual void call(const std::string& service, const std::string& operation, const json& arguments,
                    Answer answer) = 0;
  // Blocks without running the loop.
  [[nodiscard]] virtual Result<json> ask(const std::string& service, const std::string& operation,
                                         const json& arguments, Duration limit) = 0;
  // The events of one topic (Session::emit). Null ends that.
  virtual void listen(const std::string& topic, std::function<void(const json&)> event) = 0;
  // The same, on the link's own thread, also while the loop is blocked. `event` must not block or
  // use the link. It is not called after a null one has replaced it.
  virtual void listen_on_thread(const std::string& topic,
                                std::function<void(const json&)> event) = 0;
  // Called once if the agent exits or is silent for a whole lease.
  virtual void on_lost(std::function<void(const std::string& why)> lost) = 0;
  [[nodiscard]] virtual bool is_lost() const = 0;

  // The agent undoes everything, as at the end of its lease, but stays. Blocks.
  [[nodiscard]] virtual Status undo_all() = 0;
  // Forgets every callback, and measures the clock again. Later callbacks run on `loop`. With null,
  // the link may outlive its loop.
  virtual void move_to(runtime::EventLoop* loop) = 0;

  [[nodiscard]] Instant local_time(std::int64_t remote_us) const {
    return Instant{remote_us - greeting().clock_offset_us};
  }
};

}  // namespace roulette::chaos::targets::agent

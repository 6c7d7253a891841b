// The control channel between a run and a tap: a socket on this machine, or links to agents.
//
// Invariant: the listener is called from the loop, never from within a call of the channel.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "common/base/result.h"
#include "common/json/json.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::tap {

class TapChannel {
 public:
  struct Listener {
    std::function<void(const json&)> on_line;
    std::function<void(const std::string& why)> on_end;
  };
  virtual ~TapChannel() = default;  // ends the lease

  virtual void listen(Listener listener) = 0;
  // False: the tap no longer accepts commands.
  [[nodiscard]] virtual bool send(const json& order) = 0;
  // The only call that another thread may make.
  virtual void renew_from_thread() const {}
  // Blocks until the network fault is in effect.
  [[nodiscard]] virtual Status begin_fault(const json& order) = 0;
};

// To the tap with this control socket. Preflight where none answers.
[[nodiscard]] Result<std::unique_ptr<TapChannel>> local_tap_channel(runtime::EventLoop& loop,
                                                                    const std::string& control);

}  // namespace roulette::chaos::tap

// The run's end of a tap: holds its lease, waits for messages and says what becomes of them.
//
// Invariant: the lease is renewed while the loop runs, and ends with this object; the tap then
// releases what it still holds. A lease that lapsed while a message was held or a process was
// paused is reported once (on_lost).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "chaos/base/process/held_process.h"
#include "chaos/experiment/tap_plan.h"
#include "chaos/fault/network_control.h"
#include "chaos/record/system_files.h"
#include "chaos/record/tap_error.h"
#include "chaos/tap/tap.h"
#include "chaos/tap/tap_channel.h"
#include "chaos/tap/tap_route.h"
#include "common/json/json.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::tap {

class TapHolder {
 public:
  struct Hooks {
    std::function<void(const record::TapMessage&)> on_message;  // passed
    std::function<void(std::int64_t point, const record::TapMessage&)>
        on_hit;  // held until release, lose
    std::function<void(std::int64_t point, const record::TapMessage&)>
        on_loss;  // as lose() or replace() ordered
    std::function<void(const std::string& why)> on_lost;
    std::function<void(pid_t)> on_guarded = nullptr;  // may be paused from now on
    // The tap has met a limit that its clients can notice.
    std::function<void(const std::string& what)> on_interference = nullptr;
  };
  // See link_watch.h.
  struct Observer {
    // The connection waits until this returns.
    std::function<void(std::int64_t link, const TapRoute&)> on_link;
    std::function<void(const json&)> on_message;
    std::function<void()> on_limit;  // no further message is reported
  };
  // Preflight where no tap answers there, or another run holds it.
  [[nodiscard]] static Result<std::unique_ptr<TapHolder>> hold(runtime::EventLoop& loop,
                                                               const std::string& name,
                                                               const std::string& control,
                                                               Hooks hooks);
  [[nodiscard]] static std::unique_ptr<TapHolder> hold(runtime::EventLoop& loop,
                                                       const std::string& name,
                                                       std::unique_ptr<TapChannel> channel,
                                                       Hooks hooks);
  ~TapHolder();
  TapHolder(const TapHolder&) = delete;
  TapHolder& operator=(const TapHolder&) = delete;

  void renew();  // the lease, for a caller that keeps the loop from running
  // The same from another thread, while this object exists. The loop notices any failure later.
  void renew_from_thread() const;

  // Of the message that was held last.
  [[nodiscard]] const TapRoute& route() const;
  // Why points may have been missed: no traffic, or traffic that it could not read. Empty if none.
  [[nodiscard]] std::string blind_spots() const;

  // The file's own points, which last as long as the lease. Call it before arm().
  void define(const std::vector<experiment::OwnPoint>& points);
  // Until the lease ends.
  void observe(Observer observer);
  // Likewise: see session_watch.h. `on_sampling`: it no longer reports every message.
  void watch_sessions(const std::string& nonce_field, std::function<void()> on_sampling);
  // The tap looks for the marks of this new operation.
  void follow(Instant requested, const std::vector<std::string>& marks);
  // Holds the `occurrence`-th message from now on that has the name `method`: a request, or an
  // answer that reports success. Once. With `own_since_us`, only the messages of followed
  // operations count that were requested at that time or later.
  void arm(std::int64_t point, const std::string& method, bool answer, std::int64_t occurrence,
           std::int64_t own_since_us = 0);
  void release(std::int64_t point);  // also one that was not hit yet
  // A request whose server has closed the connection is reported as an interference.
  void release_to_server(std::int64_t point);
  // When somebody was killed at it: a request whose sender is dead is lost, as if that had died
  // just before it wrote it.
  void release_after_kill(std::int64_t point);
  void lose(std::int64_t point);  // with its connection
  // With one of the held message's `errors`. If its connection no longer allows that, the message
  // goes on, and is reported as still held.
  void replace(std::int64_t point, record::TapError error);

  // As fault::NetworkControl.
  using Healed = std::function<void(fault::NetworkEvidence)>;
  [[nodiscard]] Status begin_fault(const fault::NetworkFault& fault);
  void end_fault(std::uint32_t id, Healed healed);

  // A machine is about to lose its power. It has the tap's server, or these ends of connections to
  // the tap. Their other ends hear nothing until end_outage() or the end of the lease resets them.
  void begin_outage(std::int64_t id, bool of_server, const std::vector<std::string>& clients);
  [[nodiscard]] bool has_confirmed_outage(std::int64_t id) const;
  void end_outage(std::int64_t id);

  // Whoever is to be paused is named first: the tap lets it go on when the lease ends.
  void guard(const ProcessFacts& process);
  void unguard(pid_t pid);

 private:
  struct State;
  explicit TapHolder(std::shared_ptr<State> state);
  std::shared_ptr<State> state_;
};

}  // namespace roulette::chaos::tap

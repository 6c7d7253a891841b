// Takes the members of a quorum below its threshold in two stages.
//
// First all victims but one go down, and an operation has to succeed: that shows the failover of
// those victims, and that each remaining member can sign. The next session must then include the
// last victim, which goes down while a tap holds the first message for it. So the survivors are
// asked even by a gateway that counts its members first.
// Invariant: each stage ends after `limit`, and the last victim is then taken down all the same.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "chaos/experiment/system_plan.h"
#include "chaos/fault/injection.h"
#include "chaos/targets/points.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::engine {

class ProbeStages {
 public:
  // All of `last.together` but `last` have been injected.
  ProbeStages(runtime::EventLoop& loop, fault::Injection& last, Duration limit);

  [[nodiscard]] bool is_over() const { return is_over_; }
  // Calls `action` once the last victim has been injected or given up.
  void afterwards(std::function<void()> action) { waiting_.push_back(std::move(action)); }
  // The caller then releases the message.
  void on_hit(const targets::Hit& hit);
  // The run is ending, so the last victim is spared.
  void give_up();

 private:
  void await_success();
  void await_session();
  void take_last_down();
  void end();

  runtime::EventLoop& loop_;
  fault::Injection& last_;
  Duration limit_;
  Instant stage_ends_, next_request_;
  std::optional<Instant> absent_since_;  // all earlier victims
  std::vector<std::pair<targets::Victim, std::uint32_t>> armed_;
  std::vector<std::function<void()>> waiting_;
  bool awaits_session_ = false, is_over_ = false;
  runtime::Timer timer_{loop_, [this] { awaits_session_ ? await_session() : await_success(); }};
};

}  // namespace roulette::chaos::engine

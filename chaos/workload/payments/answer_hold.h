// Keeps a transaction unconfirmed from its broadcast until the node's answer, if a fault waits for
// that answer. The run's miner would otherwise be quicker than a slow node.
//
// Invariant: it defers one block for a bounded time and a bounded number of answers, so a fault
// that lets every answer pass cannot stop the chain.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "chaos/record/system_files.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::workload::payments {

// Well below the node's limit of 25 unconfirmed ancestors.
inline constexpr std::uint32_t kMostDeferredAnswers = 12;

class AnswerHold {
 public:
  struct Hooks {
    // See SystemSubject::answers_until_fault().
    std::function<std::optional<std::uint64_t>(const record::TapMessage&)> answers_until_fault;
    std::function<std::int64_t()> height;
    std::function<void(bool)> defer_blocks;
  };
  AnswerHold(runtime::EventLoop& loop, Hooks hooks);

  // Every message that a tap passed, held or lost.
  void note(const record::TapMessage& message);
  // A fault may have ended connections, so the open requests may never be answered.
  void forget_requests();

 private:
  struct Broadcast {
    record::TapMessage request;
    Instant since;
  };
  [[nodiscard]] bool is_answer_awaited() const;
  void look();

  runtime::EventLoop& loop_;
  Hooks hooks_;
  std::vector<Broadcast> open_;
  bool deferring_ = false;
  std::int64_t height_ = 0;  // the next two count since that block
  std::optional<Instant> deferred_since_;
  std::uint32_t deferred_answers_ = 0;
  runtime::Timer timer_{loop_, [this] { look(); }};
};

}  // namespace roulette::chaos::workload::payments

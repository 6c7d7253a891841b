// See answer_hold.h.
#include "chaos/workload/payments/answer_hold.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "chaos/base/text/words.h"
#include "chaos/tap/message_names.h"

namespace roulette::chaos::workload::payments {
namespace {

constexpr Duration kAnswerLook = milliseconds(50);  // a fault may be armed at any time
constexpr Duration kLongestAnswer = seconds(30);    // bitcoind's rpcservertimeout
constexpr std::size_t kMostOpenBroadcasts = 256;

}  // namespace

AnswerHold::AnswerHold(runtime::EventLoop& loop, Hooks hooks)
    : loop_(loop), hooks_(std::move(hooks)) {}

void AnswerHold::note(const record::TapMessage& message) {
  const bool lost = message.never_arrived();  // it was noted before, as held
  if (std::ranges::none_of(split_at(message.method, ','), tap::may_send_transaction) ||
      (message.answer && lost))
    return;
  if (!message.answer && !lost) {
    if (open_.size() < kMostOpenBroadcasts) open_.push_back({message, loop_.now()});
    return look();
  }
  // The newest, so that a request whose answer never comes grows old.
  const auto closed = std::find_if(open_.rbegin(), open_.rend(), [&](const Broadcast& one) {
    return one.request.tap == message.tap;
  });
  if (closed != open_.rend()) open_.erase(std::next(closed).base());
  if (deferring_) ++deferred_answers_;
  look();
}

void AnswerHold::forget_requests() {
  open_.clear();
  look();
}

bool AnswerHold::is_answer_awaited() const {
  return std::ranges::any_of(open_, [this](const Broadcast& one) {
    const std::optional<std::uint64_t> answers = hooks_.answers_until_fault(one.request);
    return answers && *answers <= open_.size();
  });
}

void AnswerHold::look() {
  const Instant now = loop_.now();
  std::erase_if(open_, [&](const Broadcast& one) { return now - one.since >= kLongestAnswer; });
  if (const std::int64_t height = hooks_.height(); std::exchange(height_, height) != height) {
    deferred_since_.reset();
    deferred_answers_ = 0;
  }
  const bool defers = deferred_answers_ < kMostDeferredAnswers &&
                      now - deferred_since_.value_or(now) < kLongestAnswer && is_answer_awaited();
  if (defers && !deferred_since_) deferred_since_ = now;
  if (std::exchange(deferring_, defers) != defers) hooks_.defer_blocks(defers);
  if (!open_.empty()) timer_.arm(now + kAnswerLook);
}

}  // namespace roulette::chaos::workload::payments

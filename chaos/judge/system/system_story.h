// The story of each wrong payment of a system that is not ours: see payment_story.h.
#pragma once

#include <vector>

#include "chaos/judge/history.h"
#include "chaos/judge/payment_story.h"
#include "chaos/judge/system/who_was_paid.h"

namespace roulette::check {

// One for each finding, in their order, up to kMaxStories.
inline constexpr std::size_t kMaxStories = 20;
[[nodiscard]] std::vector<PaymentStory> stories_of(const History& history,
                                                   const system::Payments& payments,
                                                   const system::Judgement& judged);

}  // namespace roulette::check

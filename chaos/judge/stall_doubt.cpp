// See stall_doubt.h.
#include "chaos/judge/stall_doubt.h"

#include <algorithm>
#include <string_view>

namespace roulette::chaos::judge {
namespace {

constexpr std::string_view kShortStallDoubts[] = {"fault-too-late", "perhaps-paid-late"};
constexpr std::string_view kLongStallDoubts[] = {
    "balance-while-stalled", "load-fell-behind", "missed-while-stalled", "outage-unclear",
    "p99-unclear",           "probe-stalled",    "unpaid-while-stalled"};

}  // namespace

bool is_stall_doubt(const Finding& doubt) {
  return std::ranges::count(kShortStallDoubts, doubt.code) > 0 ||
         std::ranges::count(kLongStallDoubts, doubt.code) > 0 ||
         (!doubt.causes.empty() && std::ranges::all_of(doubt.causes, is_stall_doubt));
}

bool shows_long_stall(const Finding& doubt) {
  return std::ranges::count(kLongStallDoubts, doubt.code) > 0 ||
         std::ranges::any_of(doubt.causes, shows_long_stall);
}

}  // namespace roulette::chaos::judge

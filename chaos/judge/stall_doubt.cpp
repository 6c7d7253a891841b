// See stall_doubt.h.
#include "chaos/judge/stall_doubt.h"

#include <algorithm>
#include <string_view>

namespace roulette::chaos::judge {
namespace {

constexpr std::string_view kStallDoubts[] = {
    "balance-while-stalled", "fault-too-late", "load-fell-behind",
    "missed-while-stalled",  "outage-unclear", "p99-unclear",
    "perhaps-paid-late",     "probe-stalled",  "unpaid-while-stalled"};

}  // namespace

bool is_stall_doubt(const Finding& doubt) {
  return std::ranges::count(kStallDoubts, doubt.code) > 0 ||
         (!doubt.causes.empty() && std::ranges::all_of(doubt.causes, is_stall_doubt));
}

}  // namespace roulette::chaos::judge

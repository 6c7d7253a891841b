// See irreversible.h.
#include "chaos/explore/observe/irreversible.h"

#include <map>
#include <span>
#include <string>
#include <tuple>

namespace roulette::chaos::explore {
namespace {

// The last message of each sender on each way before the client has its response. One of them has
// the result, and others may have shares of it.
void mark_last_messages(std::span<Pass> passes, const Period& period) {
  std::map<std::tuple<std::string, StepKind, std::string, bool>, Pass*> last;
  for (Pass& pass : passes) {
    const bool is_message = !pass.is_call() || pass.call == "send";
    const bool is_request = pass.client && pass.kind == StepKind::Request;
    if (is_message && !is_request && !pass.point.empty() && !pass.continues &&
        pass.at_us <= period.answered_us)
      last[{pass.via, pass.kind, pass.sender, pass.client}] = &pass;
  }
  for (const auto& [way, pass] : last) pass->irreversible = true;
}

}  // namespace

void mark_irreversible(Recording& recording, const OperationShape& shape) {
  if (shape.mark_irreversible) return shape.mark_irreversible(recording);
  for (const Period& period : recording.periods) {
    if (!period.idle) mark_last_messages(recording.passes_of(period), period);
  }
}

}  // namespace roulette::chaos::explore

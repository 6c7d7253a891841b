// See tap_faults.h.
#include "chaos/targets/system/tap_faults.h"

#include <utility>

namespace roulette::chaos::targets {

Status TapFaults::begin(const fault::NetworkFault& fault) {
  const std::string& name = fault.victims.front();
  const auto tap = taps_.find(name);
  const Status begun = tap == taps_.end() ? Error{ErrorKind::Refused, "its lease has ended"}
                                          : tap->second->begin_fault(fault);
  if (!begun) return begun.error().with_context("tap " + name);
  victims_[fault.id] = name;
  return {};
}

void TapFaults::end(std::uint32_t id, std::function<void(fault::NetworkEvidence)> healed) {
  const auto tap = taps_.find(victims_.extract(id).mapped());
  if (tap != taps_.end()) return tap->second->end_fault(id, std::move(healed));
  loop_.post([report = std::move(healed)] {
    report({.method = "tap", .problem = "the run ended before the fault did"});
  });
}

}  // namespace roulette::chaos::targets

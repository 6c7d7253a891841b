// See client_proof.h.
#include "chaos/judge/client_proof.h"

#include <string>

#include "chaos/fault/client_control.h"

namespace roulette::chaos::judge {

std::optional<Finding> client_fault_defect(
    const FaultRecord& fault, const std::function<std::vector<const ClientRequest*>()>& requests) {
  const auto* kind = dynamic_cast<const fault::RequestingFault*>(fault::find_fault(fault.signal));
  if (kind == nullptr) return std::nullopt;
  fault::RequestsByKey named;
  for (const std::string& key : fault.seen.list(fault::kSeenKeys)) named[key];
  for (const ClientRequest* one : requests()) {
    const auto found = named.find(one->key);
    if (found == named.end() || one->get() || one->conflict()) continue;
    found->second.push_back(
        {one->intent, one->invoked_us, one->answered_us, one->answered, one->status, one->outcome});
  }
  const auto defect = kind->history_defect(fault, named);
  if (!defect) return std::nullopt;
  return Finding(defect->code);
}

}  // namespace roulette::chaos::judge

// The proof of a client's fault by the client's history (chaos/fault/client_control.h).
//
// Invariant: it adds to the proof that a list of checkers already has, and never replaces it.
#pragma once

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "chaos/fault/client_control.h"
#include "chaos/judge/checker.h"
#include "chaos/judge/client_record.h"

namespace roulette::chaos::judge {

// Nothing for a fault that sends no operation itself.
[[nodiscard]] std::optional<Finding> client_fault_defect(
    const FaultRecord& fault, const std::function<std::vector<const ClientRequest*>()>& requests);

// `requests` is a member of the list's records.
template <class Request>
void prove_client_faults(CheckerList& list, const scratch::Stored<Request>& requests) {
  list.prove = [&requests, others = std::move(list.prove),
                by_key = scratch::Index<scratch::Text, std::vector<const ClientRequest*>>()](
                   const FaultRecord& fault) mutable {
    if (std::optional<Finding> defect = others(fault)) return defect;
    return client_fault_defect(fault, [&] {
      if (by_key.empty()) {
        for (const Request& one : requests) by_key[one.key].push_back(&one);
      }
      const std::vector<std::string> keys = fault.seen.list(fault::kSeenKeys);
      std::vector<const ClientRequest*> named;
      for (const std::string& key : std::set(keys.begin(), keys.end())) {
        for (const ClientRequest* one : by_key[key]) named.push_back(one);
      }
      return named;
    });
  };
}

}  // namespace roulette::chaos::judge

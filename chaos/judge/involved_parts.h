// Which parts of a user's own system take part in an operation (docs/audit/verdict.md, "Strength").
//
// Invariant: being listed under `parts` is not enough. The records or the addresses in the file
// must connect a part with the operations, so a part that does take part can be missing here.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <utility>

#include "chaos/judge/checker.h"
#include "chaos/judge/client_record.h"
#include "chaos/judge/witness_replies.h"

namespace roulette::chaos::judge {

// `requests` may be unset. `hold_us`: for how long after a part's return the workload itself keeps
// operations from completing, or 0.
[[nodiscard]] std::set<std::string> involved_parts(const RunRecords& records,
                                                   const Rows<ClientRequest>& requests,
                                                   std::int64_t hold_us = 0,
                                                   const WitnessReplies& witness = {});

// Lets the effects of faults on `requests`, a member of the list's records, count as evidence.
template <class Request>
void involve_parts_by(CheckerList& list, const scratch::Stored<Request>& requests,
                      std::int64_t hold_us = 0, std::function<WitnessReplies()> witness = {}) {
  list.involved = [&records = *list.records, &requests, hold_us, replies = std::move(witness)] {
    const auto rows = [&requests](const auto& take) {
      for (const Request& one : requests) take(one);
    };
    return involved_parts(records, rows, hold_us, replies ? replies() : WitnessReplies());
  };
}

}  // namespace roulette::chaos::judge

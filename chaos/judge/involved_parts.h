// Which parts of a user's own system take part in an operation (docs/INVARIANTS.md, "Strength").
//
// Invariant: being listed under `parts` is not enough. The records or the addresses in the file
// must connect a part with the operations, so a part that does take part can be missing here.
#pragma once

#include <set>
#include <string>

#include "chaos/judge/checker.h"
#include "chaos/judge/client_record.h"

namespace roulette::chaos::judge {

// `requests` may be unset.
[[nodiscard]] std::set<std::string> involved_parts(const RunRecords& records,
                                                   const Rows<ClientRequest>& requests);

// Lets the effects of faults on `requests`, a member of the list's records, count as evidence.
template <class Request>
void involve_parts_by(CheckerList& list, const scratch::Stored<Request>& requests) {
  list.involved = [&records = *list.records, &requests] {
    return involved_parts(records, [&requests](const auto& take) {
      for (const Request& one : requests) take(one);
    });
  };
}

}  // namespace roulette::chaos::judge

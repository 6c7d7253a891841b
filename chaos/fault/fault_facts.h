// What was done to one victim of a fault and what was seen of it: the fields of its line in
// faults.ndjson (docs/reference/records.md) from which its kind proves it. Times are monotonic.
#pragma once

#include <string>

#include "chaos/fault/fault.h"
#include "chaos/record/fault_line.h"
#include "common/base/time.h"

namespace roulette::chaos::fault {

using record::FaultFacts;
using record::Seen;

// While a message or a call is held, the timers of its sender run on. A fault that comes later than
// this after its point has met another state: many clients give up after 5 s.
inline constexpr Duration kLatestAfterPoint = seconds(4);

struct ProofTerms {
  // Whether the target reports how a process ended. Before Linux 6.15 only its parent can.
  bool exit_status = false;
  std::string group;     // of the victim: its role in a cluster
  bool recovers = true;  // false under `recover: {how: none}`
};

struct ProofDefect {
  const char* code;        // of a finding
  std::string doubt = {};  // its argument of that name, if it has one
};

}  // namespace roulette::chaos::fault

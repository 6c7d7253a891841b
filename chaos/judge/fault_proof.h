// Whether the records prove a fault (rule fault-proof): by the proof of its kind (chaos/fault), and
// by what the tool's log and the taps recorded of it.
//
// Invariant: a record's own `proven` is never believed. Each proof returns why the records do not
// show the fault, and nothing when they do.
#pragma once

#include <optional>
#include <string>

#include "chaos/fault/fault_kind.h"
#include "chaos/judge/run_records.h"

namespace roulette::chaos::judge {

// False for a name that the table of faults does not have.
[[nodiscard]] bool has_effect(const FaultRecord& fault, fault::FaultEffect effect);
[[nodiscard]] inline bool pauses_victim(const FaultRecord& fault) {
  return has_effect(fault, fault::FaultEffect::Pauses);
}
[[nodiscard]] inline bool hits_message(const FaultRecord& fault) {  // of a tap, and no process
  return has_effect(fault, fault::FaultEffect::Message);
}
[[nodiscard]] inline bool hits_workload(const FaultRecord& fault) {  // or its clients
  return has_effect(fault, fault::FaultEffect::Workload);
}
[[nodiscard]] inline bool takes_nothing_down(const FaultRecord& fault) {
  return hits_message(fault) || hits_workload(fault);
}
[[nodiscard]] bool hits_network(const FaultRecord& fault);
// It takes its victim out for a time, and no new process is started.
[[nodiscard]] inline bool keeps_running(const FaultRecord& fault) {
  return pauses_victim(fault) || hits_network(fault);
}

// For a child of the tool, whose exit status the kernel reported.
[[nodiscard]] std::optional<Finding> proof_defect(const FaultRecord& fault);
// For any other process. Only its parent learns how it died, so the proof is that it was there, was
// signalled and is gone. A fault at a message needs the tap's record of that message, and must
// neither have missed the instance that sent it nor have come long after it.
[[nodiscard]] std::optional<Finding> observed_defect(const RunRecords& records,
                                                     const FaultRecord& fault);

}  // namespace roulette::chaos::judge

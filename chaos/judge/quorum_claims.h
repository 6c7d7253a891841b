// What plug-ins tell each other about a quorum. Both structs with functions are registry entries.
//
// Invariant: the rules about a quorum are written once, whichever workload has one.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "chaos/judge/checker.h"
#include "chaos/judge/client_record.h"

namespace roulette::chaos::judge {

inline constexpr char kQuorumEntry[] = "quorum";

// An operation that cannot succeed without a new signature of the quorum.
struct QuorumOperation {
  ClientRequest request;  // its first that left; `answered_us` is when it succeeded or was given up
  bool succeeded = false;
  bool awaited_run = false;  // it needed something that the run held back, such as a block
};

// For a workload that has a quorum behind its service. `operations`: in the order of their
// requests.
struct QuorumClaims {
  void (*state)(const RunRecords& records, const std::vector<QuorumOperation>& operations,
                Assessment& out) = nullptr;
};

// Those that must pass. An optional probe that yields no evidence is a doubt all the same.
[[nodiscard]] inline std::vector<std::string> required_of_quorum(
    const experiment::Experiment& experiment) {
  std::vector<std::string> out{"quorum-continuity"};
  const bool optional = experiment.sequence && experiment.sequence->optional;
  for (const experiment::FaultRule& rule : experiment.faults) {
    if (!optional && !rule.probe.empty() && std::ranges::count(out, rule.probe) == 0)
      out.push_back(rule.probe);
  }
  return out;
}

// A fault that was to give the members new shares.
struct Resharing {
  const FaultRecord* fault = nullptr;
  std::vector<std::string> removes;
  bool is_complete = false;  // then `fault` has a `ready_us`
  std::int64_t undone_us = kForever;
};
struct Resharings {
  std::vector<Resharing> (*of)(const RunRecords& records) = nullptr;
};

}  // namespace roulette::chaos::judge

// The calls that a run passed only after a fault, and that the observation does not have: those of
// a recovery, a failover or a fee bump.
//
// Invariant: such a call is left out only if it changes nothing and belongs to no operation, or if
// the tool may have made it. Of a restarted process's syncs and renames, only the first few of each
// kind of file are read.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "chaos/explore/observe/observation.h"

namespace roulette::chaos::explore {

struct ProvokedStep {
  // Its `senders` are the parts that were seen to use its tap. For a write within a transaction it
  // is the commit, `after` that write.
  Step step;
  std::set<std::size_t> rules;  // the indexes of the faults that it followed
};

struct TapUses {
  std::set<std::string> own;      // the run's own calls pass them
  std::set<std::string> standby;  // any part that has used another tap may fail over to them
};

[[nodiscard]] Result<std::vector<ProvokedStep>> read_provoked(const std::string& run_dir,
                                                              const experiment::SystemPlan& system,
                                                              const Observation& observation,
                                                              const OperationShape& shape,
                                                              const TapUses& taps);

}  // namespace roulette::chaos::explore

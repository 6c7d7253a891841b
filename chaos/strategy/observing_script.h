// Drives the run without faults that an exploration starts with: one operation to warm up, then a
// few more, one at a time, between idle periods. read_observation() interprets its records.
//
// Invariant: an operation counts as observed only if it completed. If one does not, the run cannot
// pass.
#pragma once

#include "chaos/run/run.h"

namespace roulette::system {
class SystemSubject;
}

namespace roulette::chaos {

class ObservingScript final : public RunScript {
 public:
  // `experiment` has `observe: true` and no faults. Its `duplicate_share` and `conflict_share`
  // should be 0; its clients, rate and duration are not used.
  ObservingScript(Experiment experiment, const RunSettings& settings);

  [[nodiscard]] Result<UnderTest> make(RunFolder& folder) override;
  [[nodiscard]] Status drive(const StartedRun& run) override;

 private:
  Experiment experiment_;
  BinaryOptions binaries_;
  bool keep_;
  system::SystemSubject* subject_ = nullptr;  // both belong to the run
  Workload* workload_ = nullptr;
};

}  // namespace roulette::chaos

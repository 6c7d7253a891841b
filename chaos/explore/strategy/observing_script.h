// Drives the run without faults that an exploration starts with: one operation to warm up, then a
// few more, one at a time, between idle periods. read_observation() interprets its records.
//
// Invariant: an operation counts as observed only if it completed. If one does not, the run cannot
// pass.
#pragma once

#include "chaos/engine/run.h"
#include "chaos/explore/workload_cells.h"

namespace roulette::chaos::targets {
class SystemSubject;
}  // namespace roulette::chaos::targets

namespace roulette::chaos::explore {

class ObservingScript final : public engine::RunScript {
 public:
  // `experiment` has `observe: true` and no faults. Its `duplicate_share` and `conflict_share`
  // should be 0; its clients, rate and duration are not used. `cells` must outlive the script.
  ObservingScript(experiment::Experiment experiment, const WorkloadCells& cells,
                  const engine::RunSettings& settings);

  [[nodiscard]] Result<workload::UnderTest> make(engine::RunFolder& folder) override;
  [[nodiscard]] Status drive(const engine::StartedRun& run) override;

 private:
  experiment::Experiment experiment_;
  const WorkloadCells& cells_;
  engine::FlagValues subject_flags_;
  bool keep_;
  targets::SystemSubject* subject_ = nullptr;  // both belong to the run
  workload::Workload* workload_ = nullptr;
};

}  // namespace roulette::chaos::explore

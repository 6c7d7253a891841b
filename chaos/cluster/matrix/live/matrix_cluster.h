// One cluster's life in the matrix, as the script of a run: the engine starts the cluster, this
// measures it and hands it to the cells, and the engine ends and judges it.
//
// Invariant: the run is judged once, after the cells; whatever is found counts for every cell of
// this life. What a cell does is in cell_run.h.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "chaos/cluster/matrix/live/stranger.h"
#include "chaos/cluster/target/session.h"
#include "chaos/cluster/target/session_watch.h"
#include "chaos/engine/run.h"
#include "chaos/experiment/prng.h"

namespace roulette::chaos::cluster {

class MatrixCluster final : public engine::RunScript {
 public:
  struct Options {
    ClusterPlan plan;
    Binaries binaries;
    std::uint64_t seed = 1;
    std::size_t first_starts = 0;  // signers that are not started yet
    bool expects_refusal = false;  // a cell will leave no quorum: safe-refusal must be judged
  };
  // `cells` is called once the cluster is up and its undisturbed payments are measured.
  MatrixCluster(const Options& options, std::function<void()> cells);

  [[nodiscard]] const experiment::Experiment& experiment() const { return experiment_; }
  [[nodiscard]] Result<workload::UnderTest> make(engine::RunFolder& folder) override;
  [[nodiscard]] Status drive(const engine::StartedRun& run) override;

  // ---- for cells, during drive() ----
  [[nodiscard]] bool interrupted() const { return run_->stopped(); }
  [[nodiscard]] ClusterSession& session() { return *s_; }
  [[nodiscard]] engine::Load& load() { return run_->load; }
  [[nodiscard]] engine::FaultEngine& faults() { return run_->faults; }
  [[nodiscard]] SessionWatch& watch() { return *watch_; }
  [[nodiscard]] experiment::Prng& prng() { return prng_; }
  [[nodiscard]] const ClusterPlan& plan() const { return cluster_plan(experiment_); }
  // Made on first use; null when it cannot be.
  [[nodiscard]] Stranger* stranger();
  // quorum-continuity: max(2 s, 20 x the undisturbed p99); here of this life's beginning.
  [[nodiscard]] Duration bound() const { return bound_; }
  // Waits until `done` or the limit; false also when the matrix was interrupted.
  [[nodiscard]] bool wait(const std::function<bool()>& done, Duration limit);
  void pause(Duration time);
  [[nodiscard]] std::uint32_t next_fault_id() { return ++fault_id_; }
  // Whom hits are told to; null: whoever passes a point goes on.
  void watch_points(targets::PointWatcher* points) { s_->victims->watch(&run_->faults, points); }
  // Signers whose first start is still to come.
  [[nodiscard]] std::set<ProcessName>& unstarted() { return unstarted_; }
  [[nodiscard]] Status start_process(ProcessName name);
  [[nodiscard]] std::vector<ProcessName> alive(Role role) const;
  // Whether every process that has been started serves.
  [[nodiscard]] bool everyone_serves() const;
  // Mines and waits until nothing is pending in the books.
  [[nodiscard]] bool settle(Duration limit);
  [[nodiscard]] bool mine(std::uint32_t blocks);

 private:
  [[nodiscard]] Status measure_undisturbed();
  void drain();
  void quiet_end();

  Options options_;
  std::function<void()> cells_;
  experiment::Experiment experiment_;
  experiment::Prng prng_;
  ClusterSession* s_ = nullptr;  // the run owns it
  const engine::StartedRun* run_ = nullptr;
  std::unique_ptr<SessionWatch> watch_;
  std::unique_ptr<Stranger> stranger_;
  std::set<ProcessName> unstarted_;
  Duration bound_{};
  std::uint32_t fault_id_ = 0;
};

}  // namespace roulette::chaos::cluster

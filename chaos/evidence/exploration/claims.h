// Compares what explore.json claims with runs that were judged again. It does not plan.
//
// Invariant: if no function here reports anything for any run, every held cell was injected as its
// labels say, with proof, in a run of the explored file that passed. If the verdict is then `pass`
// and Caveats::against_pass is empty, no required cell (required_cells.h) was left out, and no run
// left a lasting doubt.
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "chaos/evidence/bundle.h"
#include "chaos/evidence/exploration/exploration_bundle.h"
#include "chaos/evidence/exploration/logged_runs.h"
#include "chaos/evidence/exploration/required_cells.h"
#include "chaos/explore/retry_pauses.h"
#include "chaos/explore/untried_calls.h"

namespace roulette::chaos::evidence {

class Claims {
 public:
  // `exploration` and `explored` must outlive it. `scope` is that of `explored`.
  Claims(const explore::Exploration& exploration, const experiment::Experiment& explored,
         const experiment::ExploreScope& scope);
  Claims(const Claims&) = delete;
  Claims& operator=(const Claims&) = delete;

  // Each returns the claims that are false, as sentences.
  // A cell or a finding must name a run with the right verdict.
  [[nodiscard]] std::vector<std::string> check_references() const;
  // Each cell must be within the scope and truly labelled, and none that is required may be
  // missing.
  [[nodiscard]] std::vector<std::string> check_cells();
  // `run` is the consistent result for runs[index], and `records` is its folder.
  [[nodiscard]] std::vector<std::string> check_run(std::size_t index, const Verification& run,
                                                   const std::filesystem::path& records);
  // Part of check_run(): other runs cannot make up for a lasting doubt.
  [[nodiscard]] std::vector<std::string> check_doubts(std::size_t index,
                                                      const judge::Verdict& verdict);
  // Part of check_run(), for the last run of a pass: it must restart every part, and hold no cell.
  // `proven`: the indexes of its proven faults.
  [[nodiscard]] std::vector<std::string> check_closing(const explore::RunEntry& entry,
                                                       const std::set<std::uint64_t>& proven,
                                                       std::uint32_t load_s) const;
  // Part of check_run(): what followed a held cell that needs second faults.
  void take_recovery(const explore::Cell& first, const std::vector<explore::Step>& recovery);
  // Part of check_run(): each call that a fault provoked, and each lease, must have its cells.
  [[nodiscard]] std::vector<std::string> check_lessons(const explore::RunEntry& entry,
                                                       const std::filesystem::path& records);
  // After all runs: each recovery must have its second faults.
  [[nodiscard]] std::vector<std::string> check_recoveries();
  // After all runs: a pass must say what they have left untested, and what they waived.
  [[nodiscard]] std::vector<std::string> check_untested();
  // After all runs: a run without records could have failed, unless `logged` says otherwise.
  void weigh_errors(const std::vector<LoggedTrial>& logged);

  void withhold_pass(const std::string& why);

  // Of the checks so far.
  [[nodiscard]] const Caveats& caveats() const { return caveats_; }

 private:
  void take_lacking(const std::vector<std::string>& lacking, std::vector<std::string>& out);
  void check_pauses(std::vector<std::string>& out);
  void check_held(const explore::Cell& cell, const explore::RunEntry& entry,
                  const Verification& run, const std::filesystem::path& records,
                  std::vector<std::string>& out);

  const explore::Exploration& exploration_;
  const experiment::Experiment& explored_;
  const experiment::ExploreScope scope_;  // as its version and its approval had it
  std::vector<std::string> later_kinds_;  // that the file allows, and this version did not have
  const explore::WorkloadCells workload_ = explore::workload_cells(explored_);
  const RequiredCells required_{exploration_, explored_, scope_, workload_};
  std::map<std::string, std::vector<std::string>> lacking_after_;  // by cell; none is empty
  // These three by the runs so far.
  std::string untested_ = explore::first_untested(workload_, scope_, exploration_.version);
  explore::UntriedCalls untried_calls_{exploration_.cells};
  explore::RetryPauses retry_pauses_;
  std::vector<std::string> waivers_;
  Caveats caveats_;
};

}  // namespace roulette::chaos::evidence

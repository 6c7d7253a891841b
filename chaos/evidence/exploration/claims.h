// Compares what explore.json claims with runs that were judged again. It does not plan.
//
// Invariant: if no function here reports anything for any run, every held cell was injected as its
// labels say, with proof, in a sound run of the explored file. A pass also needs an empty
// Caveats::against_pass. Whether the listed cells are all that the planner made is not checked.
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include "chaos/evidence/bundle.h"
#include "chaos/evidence/exploration/exploration_bundle.h"
#include "chaos/evidence/exploration/logged_runs.h"
#include "chaos/explore/workload_cells.h"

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
  // Each cell must be within the scope and truly labelled.
  [[nodiscard]] std::vector<std::string> check_cells();
  // `run` is the consistent result for runs[index], and `records` is its folder.
  [[nodiscard]] std::vector<std::string> check_run(std::size_t index, const Verification& run,
                                                   const std::filesystem::path& records);
  // Part of check_run(): other runs cannot make up for a lasting doubt.
  [[nodiscard]] std::vector<std::string> check_doubts(std::size_t index,
                                                      const judge::Verdict& verdict);
  // After all runs: a pass must say what they have left untested, and what they waived.
  [[nodiscard]] std::vector<std::string> check_untested();
  // After all runs: a run without records could have failed, unless `logged` says otherwise.
  void weigh_errors(const std::vector<LoggedTrial>& logged);

  void withhold_pass(const std::string& why);

  // Of the checks so far. Older: by the version of explore.json, or by the rules of a run.
  [[nodiscard]] bool is_older() const { return is_older_; }
  [[nodiscard]] const Caveats& caveats() const { return caveats_; }

 private:
  // `what` is false under today's rules. An older release may have been right under its own.
  void object(const std::string& what, std::vector<std::string>& out);
  void check_as_current(std::size_t index, const Verification& run,
                        const std::filesystem::path& records, std::vector<std::string>& out);

  const explore::Exploration& exploration_;
  const experiment::Experiment& explored_;
  const experiment::ExploreScope scope_;
  const explore::WorkloadCells workload_ = explore::workload_cells(explored_);
  // These by the runs so far.
  bool is_older_ = exploration_.older.has_value();
  std::string untested_ = explore::first_untested(workload_, scope_);
  std::vector<std::string> waivers_;
  Caveats caveats_;
};

}  // namespace roulette::chaos::evidence

// The system calls that recoveries were seen to make, and at which no cell has killed their part.
//
// Invariant: a pass names each part that has one.
#pragma once

#include <cstdint>
#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include "chaos/explore/run_lessons.h"

namespace roulette::chaos::explore {

// For "Not covered": the untried calls of one run at which none of these cells ends. Names may be
// random, so only a few are named.
[[nodiscard]] std::vector<std::string> untried_call_sentences(const RunLessons& lessons,
                                                              const std::vector<Cell>& cells);
// The sentence of those that this cell makes untrue; empty if there is none.
[[nodiscard]] std::string sentence_outdated_by(const Cell& cell);

// Of all runs with binding lessons. The cells are those of the finished plan.
class UntriedCalls {
 public:
  explicit UntriedCalls(const std::vector<Cell>& cells) : cells_(cells) {}

  void add(const RunLessons& lessons);
  // Sorted, for Exploration::untried_recoveries.
  [[nodiscard]] std::vector<std::string> parts() const;
  // What untried_call_sentences() cannot know from one run.
  [[nodiscard]] std::vector<std::string> sentences() const;
  // They prevent a pass: see AllRepairs::lacks_kill().
  [[nodiscard]] std::vector<Cell> gaps() const;

 private:
  [[nodiscard]] std::vector<Step> hit_only_when_ready() const;
  [[nodiscard]] std::vector<Repair> missed_repairs() const;

  const std::vector<Cell>& cells_;
  std::set<std::string> parts_;
  std::set<std::string> late_;  // sentences
  std::vector<Step> like_operations_;
  std::vector<CellTrigger> early_hits_;
  AllRepairs repairs_;
};

// For an exploration in this folder, whose last run has just made it a pass. Until then, a later
// run could give such a call its cell. If it returns gaps, it has named nothing.
[[nodiscard]] std::vector<Cell> name_untried_calls(const experiment::Experiment& explored,
                                                   const WorkloadCells& workload,
                                                   const std::filesystem::path& folder,
                                                   Exploration& exploration);

}  // namespace roulette::chaos::explore

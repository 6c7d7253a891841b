// What the terminal, the report, JUnit and the live page all say about an exploration.
//
// Invariant: the cells of the search are counted apart from those of the plan, and a run that is
// under way is counted in no result.
#pragma once

#include <string>
#include <vector>

#include "chaos/explore/record/exploration.h"

namespace roulette::chaos::view {

// ---- the result ----

// The three lines of the first screen. `tested` has no period, so that limits_of() can follow.
struct ResultLines {
  std::string happened, tested, next;
};
[[nodiscard]] ResultLines result_lines_of(const explore::Exploration& exploration);
// The result in one sentence, with limits_of() and without a period.
[[nodiscard]] std::string summary_of(const explore::Exploration& exploration);
// "; the search held 12 of 15 further cells", and the next two; empty without any.
[[nodiscard]] std::string limits_of(const explore::Exploration& exploration);
// "; 2 kinds of fault SKIPPED: lag, evict"
[[nodiscard]] std::string skipped_words(const std::vector<std::string>& kinds);
// "; parts NOT HIT: db; threshold not tested"
[[nodiscard]] std::string untested_words(const explore::Exploration& exploration);
// The runs and time that it took, why it ended, and the time that is left.
[[nodiscard]] std::string effort_of(const explore::Exploration& exploration);
// Sentences: what has no cell, and what could not be observed.
[[nodiscard]] std::vector<std::string> not_covered(const explore::Exploration& exploration);
// The cells of the plan that were tried without a result, each with its reason.
[[nodiscard]] std::vector<std::string> undecided_cells(const explore::Exploration& exploration);
// The results of the cells that a pass needs.
[[nodiscard]] std::vector<record::CellResult> planned_results(
    const explore::Exploration& exploration);
// What one status says about a cell, for a legend.
[[nodiscard]] const char* meaning_of(record::CellStatus status);

// ---- findings ----

// Its invariant, or its code where it has none.
[[nodiscard]] const std::string& name_of(const explore::ExplorationFinding& finding);
// The run that shows a finding best: the shortest.
[[nodiscard]] const std::string& run_of(const explore::ExplorationFinding& finding);
// What happened: the summary of its run, its text and its decisive step, with short hashes.
[[nodiscard]] std::string explanation_of(const explore::Exploration& exploration,
                                         const explore::ExplorationFinding& finding);
// How a finding relates to its cells, with its rate: the sentence before the list of them.
[[nodiscard]] std::string cause_of(const explore::Exploration& exploration,
                                   const explore::ExplorationFinding& finding);
// The sentence before the list of `also_cells`; empty if no later run failed alike.
[[nodiscard]] std::string recurrence_of(const explore::ExplorationFinding& finding);
// The sentence of each of these cells.
[[nodiscard]] std::vector<std::string> sentences_of(const explore::Exploration& exploration,
                                                    const std::vector<std::string>& ids);
// Runs that failed and have no finding. Those that repeat or shrink a finding are left out.
[[nodiscard]] std::vector<explore::RunEntry> unexplained_failures(
    const explore::Exploration& exploration);

// ---- text ----

// With a period at its end.
[[nodiscard]] std::string as_sentence(const std::string& text);
// With hashes and addresses cut to their first characters. The records have them in full.
[[nodiscard]] std::string with_short_hashes(const std::string& text);

}  // namespace roulette::chaos::view

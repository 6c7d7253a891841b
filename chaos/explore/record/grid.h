// What the terminal, the report and the live page all show of an exploration: its cells as rows
// and columns, and its sentences.
//
// Invariant: every cell is in exactly one square, and a square shows the gravest of its cells.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "chaos/explore/record/exploration.h"

namespace roulette::chaos::explore {

struct Square {
  std::string column;  // "SIGKILL sender"
  record::CellStatus status = record::CellStatus::Exercised;
  std::vector<std::size_t> cells;  // indices into Exploration::cells, the gravest first
};

struct GridRow {
  std::string point;
  std::vector<Square> squares;  // those with a cell, in the order of the columns

  [[nodiscard]] const Square* at(const std::string& column) const;
};

struct Grid {
  std::vector<std::string> columns;  // of `rows`; those of one fault are side by side
  std::vector<GridRow> rows;
  // "(any time)", "(chain)": they share few columns with other rows, so they are shown as lists.
  std::vector<GridRow> without_point;
};

[[nodiscard]] Grid grid_of(const Exploration& exploration);

// The result in one sentence, without a period.
[[nodiscard]] std::string summary_of(const Exploration& exploration);
// "; 2 kinds of fault SKIPPED: lag, evict", to follow a result; empty without any.
[[nodiscard]] std::string skipped_words(const std::vector<std::string>& kinds);
// "; parts NOT HIT: db; threshold not tested", likewise.
[[nodiscard]] std::string untested_words(const Exploration& exploration);
// The runs and time that it took, why it ended, and the time that is left.
[[nodiscard]] std::string effort_of(const Exploration& exploration);
// With a period at its end.
[[nodiscard]] std::string as_sentence(const std::string& text);
// With hashes and addresses cut to their first characters. The records have them in full.
[[nodiscard]] std::string with_short_hashes(const std::string& text);
// What one status says about a cell, for a legend.
[[nodiscard]] const char* meaning_of(record::CellStatus status);
// Its invariant, or its code where it has none.
[[nodiscard]] const std::string& name_of(const ExplorationFinding& finding);
// What happened: the summary of its run, its text and its decisive step, with short hashes.
[[nodiscard]] std::string explanation_of(const Exploration& exploration,
                                         const ExplorationFinding& finding);
// How a finding relates to its cells, with its rate: the sentence before the list of them.
[[nodiscard]] std::string cause_of(const Exploration& exploration,
                                   const ExplorationFinding& finding);
// The sentence before the list of `also_cells`; empty if no later run failed alike.
[[nodiscard]] std::string recurrence_of(const ExplorationFinding& finding);
// The sentence of each of these cells.
[[nodiscard]] std::vector<std::string> sentences_of(const Exploration& exploration,
                                                    const std::vector<std::string>& ids);
// The run that shows a finding best: the shortest.
[[nodiscard]] const std::string& run_of(const ExplorationFinding& finding);
// Runs that failed and have no finding yet. Those that repeat or shrink a finding are left out.
[[nodiscard]] std::vector<RunEntry> unexplained_failures(const Exploration& exploration);
// Sentences: what has no cell, and what could not be observed.
[[nodiscard]] std::vector<std::string> not_covered(const Exploration& exploration);

}  // namespace roulette::chaos::explore

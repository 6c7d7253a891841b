// A comparison in sentences and tables, for the terminal and for its page.
//
// Invariant: a sentence calls one variant better than another only by ranking_of() (statistics.h).
#pragma once

#include <string>
#include <vector>

#include "chaos/engine/comparison/comparison.h"

namespace roulette::chaos::engine {

// Of a variant other than the reference, without a full stop.
[[nodiscard]] std::string ranking_words(const Comparison& comparison,
                                        const VariantFigures& variant);
// The result, in one sentence for each variant besides the reference.
[[nodiscard]] std::string conclusion_of(const Comparison& comparison);
[[nodiscard]] std::string sentence_of(const Comparison& comparison, const VariantFigures& variant);
// The load, how its rate was found, and what limits the figures.
[[nodiscard]] std::vector<std::string> conditions_of(const Comparison& comparison);

struct FigureTable {
  std::string caption;
  std::vector<std::vector<std::string>> rows;  // the first has the headings
};
[[nodiscard]] FigureTable count_table(const Comparison& comparison);
[[nodiscard]] FigureTable outage_table(const Comparison& comparison);
[[nodiscard]] FigureTable latency_table(const Comparison& comparison);
// It has only its headings if there is just one kind of fault.
[[nodiscard]] FigureTable fault_table(const Comparison& comparison);

// All of the above, for a terminal of 100 columns.
[[nodiscard]] std::string comparison_table(const Comparison& comparison);

}  // namespace roulette::chaos::engine

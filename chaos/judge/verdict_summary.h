// The sentences about a verdict's coverage, outages and rules that the terminal and the views
// share.
//
// Invariant: display only. Each line is plain text without a final period or newline.
#pragma once

#include <string>
#include <vector>

#include "chaos/judge/verdict.h"

namespace roulette::check {

[[nodiscard]] std::vector<std::string> coverage_lines(const Verdict& verdict);
// One for each of `Verdict::objectives`: "proven faults: 3 (at least 2): met".
[[nodiscard]] std::vector<std::string> objective_lines(const Verdict& verdict);
// One for each of `Verdict::outages`.
[[nodiscard]] std::vector<std::string> outage_lines(const Verdict& verdict);
// Empty where every request in the two figures was answered.
[[nodiscard]] std::string unanswered_line(const Quantiles& undisturbed, const Quantiles& disturbed);
// Both results and the reasons of `Verdict::other`; none without it.
[[nodiscard]] std::vector<std::string> other_result_lines(const Verdict& verdict);

}  // namespace roulette::check

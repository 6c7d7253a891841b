// The first violation of a run as a timeline across processes.
//
// Invariant: each moment stands in a record and names it; nothing is judged here.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "chaos/judge/verdict.h"

namespace roulette::chaos::evidence::programme {

struct Moment {
  std::int64_t t_us = 0;  // of the run's clock; 0: a record without one
  std::string process, text, where;
};

// Empty where nothing was violated.
[[nodiscard]] std::string first_violation(const judge::Verdict& verdict);
// Every record of the withdrawal that the first violation names, with its fields, in the order of
// time. Empty where the run has no ledger, or the violation names no withdrawal.
[[nodiscard]] std::vector<Moment> records_of(const std::string& run_dir,
                                             const judge::Verdict& verdict);
// The first of the verdict's own timelines, in plain words; without one, `records_of`.
[[nodiscard]] std::vector<Moment> timeline_of(const std::string& run_dir,
                                              const judge::Verdict& verdict);
// What the finding's own timeline supports, which may be no remedy at all.
[[nodiscard]] std::string remedy_in(const judge::Verdict& verdict, const judge::Finding& finding);

}  // namespace roulette::chaos::evidence::programme

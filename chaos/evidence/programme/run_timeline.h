// The first violation of a run as a timeline across processes.
//
// Invariant: each moment comes from a record, which it names; nothing is judged here.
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

// An optional entry in the registry, for a plug-in whose records can explain a violation.
struct RecordTracer {
  // The records that concern the violation, in the order of time. Empty for another system's run.
  std::vector<Moment> (*trace)(const std::string& run_dir, const judge::Finding& found) = nullptr;
};

// Empty where nothing was violated.
[[nodiscard]] std::string first_violation(const judge::Verdict& verdict);
// The records of the first violation, with their fields. Empty unless a RecordTracer finds some.
[[nodiscard]] std::vector<Moment> records_of(const std::string& run_dir,
                                             const judge::Verdict& verdict);
// The first of the verdict's own timelines, in plain words; without one, `records_of`.
[[nodiscard]] std::vector<Moment> timeline_of(const std::string& run_dir,
                                              const judge::Verdict& verdict);
// What the finding's own timeline supports, which may be no remedy at all.
[[nodiscard]] std::string remedy_in(const judge::Verdict& verdict, const judge::Finding& finding);

}  // namespace roulette::chaos::evidence::programme

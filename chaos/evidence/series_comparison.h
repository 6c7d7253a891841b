// Compares the runs of an exploration or a canary with each other, from their own records.
//
// Invariant: it does not rely on what a run has copied from earlier ones, so it also finds what an
// earlier release did not compare, or what a run left out.
#pragma once

#include <map>
#include <string>

#include "chaos/evidence/bundle_files.h"
#include "chaos/judge/run_judge.h"

namespace roulette::chaos::evidence {

class SeriesComparison {
 public:
  // Takes the next run. Returns what it did wrong to earlier ones, unless its verdict is `fail`
  // anyway. `run` is unique, and what the result calls it.
  [[nodiscard]] std::string take(const std::string& run, const Derived& derived);

 private:
  std::map<std::string, judge::SeriesCheck> checks_;  // by the key of the judge
};

}  // namespace roulette::chaos::evidence

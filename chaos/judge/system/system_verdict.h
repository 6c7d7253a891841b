// Moved.
#pragma once

#include "chaos/judge/checker.h"

namespace roulette::check {

inline Result<JudgedRun> judge_system_records(const std::string& run_dir,
                                              const chaos::Experiment& experiment,
                                              const RunFacts& facts) {
  return judge(run_dir, checkers_for(experiment), facts);
}

}  // namespace roulette::check

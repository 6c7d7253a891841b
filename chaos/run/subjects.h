// Which kind of subject an experiment names, and how it is made: the one place where another kind
// joins a run.
//
// Invariant: whatever can be missing is found before anything is made (ErrorKind::Preflight).
#pragma once

#include <functional>
#include <memory>

#include "chaos/experiment/experiment.h"
#include "chaos/run/run_folder.h"
#include "chaos/target/cluster/cluster.h"
#include "chaos/target/subject.h"

namespace roulette::chaos {

// Writes its files into the folder, which outlives it; starts nothing.
using MakeSubject = std::function<Result<std::unique_ptr<Subject>>(RunFolder&)>;
// `keep`: what a run leaves outside its folder stays.
[[nodiscard]] Result<MakeSubject> find_subject(const Experiment& experiment,
                                               const BinaryOptions& binaries, bool keep);

}  // namespace roulette::chaos

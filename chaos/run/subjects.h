// Which system and which workload an experiment names: the one place where a new kind of either is
// registered.
//
// Invariant: whatever can be missing is found before anything is made (ErrorKind::Preflight).
#pragma once

#include <functional>

#include "chaos/experiment/experiment.h"
#include "chaos/run/folder/run_folder.h"
#include "chaos/target/cluster/cluster.h"
#include "chaos/workload/workload.h"

namespace roulette::chaos {

// Writes its files into the folder, which outlives it; starts nothing.
using MakeUnderTest = std::function<Result<UnderTest>(RunFolder&)>;
// `keep`: what a run leaves outside its folder stays.
[[nodiscard]] Result<MakeUnderTest> find_subject(const Experiment& experiment,
                                                 const BinaryOptions& binaries, bool keep);
// What the run needs and does not create itself, as it is found now, a line each. Starts and
// signals nothing.
[[nodiscard]] Status describe_subject(const Experiment& experiment, const Say& say);
// What the workload's first operation is called, if a dry run should carry it out; otherwise null.
[[nodiscard]] const char* first_operation_of(const Experiment& experiment);
// find_subject() and describe_subject(), and the versions of the programs: for a dry run.
[[nodiscard]] Status dry_check_subject(const Experiment& experiment, const BinaryOptions& binaries,
                                       const Say& say);

}  // namespace roulette::chaos

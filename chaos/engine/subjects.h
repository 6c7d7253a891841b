// Makes the system and the workload that an experiment names.
//
// Invariant: whatever can be missing is found before anything is made (ErrorKind::Preflight).
#pragma once

#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "chaos/engine/folder/run_folder.h"
#include "chaos/engine/subject_flags.h"
#include "chaos/experiment/experiment.h"
#include "chaos/record/line_check.h"
#include "chaos/workload/workload.h"

namespace roulette::chaos::engine {

// Of an experiment with `system`. Creates the record files in `run_dir`; starts nothing.
[[nodiscard]] Result<workload::UnderTest> make_own_system(runtime::EventLoop& loop,
                                                          const experiment::Experiment& experiment,
                                                          const std::string& run_dir);

// Writes its files into the folder, which outlives it; starts nothing.
using MakeUnderTest = std::function<Result<workload::UnderTest>(RunFolder&)>;
// `keep`: what a run leaves outside its folder stays.
[[nodiscard]] Result<MakeUnderTest> find_subject(const experiment::Experiment& experiment,
                                                 const FlagValues& flags, bool keep);
// What the run needs and does not create itself, as it is found now, a line each. Starts and
// signals nothing.
[[nodiscard]] Status describe_subject(const experiment::Experiment& experiment,
                                      const targets::Say& say);
// The same for a system whose parts have their signals and needs (with_part_signals()).
[[nodiscard]] Status describe_system(const experiment::SystemPlan& system, const targets::Say& say);
// What the workload's first operation is called, if a dry run should carry it out; otherwise null.
[[nodiscard]] const char* first_operation_of(const experiment::Experiment& experiment);
// find_subject() and describe_subject(), and the versions of the programs: for a dry run.
[[nodiscard]] Status dry_check_subject(const experiment::Experiment& experiment,
                                       const FlagValues& flags, const targets::Say& say);

// What raises the alarms of a run (run_alarms.h).
struct AlarmSource {
  record::LineCheck check = {};                  // of each line of the client's history and `logs`
  std::vector<std::filesystem::path> logs = {};  // relative to the run folder
  std::string violation_kind = {};  // without a check: of the alarm for Outcomes::violation
};
[[nodiscard]] AlarmSource alarm_source(const experiment::Experiment& experiment,
                                       const targets::Victims& victims);

// How one kind of system is run. The built-in one registers this under SubjectPlan::key().
struct SubjectRunner {
  // As find_subject().
  Result<MakeUnderTest> (*find)(const experiment::Experiment&, const FlagValues&,
                                bool keep) = nullptr;
  // What a dry run checks after find().
  Status (*dry_check)(const experiment::Experiment&, const FlagValues&,
                      const targets::Say&) = nullptr;
  AlarmSource (*alarms)(const experiment::Experiment&, const targets::Victims&) = nullptr;
};

}  // namespace roulette::chaos::engine

// What every run on a user's own system has, whatever its workload: parts, taps, the terms of its
// file, and what displays show of them.
//
// Invariant: nothing here knows what the system was asked for.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "chaos/experiment/system_plan.h"
#include "chaos/judge/absence.h"
#include "chaos/judge/checker.h"
#include "chaos/judge/client_record.h"
#include "chaos/judge/sequence_rules.h"
#include "chaos/judge/system_claims.h"
#include "chaos/record/system_files.h"
#include "common/json/json.h"

namespace roulette::chaos::judge {

// ---- own_system.cpp ----
// The workload's checker, then those of the run itself, with the proofs of faults on parts.
// `environment_keys`: those that the workload writes into environment.json.
[[nodiscard]] CheckerList own_system_list(const std::shared_ptr<RunRecords>& records,
                                          Checker workload,
                                          const std::vector<std::string>& environment_keys = {});
// A file of state/ whose last line counts its records.
using TakeRecord = std::function<void(Fields&, const std::string& record, std::int64_t t_us)>;
void read_counted_file(const std::string& run_dir, const record::RecordFile& file,
                       RunRecords& records, const TakeRecord& take);
void read_taps(const std::string& run_dir, RunRecords& records);
// state/parts.ndjson, which a run has only if it has a line.
void read_part_records(const std::string& run_dir, RunRecords& records);
// Faults, events, taps and parts: all that a run has besides its workload's own records.
void read_common_records(const std::string& run_dir, RunRecords& records, Events& events);

// `successes`: from when each operation or request was sent until it succeeded.
[[nodiscard]] FirstSuccess first_success_among(std::vector<Interval> successes);

[[nodiscard]] const experiment::PartPlan* part_named(const RunRecords& records,
                                                     const std::string& name);
// Its victim is a part that was meant not to return (`recover: {how: none}`).
[[nodiscard]] bool stays_down(const FaultRecord& fault);
// One for each fault that fired, unless its victim stays down.
[[nodiscard]] std::vector<Absence> absences_of(const RunRecords& records);
// By more than an open port.
[[nodiscard]] bool return_is_proven(const RunRecords& records, const FaultRecord& fault);
// A proxy may hold a port open. Then only a success shows that `returns_within_ms` was met.
[[nodiscard]] std::vector<Finding> return_doubts(const RunRecords& records,
                                                 const FirstSuccess& first_success);
void note_return_objectives(const RunRecords& records, Verdict& verdict);
// The invariant `parts-return`, as of `end_us`. `on_late` reports each of its violations.
void check_returns(const RunRecords& records, std::int64_t end_us,
                   const FirstSuccess& first_success,
                   const std::function<void(const Absence&, const Finding&)>& on_late,
                   Findings& findings);

[[nodiscard]] std::map<std::string, std::uint64_t> observed_points(const RunRecords& records);
// Why faults at a tap's points did not fire: the point never occurred, or too rarely.
[[nodiscard]] std::vector<Finding> point_doubts(const RunRecords& records);
// Those, and separation_doubt().
void doubt_untested_faults(const RunRecords& records, const FirstSuccess& first_success,
                           Assessment& out);
// One finding for each status, with its last error text.
[[nodiscard]] std::vector<Finding> answers_by_status(
    const std::vector<const ClientRequest*>& requests);

// ---- own_system_display.cpp ----
inline constexpr const char* kOwnSystemFaultProof =
    "A kill is proven when the signal was sent through the descriptor of the process and the "
    "process was seen to be gone. A fault at a message also needs the tap's record that it held "
    "this message.";
// Components with their bounds, record folders, and `identity` with the names of parts and taps
// added.
[[nodiscard]] Labels own_system_labels(const experiment::SystemPlan& plan, ordered_json identity);
struct ReportWords {
  std::string description;
  std::vector<std::string> not_claimed;
  std::map<std::string, std::string> invariants;  // by id: what it means that it held
};
// Complete labels from the nouns of the workload's kind.
[[nodiscard]] Labels plain_labels(const experiment::SystemPlan& plan, const ReportWords& words);
[[nodiscard]] ordered_json parts_and_taps_json(const experiment::SystemPlan& plan);
[[nodiscard]] ordered_json part_and_tap_tables(const experiment::SystemPlan& plan);
// For Details::members_up, where every part is needed.
[[nodiscard]] std::vector<std::pair<std::int64_t, int>> parts_up(const RunRecords& records);
// Successes in the clients' lane, absences in a lane for each part, messages in one for each tap.
void describe_lanes(const RunRecords& records, const std::string& success,
                    const std::vector<const ClientRequest*>& successes, Details& details);

// Completes a stored experiment with what its run has read from the system, such as a test key.
[[nodiscard]] Status take_recorded_terms(const std::string& run_dir,
                                         experiment::Experiment& experiment);

}  // namespace roulette::chaos::judge

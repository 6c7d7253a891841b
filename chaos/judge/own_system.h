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
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "chaos/experiment/system_plan.h"
#include "chaos/judge/checker.h"
#include "chaos/judge/client_record.h"
#include "chaos/judge/sequence_rules.h"
#include "chaos/record/system_files.h"
#include "chaos/workload/payments/judge/who_was_paid.h"

namespace roulette::chaos::judge {

// ---- own_system.cpp ----
// The workload's checker, then those of the run itself, with the proofs of faults on parts.
[[nodiscard]] CheckerList own_system_list(const std::shared_ptr<RunRecords>& records,
                                          Checker workload);
// A file of state/ whose last line counts its records.
using TakeRecord = std::function<void(Fields&, const std::string& record, std::int64_t t_us)>;
void read_counted_file(const std::string& run_dir, const record::RecordFile& file,
                       RunRecords& records, const TakeRecord& take);
void read_taps(const std::string& run_dir, RunRecords& records);
// state/parts.ndjson, which only runs with disk faults or system-call points have.
void read_part_records(const std::string& run_dir, RunRecords& records);

[[nodiscard]] const experiment::PartPlan* part_named(const RunRecords& records,
                                                     const std::string& name);
// Its victim is a part that was meant not to return (`recover: {how: none}`).
[[nodiscard]] bool stays_down(const FaultRecord& fault);
// One for each fault that fired, unless its victim stays down.
[[nodiscard]] std::vector<workload::payments::Absence> absences_of(const RunRecords& records);
// By more than an open port.
[[nodiscard]] bool return_is_proven(const RunRecords& records, const FaultRecord& fault);
// A proxy may hold a port open. Then only a success shows that `returns_within_ms` was met.
[[nodiscard]] std::vector<Finding> return_doubts(const RunRecords& records,
                                                 const FirstSuccess& first_success);
void note_return_objectives(const RunRecords& records, Verdict& verdict);

[[nodiscard]] std::map<std::string, std::uint64_t> observed_points(const RunRecords& records);
// Why faults at a tap's points did not fire: the point never occurred, or too rarely.
[[nodiscard]] std::vector<Finding> point_doubts(const RunRecords& records);
// One finding for each status, with its last error text.
[[nodiscard]] std::vector<Finding> answers_by_status(
    const std::vector<const ClientRequest*>& requests);

// ---- own_system_display.cpp ----
inline constexpr const char* kOwnSystemFaultProof =
    "A kill is proven when the signal was sent through the descriptor of the process and the "
    "process was seen to be gone. A fault at a message also needs the tap's record that it held "
    "this message.";
// Components, record folders, and `identity` with the names of parts and taps added.
[[nodiscard]] Labels own_system_labels(const experiment::SystemPlan& plan,
                                       nlohmann::ordered_json identity);
[[nodiscard]] nlohmann::ordered_json parts_and_taps_json(const experiment::SystemPlan& plan);
[[nodiscard]] nlohmann::ordered_json part_and_tap_tables(const experiment::SystemPlan& plan);
// Successes in the clients' lane, absences in a lane for each part, messages in one for each tap.
void describe_lanes(const RunRecords& records, const std::string& success,
                    const std::vector<const ClientRequest*>& successes, Details& details);

}  // namespace roulette::chaos::judge

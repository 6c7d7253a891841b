// The sentences about a verdict's coverage, outages, timelines and rules that the terminal and the
// views share.
//
// Invariant: display only. Each line is plain text without a final period or newline.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "chaos/judge/verdict.h"

namespace roulette::chaos::judge {

struct FaultRecord;

[[nodiscard]] std::vector<std::string> coverage_lines(const Verdict& verdict);
// One for each of `Verdict::objectives`: "proven faults: 3 (at least 2): met".
[[nodiscard]] std::vector<std::string> objective_lines(const Verdict& verdict);
// One for each of `Verdict::outages`, then one for each of `Verdict::by_signal`.
[[nodiscard]] std::vector<std::string> outage_lines(const Verdict& verdict);
// `Verdict::recovery_ms` without faults of a message, in which nothing was down.
[[nodiscard]] std::map<std::string, Quantiles> process_recoveries(const Verdict& verdict);
// What `Verdict::load_settled` counts: "settled" on a chain, otherwise "completed".
[[nodiscard]] const char* completed_word(const Verdict& verdict);
// Empty where every request in the two figures was answered.
[[nodiscard]] std::string unanswered_line(const Quantiles& baseline, const Quantiles& disturbed);
// Both results of `Verdict::older`, if they differ.
[[nodiscard]] std::vector<std::string> other_result_lines(const Verdict& verdict);
// "To decide it: ..." or "To fix it: ...", as full sentences. Empty if there is no remedy.
[[nodiscard]] std::string remedy_line(const Verdict& verdict);
// `Verdict::reasons[index]` as data.
[[nodiscard]] const Finding& finding_of_reason(const Verdict& verdict, std::size_t index);
// What a list shows for each of `Verdict::reasons`: the first few violations of a claim, then one
// line that counts its others, then nothing.
[[nodiscard]] std::vector<std::string> abridged_reasons(const Verdict& verdict);
// Names each key from below `system`, which a file in the short form does not have.
[[nodiscard]] std::string with_short_keys(const std::string& text);

// Appends the injection of a fault that fired, and its victim's recovery. `record` is the fault's.
void add_fault_steps(const FaultRecord& fault, const std::string& record,
                     std::vector<TimelineStep>& steps);
// Sorts by time, counts repeated steps instead of listing them, and drops the middle of a long
// list.
[[nodiscard]] std::vector<TimelineStep> readable_timeline(std::vector<TimelineStep> steps);
[[nodiscard]] std::string short_hash(const std::string& hex);  // "2df5a3030702..."

// Whether a waiver of it tells what happened in the run, and not what its file leaves out.
[[nodiscard]] bool is_circumstance(const Claim& claim);

}  // namespace roulette::chaos::judge

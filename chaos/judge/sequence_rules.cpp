// See sequence_rules.h.
#include "chaos/judge/sequence_rules.h"

#include <algorithm>
#include <iterator>
#include <map>

namespace roulette::chaos::judge {
namespace {

// The id of the first fault of its cell. A `during_recovery` rule has exactly one fault.
std::uint64_t cell_of(const RunRecords& records, const FaultRecord& fault) {
  const std::vector<experiment::FaultRule>& rules = records.experiment.faults;
  std::uint64_t rule = fault.rule;
  while (rule > 0 && rule < rules.size() && rules[rule].during_recovery) --rule;
  return fault.fault_id - (fault.rule - rule);
}

}  // namespace

bool is_waived(const RunRecords& records, const FaultRecord& fault) {
  const auto& sequence = records.experiment.sequence;
  return sequence && sequence->optional && !fault.fired;
}

std::optional<Finding> separation_doubt(const RunRecords& records,
                                        const FirstSuccess& first_success) {
  if (!records.experiment.sequence) return std::nullopt;
  std::map<std::uint64_t, Interval> cells;
  for (const FaultRecord& fault : records.faults) {
    if (!fault.fired) continue;
    Interval& cell = cells.emplace(cell_of(records, fault), Interval{kForever, 0}).first->second;
    cell.from = std::min(cell.from, fault.sent_us);
    cell.to = std::max(cell.to, fault.ready_us.value_or(fault.sent_us));
  }
  for (auto cell = cells.begin(); cell != cells.end(); ++cell) {
    const auto next = std::next(cell);
    const std::optional<std::int64_t> success_us = first_success(cell->second.to);
    if (!success_us || (next != cells.end() && *success_us > next->second.from))
      return Finding("cell-not-separated", {{"fault", cell->first}});
  }
  return std::nullopt;
}

std::int64_t return_allowance_us(const RunRecords& records, const FaultRecord& fault,
                                 std::int64_t objective_us) {
  std::int64_t allowed_us = objective_us;
  if ((records.experiment.sequence || !fault.probe.empty()) && fault.reaped_us &&
      fault.restarted_us)
    allowed_us += *fault.restarted_us - *fault.reaped_us;  // the run itself kept it down
  for (const FaultRecord& later : records.faults) {        // in the order of their ids
    if (!later.fired || !later.ready_us || later.fault_id <= fault.fault_id ||
        cell_of(records, later) != cell_of(records, fault) ||
        later.sent_us >= fault.ready_us.value_or(kForever) ||
        later.sent_us - fault.sent_us > allowed_us)
      continue;
    allowed_us = std::max(allowed_us, *later.ready_us - fault.sent_us + objective_us);
  }
  return allowed_us;
}

}  // namespace roulette::chaos::judge

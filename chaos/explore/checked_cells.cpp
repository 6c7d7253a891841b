// See checked_cells.h.
#include "chaos/explore/checked_cells.h"

#include <algorithm>
#include <span>
#include <string>

#include "chaos/experiment/schedule.h"
#include "chaos/experiment/system_faults.h"
#include "chaos/explore/kind_table.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::explore {
namespace {

// Without the name and line of a file that the user has not written.
std::string reason_of(const experiment::Experiment& explored, const Error& error) {
  const std::size_t end = error.message.find(": ", explored.path.size());
  return end == std::string::npos ? error.message : error.message.substr(end + 2);
}

// `action`: what the fault does to its victims.
std::string sentence_of(const WorkloadCells& workload, const Observation& observation,
                        const CellRule& rule, const std::string& action) {
  if (rule.form == RuleForm::Probe)
    return "Probe " + rule.kind + (rule.each_member ? ": " + action : "");
  std::string out = action;
  if (const ExploredKind* kind = find_kind(workload, kind_of(rule))) out += kind->sentence_end;
  const std::optional<CellTrigger>& trigger = rule.trigger;
  if (trigger) {
    out += " at " + trigger->point;
    if (trigger->occurrence > 1) out += ", pass " + std::to_string(trigger->occurrence);
    if (!trigger->after.empty()) out += ", after " + trigger->after;
    if (trigger->own) out += ", in the operation's own message";
  }
  if (rule.during_recovery) return out + ", during the recovery";
  const bool is_sender = rule.target.kind == TargetKind::Sender;
  if (!trigger || (!is_sender && rule.target.kind != TargetKind::Receiver)) return out;
  const auto may_be_hit = [&](const std::string& part) {
    return is_sender && lists(rule.among, part);
  };
  for (const Step* step : all_steps(observation)) {
    if (trigger_of(*step) == *trigger && std::ranges::none_of(step->other_senders, may_be_hit))
      return out + (is_sender ? "; the observed sender was " : "; the observed receiver was ") +
             joined(is_sender ? step->senders : step->receivers, " or ");
  }
  return out;
}

// Gives each cell its sentence, unless the file refuses one of them.
Status describe(const experiment::Experiment& explored, const WorkloadCells& workload,
                const Observation& observation, std::span<Cell> cells) {
  CellRules rules;
  std::vector<Cell*> owners;
  for (Cell& cell : cells) {
    for (const CellRule& rule : cell.rules) {
      rules.push_back(rule);
      owners.push_back(&cell);
    }
  }
  const Result<experiment::Experiment> derived = experiment::derived_experiment(
      explored, {{"faults", rules_json(rules)},
                 {"sequence", json::object()},
                 {"workload", {{"duration_s", 86'400}, {"undisturbed_s", 1}}}});
  if (!derived) return derived.error();
  for (const experiment::FaultInstance& one : experiment::draw_schedule(*derived).instances) {
    const CellRule& rule = rules.at(one.rule);
    const std::string action = rule.target.kind == TargetKind::Tap
                                   ? "Inject " + derived->faults[one.rule].fault.text()
                                   : experiment::fault_action(one);
    std::string& sentence = owners.at(one.rule)->sentence;
    const std::string own = sentence_of(workload, observation, rule, action);
    if (const CellRules& all = owners.at(one.rule)->rules; is_wear(all))
      sentence = own + ", " + std::to_string(all.size()) + " times without a restart";
    else
      sentence += (sentence.empty() ? "" : ". ") + own;
  }
  return {};
}

}  // namespace

std::vector<Cell> checked_cells(const experiment::Experiment& explored,
                                const WorkloadCells& workload, const Observation& observation,
                                std::vector<Cell> cells) {
  std::vector<Cell> out;
  if (cells.size() > kMostCells / 2) {
    std::ranges::stable_sort(cells, std::ranges::greater{}, &Cell::danger);
    out.push_back(gap_cell(counted(cells.size() - kMostCells / 2, "cell"),
                           "the plan is too large. Narrow it with `explore`"));
    cells.resize(kMostCells / 2);
  }
  // All at once where that works, since reading a file is slow.
  std::vector<std::span<Cell>> pending{cells};
  while (!pending.empty()) {
    const std::span<Cell> some = pending.back();
    pending.pop_back();
    const Status valid = describe(explored, workload, observation, some);
    if (valid) {
      out.insert(out.end(), some.begin(), some.end());
    } else if (some.size() == 1) {
      out.push_back(gap_cell(some.front().result.id, reason_of(explored, valid.error())));
    } else if (some.size() > 1) {
      pending.push_back(some.subspan(some.size() / 2));
      pending.push_back(some.first(some.size() / 2));
    }
  }
  return out;
}

}  // namespace roulette::chaos::explore

// See cell_labels.h.
#include "chaos/explore/record/cell_labels.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "chaos/fault/fault_kind.h"
#include "common/base/strings.h"

namespace roulette::chaos::explore {
namespace {

constexpr char kMissingRow[] = "(missing)";

std::string kind_label(const std::string& kind) {
  const fault::FaultKind* known = fault::find_fault(kind);
  return known == nullptr || known->cell_label.empty() ? kind : known->cell_label;
}

std::string fault_label(const CellRules& rules) {
  std::string first = kind_label(kind_of(rules));
  if (is_wear(rules)) return first + " " + std::to_string(rules.size()) + " times";
  if (!rules.back().during_recovery) return first;
  for (std::size_t i = 1; i + 1 < rules.size(); ++i) {
    if (rules[i].during_recovery) first += "+" + kind_label(kind_of(rules[i]));
  }
  const std::string second = kind_label(kind_of(rules.back()));
  return first == second ? first + " twice" : first + "+" + second;
}

std::string pass_label(const CellTrigger& at) {
  return at.point + (at.occurrence > 1 ? kRowNumber + std::to_string(at.occurrence) : "");
}

std::string trigger_label(const CellTrigger& at) {
  return pass_label(at) + (at.after.empty() ? "" : " after " + at.after);
}

// Of a cell that was not planned for a place.
std::string row_of_rule(const CellRule& rule) {
  if (rule.trigger) return rule.trigger->point;
  return rule.target.kind == TargetKind::Workload ? "(" + rule.target.name + ")" : kAnyTimeRow;
}

bool is_row_of(std::string_view row, const CellRule& rule) {
  if (!rule.trigger) return row == row_of_rule(rule);
  const auto take = [&row](std::string_view start) {
    const bool found = row.starts_with(start);
    if (found) row.remove_prefix(start.size());
    return found;
  };
  if (!take(rule.trigger->point)) return false;
  if (!take(kAtTimes)) take(kInTheBackground);
  return row.empty() || (take(kRowNumber) && consists_of(row, "0123456789"));
}

// A second fault is aimed at the part that was the sender when the first was tried alone.
bool is_victim_of(const CellTarget& victim, const CellRules& rules) {
  const CellRule& first = rules.front();
  if (victim.kind == TargetKind::None)
    return victim_label(first.target).empty() || is_rolling_restart(rules);
  return hits(first, victim) ||
         (victim.kind == TargetKind::Sender && first.target.kind == TargetKind::Part &&
          first.trigger && rules.back().during_recovery);
}

// It begins with work of the system, and tests that with the faults which follow.
bool is_scenario(const CellRules& rules) {
  const fault::FaultKind* first = fault::find_fault(rules.front().kind);
  return first != nullptr && (first->is_activity || first->one_by_one);
}

Cell cell_with_labels(const std::string& row, const std::string& fault, const CellTarget& victim,
                      CellRules rules) {
  Cell cell;
  record::CellResult& labels = cell.result;
  labels.point = row;
  labels.fault = fault;
  labels.victims = victim_label(victim);
  labels.id = row + "/" + fault + (labels.victims.empty() ? "" : "/" + labels.victims);
  cell.victim = victim;
  cell.rules = std::move(rules);
  return cell;
}

// Its row is the work, and the pass within it at which a fault is injected.
Cell labelled_scenario(const CellTarget& victim, CellRules rules) {
  const CellRule& first = rules.front();
  std::string row =
      "(" + (first.target.kind == TargetKind::Procedure ? first.target.name : first.kind) + ")";
  std::vector<std::string> kinds;
  for (const CellRule& rule : rules) {
    record::note_once(kinds, kind_label(rule.kind));
    if (rule.trigger) row += " " + pass_label(*rule.trigger);
  }
  return cell_with_labels(row, joined(kinds, "+"), victim, std::move(rules));
}

std::string id_with_inner_points(Cell cell) {
  add_inner_points_to_id(cell);
  return cell.result.id;
}

std::string scenario_defect(const Cell& cell) {
  const auto hits_it = [&cell](const CellRule& rule) { return hits(rule, cell.victim); };
  if (cell.victim.kind != TargetKind::None && std::ranges::none_of(cell.rules, hits_it))
    return "its faults have another target";
  const Cell due = labelled_scenario(cell.victim, cell.rules);
  const record::CellResult& stated = cell.result;
  const bool agree = stated.point == due.result.point && stated.fault == due.result.fault &&
                     (stated.id == due.result.id || stated.id == id_with_inner_points(due));
  return agree ? "" : "its labels are those of other faults";
}

}  // namespace

Cell labelled_cell(const std::string& row, const CellTarget& victim, CellRules rules) {
  if (is_scenario(rules)) return labelled_scenario(victim, std::move(rules));
  const std::string point = row.empty() ? row_of_rule(rules.front()) : row;
  const std::string fault = fault_label(rules);
  Cell cell = cell_with_labels(point, fault, victim, std::move(rules));
  if (ends_at_provoked_call(cell.rules))
    cell.result.id += "/" + trigger_label(*cell.rules.back().trigger);
  return cell;
}

Cell labelled_gap(const std::string& name) {
  return cell_with_labels(kMissingRow, name, {}, {});
}

void add_duration_to_id(Cell& cell) {
  cell.result.id += "/" + std::to_string(duration_ms(cell.rules.front())) + "ms";
}

void add_inner_points_to_id(Cell& cell) {
  for (std::size_t i = 1; i + 1 < cell.rules.size(); ++i) {
    if (const std::optional<CellTrigger>& at = cell.rules[i].trigger)
      cell.result.id += " via " + trigger_label(*at);
  }
  // Only the id of a scenario lacks this.
  const std::optional<CellTrigger>& last = cell.rules.back().trigger;
  if (is_scenario(cell.rules) && last && !last->after.empty())
    cell.result.id += " to " + trigger_label(*last);
}

std::string victim_label(const CellTarget& victim) {
  switch (victim.kind) {
    case TargetKind::Sender:
      return "sender";
    case TargetKind::Receiver:
      return "receiver";
    case TargetKind::Part:
      return victim.name;
    case TargetKind::Host:
      return "host " + victim.name;
    case TargetKind::Leader:
      return "(leader)";
    case TargetKind::Follower:
      return "(follower)";
    case TargetKind::None:
    case TargetKind::Workload:
    case TargetKind::Tap:
    case TargetKind::Procedure:
      break;
  }
  return "";
}

// A part may be called "sender", so the rules decide where they can.
CellTarget stored_victim(const Cell& cell) {
  const std::string& label = cell.result.victims;
  if (label.empty() || cell.rules.empty()) return {};
  const CellRule& first = cell.rules.front();
  const CellTarget part{TargetKind::Part, label}, sender{TargetKind::Sender};
  if (cell.changes_disk && hits(first, part)) return part;
  if (label == victim_label(first.target)) return first.target;
  return label == victim_label(sender) ? sender : part;
}

bool is_plain_rollback(const CellRules& rules) {
  return rules.size() == 1 && kind_of(rules) == "rolled-back";
}

bool is_waived_rollback(const Cell& cell) {
  return cell.tier == Tier::Search && is_plain_rollback(cell.rules);
}

std::string waived_rollback_sentence(const Cell& cell) {
  return "a rollback of " + cell.victim.name + ": " + kWhyRollbackIsWaived;
}

std::string label_defect(const Cell& cell) {
  const record::CellResult& stated = cell.result;
  if (cell.tier == Tier::Search && !ends_at_provoked_call(cell.rules) && !is_waived_rollback(cell))
    return "a pass needs it, so it cannot belong to the search";
  if (cell.rules.empty()) return stated.point == kMissingRow ? "" : "it has a point, but no faults";
  if (cell.rules.front().during_recovery) return "it begins with the second fault of another cell";
  if (is_scenario(cell.rules)) return scenario_defect(cell);
  if (!is_row_of(stated.point, cell.rules.front())) return "its faults are at another point";
  if (!is_victim_of(cell.victim, cell.rules)) return "its faults have another target";
  Cell due = labelled_cell(stated.point, cell.victim, cell.rules);
  if (stated.fault != due.result.fault) return "its faults are of another kind";
  if (stated.id == id_with_inner_points(due)) return "";
  if (stated.id != due.result.id) add_duration_to_id(due);
  return stated.id == due.result.id ? "" : "its id is that of other faults";
}

}  // namespace roulette::chaos::explore

// See grid.h.
#include "chaos/view/exploration/grid.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <utility>

#include "chaos/explore/record/cell_labels.h"
#include "chaos/fault/fault_kind.h"

namespace roulette::chaos::view {
namespace {

using explore::Cell;
using explore::CellRule;
using explore::TargetKind;

void add_to_square(const Cell& cell, std::size_t index, const std::string& column, GridRow& row) {
  const record::CellStatus status = cell.result.status;
  auto square = std::ranges::find(row.squares, column, &Square::column);
  if (square == row.squares.end()) square = row.squares.insert(square, {column, status});
  if (status > square->status) square->with_status = 0;
  square->status = std::max(square->status, status);
  const std::size_t place = status == square->status ? square->with_status++ : square->cells.size();
  square->cells.insert(square->cells.begin() + static_cast<std::ptrdiff_t>(place), index);
}

// ---- points against faults ----

std::string fault_column(const Cell& cell) {
  const record::CellResult& labels = cell.result;
  return labels.fault + (labels.victims.empty() ? "" : " " + labels.victims) +
         (cell.tier == explore::Tier::Search ? " (search)" : "");
}

// The indices of the cells, column by column. Faults and targets keep the order of the cells.
explore::CellList by_column(const std::vector<Cell>& cells) {
  std::map<std::string, std::size_t> first_of_fault, first_of_column;
  std::vector<std::array<std::size_t, 3>> keys;
  for (std::size_t i = 0; i < cells.size(); ++i)
    keys.push_back({first_of_fault.emplace(cells[i].result.fault, i).first->second,
                    first_of_column.emplace(fault_column(cells[i]), i).first->second, i});
  std::ranges::sort(keys);
  explore::CellList out;
  for (const auto& key : keys) out.push_back(key.back());
  return out;
}

// ---- parts against kinds of failure ----

enum class Failure : std::uint8_t { Dead, Silent, Killed, Paused, Messages, Network, Disk, Other };
constexpr std::array kFailureNames{"dead",     "silent",  "killed", "paused",
                                   "messages", "network", "disk",   "other"};

enum class RowGroup : std::uint8_t { Parts, Hosts, Taps, Others };
using RowKey = std::pair<RowGroup, std::string>;

// The fault that the cell is about. In a procedure, that is the one which hits its victim.
std::size_t main_rule(const Cell& cell) {
  for (std::size_t i = 0; i < cell.rules.size(); ++i) {
    if (cell.victim.kind != TargetKind::None && hits(cell.rules[i], cell.victim)) return i;
  }
  return 0;
}

Failure failure_of(const Cell& cell) {
  if (cell.rules.empty()) return Failure::Other;
  const CellRule& rule = cell.rules[main_rule(cell)];
  const fault::FaultKind* kind = fault::find_fault(rule.kind);
  if (kind == nullptr || kind->is_activity || kind->one_by_one) return Failure::Other;
  if (cell.changes_disk || kind->fills_disk) return Failure::Disk;
  if (kind->network) return Failure::Network;
  if (kind->effect == fault::FaultEffect::Message ||
      kind->workload_target == explore::kClientTarget)
    return Failure::Messages;
  const bool is_long = cell.tier == explore::Tier::Absences;
  if (kind->ends_victim()) return is_long ? Failure::Dead : Failure::Killed;
  if (kind->effect != fault::FaultEffect::Pauses) return Failure::Other;
  return is_long ? Failure::Silent : Failure::Paused;
}

// The parts that may be the sender, the receiver, the leader or a follower: the one that was hit,
// else those that were observed there, else those that the rule allows.
std::vector<std::string> parts_in_role(const explore::Observation& seen, const Cell& cell) {
  const std::size_t index = main_rule(cell);
  const CellRule& rule = cell.rules[index];
  if (index < cell.result.victim_names.size()) return {cell.result.victim_names[index]};
  if (rule.among.size() == 1) return rule.among;
  for (const std::vector<explore::Step>* steps : {&seen.steps, &seen.background}) {
    for (const explore::Step& step : *steps) {
      if (rule.trigger == trigger_of(step))
        return rule.target.kind == TargetKind::Receiver ? step.receivers : step.senders;
    }
  }
  return rule.among;
}

RowKey target_row(const explore::Observation& seen, const Cell& cell) {
  if (cell.rules.empty()) return {RowGroup::Others, cell.result.point};
  const explore::CellTarget& target = cell.rules[main_rule(cell)].target;
  if (target.kind == TargetKind::None || is_rolling_restart(cell.rules))
    return {RowGroup::Others, "(several parts)"};
  if (target.kind == TargetKind::Part) return {RowGroup::Parts, target.name};
  if (target.kind == TargetKind::Host) return {RowGroup::Hosts, victim_label(target)};
  if (target.kind == TargetKind::Tap) return {RowGroup::Taps, "tap " + target.name};
  if (!target.name.empty()) return {RowGroup::Others, "(" + target.name + ")"};
  const std::vector<std::string> parts = parts_in_role(seen, cell);
  if (parts.size() == 1) return {RowGroup::Parts, parts.front()};
  return {RowGroup::Others, "(part not yet known)"};
}

}  // namespace

std::string Square::count_text() const {
  return (with_status < cells.size() ? std::to_string(with_status) + "/" : "") +
         std::to_string(cells.size());
}

const Square* GridRow::at(const std::string& column) const {
  const auto found = std::ranges::find(squares, column, &Square::column);
  return found == squares.end() ? nullptr : &*found;
}

Grid grid_of(const explore::Exploration& exploration) {
  Grid grid;
  std::set<std::string> at_points;  // rows
  for (const Cell& cell : exploration.cells) {
    if (!cell.rules.empty() && cell.rules.front().trigger) at_points.insert(cell.result.point);
  }
  std::map<std::string, GridRow> rows;
  for (const std::size_t i : by_column(exploration.cells)) {
    const Cell& cell = exploration.cells[i];
    const std::string& point = cell.result.point;
    if (at_points.contains(point)) record::note_once(grid.columns, fault_column(cell));
    add_to_square(cell, i, fault_column(cell), rows.emplace(point, GridRow{point}).first->second);
  }
  // A cell whose point is missing from `rows` must still be shown.
  std::vector<std::string> points = exploration.rows;
  for (const Cell& cell : exploration.cells) points.push_back(cell.result.point);
  for (const std::string& point : points) {
    if (auto row = rows.extract(point))
      (at_points.contains(point) ? grid.rows : grid.without_point).push_back(row.mapped());
  }
  return grid;
}

Grid part_table_of(const explore::Exploration& exploration) {
  std::set<Failure> failures;
  std::map<RowKey, GridRow> rows;
  for (const std::string& part : exploration.spared_parts) rows[{RowGroup::Parts, part}] = {part};
  for (std::size_t i = 0; i < exploration.cells.size(); ++i) {
    const Cell& cell = exploration.cells[i];
    if (cell.tier == explore::Tier::Search && !cell.has_failed()) continue;
    const Failure failure = *failures.insert(failure_of(cell)).first;
    const RowKey key = target_row(exploration.observation, cell);
    add_to_square(cell, i, kFailureNames.at(static_cast<std::size_t>(failure)),
                  rows.emplace(key, GridRow{key.second}).first->second);
  }
  Grid table;
  for (const Failure failure : failures)
    table.columns.emplace_back(kFailureNames.at(static_cast<std::size_t>(failure)));
  for (auto& [key, row] : rows) table.rows.push_back(std::move(row));
  return table;
}

}  // namespace roulette::chaos::view

// See cell_result.h.
#include "chaos/record/cell_result.h"

#include <array>
#include <map>

#include "chaos/base/text/junit_text.h"
#include "chaos/record/cell_suites.h"

namespace roulette::chaos::record {
namespace {

constexpr std::array<CellStatusRow, 6> kCellStatusRows{
    {{CellStatus::Exercised, '#', "exercised", "held"},
     {CellStatus::NotRun, '-', "not-run", "not tried"},
     {CellStatus::Unreachable, 'u', "unreachable", "not reached"},
     {CellStatus::Unproven, '?', "unproven", "not proven"},
     {CellStatus::Suspected, 'S', "suspected", "not repeated"},
     {CellStatus::Failed, 'F', "failed", "violated"}}};

JunitResult junit_result(CellStatus status) {
  switch (status) {
    case CellStatus::Exercised:
      return JunitResult::Passed;
    case CellStatus::NotRun:
    case CellStatus::Unreachable:
      return JunitResult::Skipped;
    case CellStatus::Unproven:
      return JunitResult::Error;
    case CellStatus::Suspected:
    case CellStatus::Failed:
      break;
  }
  return JunitResult::Failure;
}

}  // namespace

std::span<const CellStatusRow> cell_statuses() {
  return kCellStatusRows;
}

const CellStatusRow& status_row(CellStatus status) {
  return kCellStatusRows.at(static_cast<std::size_t>(status));
}

std::string_view status_name(CellStatus status) {
  return status_row(status).name;
}

std::size_t count_cells(std::span<const CellResult> cells, CellStatus status) {
  return static_cast<std::size_t>(std::ranges::count(cells, status, &CellResult::status));
}

std::vector<JunitSuite> cell_suites(std::span<const CellResult> cells,
                                    std::string (*name_of)(const CellResult&)) {
  std::map<std::string, std::vector<JunitCase>> by_point;
  for (const CellResult& cell : cells)
    by_point[cell.point].push_back(
        {name_of(cell), junit_result(cell.status), cell.reason, cell.took_ms / 1000});
  std::vector<JunitSuite> suites;
  suites.reserve(by_point.size());
  for (auto& [point, cases] : by_point) suites.push_back({point, std::move(cases)});
  return suites;
}

std::string cells_junit(const std::string& title, std::span<const CellResult> cells,
                        std::string (*name_of)(const CellResult&)) {
  const std::vector<JunitSuite> suites = cell_suites(cells, name_of);
  return junit_text(title, suites);
}

}  // namespace roulette::chaos::record

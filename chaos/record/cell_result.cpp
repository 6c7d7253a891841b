// See cell_result.h.
#include "chaos/record/cell_result.h"

#include <array>
#include <map>

#include "chaos/base/text/xml_text.h"
#include "common/base/strings.h"

namespace roulette::chaos::record {
namespace {

constexpr std::array<CellStatusRow, 6> kCellStatusRows{
    {{CellStatus::Exercised, '#', "exercised", "held"},
     {CellStatus::NotRun, '-', "not-run", "not tried"},
     {CellStatus::Unreachable, 'u', "unreachable", "not reached"},
     {CellStatus::Unproven, '?', "unproven", "not proven"},
     {CellStatus::Suspected, 'S', "suspected", "not repeated"},
     {CellStatus::Failed, 'F', "failed", "violated"}}};

// The child of a test case; empty for one that succeeded.
std::string_view junit_element(CellStatus status) {
  switch (status) {
    case CellStatus::Exercised:
      return "";
    case CellStatus::NotRun:
    case CellStatus::Unreachable:
      return "skipped";
    case CellStatus::Unproven:
      return "error";
    case CellStatus::Suspected:
    case CellStatus::Failed:
      break;
  }
  return "failure";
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

std::string cells_junit(const std::string& title, std::span<const CellResult> cells,
                        std::string (*name_of)(const CellResult&)) {
  std::map<std::string, std::vector<const CellResult*>> suites;
  for (const CellResult& cell : cells) suites[cell.point].push_back(&cell);
  std::string out = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n";
  out += "<testsuites name=\"" + xml_text(title) + "\">\n";
  for (const auto& [point, suite] : suites) {
    const auto with = [&all = suite](std::string_view element) {
      return std::ranges::count_if(
          all, [&](const CellResult* cell) { return junit_element(cell->status) == element; });
    };
    out += formatted(
        " <testsuite name=\"%s\" tests=\"%zu\" failures=\"%td\" errors=\"%td\" skipped=\"%td\">\n",
        xml_text(point).c_str(), suite.size(), with("failure"), with("error"), with("skipped"));
    for (const CellResult* cell : suite) {
      out += "  <testcase classname=\"" + xml_text(point) + "\" name=\"" +
             xml_text(name_of(*cell)) + "\" time=\"" + formatted("%.3f", cell->took_ms / 1000) +
             "\"";
      const std::string element(junit_element(cell->status));
      out += element.empty()
                 ? "/>\n"
                 : "><" + element + " message=\"" + xml_text(cell->reason) + "\"/></testcase>\n";
    }
    out += " </testsuite>\n";
  }
  return out + "</testsuites>\n";
}

}  // namespace roulette::chaos::record

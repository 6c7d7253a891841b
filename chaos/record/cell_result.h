// The result of one cell (a fault at a point), and what `matrix` and `explore` both do with a list
// of results: count them, draw them as signs, and write them as JUnit XML.
//
// Invariant: only an exercised cell is a JUnit test case that succeeded.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace roulette::chaos::record {

// In rising order of gravity. Where cells share a square of a grid, it shows the gravest.
enum class CellStatus : std::uint8_t {
  Exercised,
  NotRun,       // the series ended before its turn
  Unreachable,  // its situation could not be brought about: the reason says what was tried
  Unproven,     // the fault has no proof of its kind, or the records do not suffice for a verdict
  Suspected,    // its run violated an invariant, which did not happen again when it was tried alone
  Failed,       // the outcome was not the expected one, or an invariant was violated
};

struct CellStatusRow {
  CellStatus status;
  char sign;              // in a grid on a terminal
  std::string_view name;  // in a matrix
  std::string_view word;  // in an exploration
};
[[nodiscard]] std::span<const CellStatusRow> cell_statuses();  // in the order of CellStatus
[[nodiscard]] const CellStatusRow& status_row(CellStatus status);
[[nodiscard]] std::string_view status_name(CellStatus status);

struct CellResult {
  std::string id, point, fault, victims, occurrence, expected;
  CellStatus status = CellStatus::NotRun;
  std::string reason;                     // of every status but Exercised
  std::vector<std::string> victim_names;  // names of the victims
  std::string scheme = "frost";           // what its signers sign with
  std::string run_folder;                 // folder of its run
  std::uint64_t fault_id = 0;             // in its faults.ndjson
  double took_ms = 0;
};

[[nodiscard]] std::size_t count_cells(std::span<const CellResult> cells, CellStatus status);

// One test suite for each point. `name_of` gives the name of a cell's test case.
[[nodiscard]] std::string cells_junit(const std::string& title, std::span<const CellResult> cells,
                                      std::string (*name_of)(const CellResult&));

// For the lists of a grid's rows and columns, which keep the order of the cells.
inline void note_once(std::vector<std::string>& list, const std::string& value) {
  if (std::find(list.begin(), list.end(), value) == list.end()) list.push_back(value);
}

}  // namespace roulette::chaos::record

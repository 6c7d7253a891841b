// The cells of an exploration as rows and columns, for the terminal, the report and the live page.
//
// Invariant: no cell is in two squares of one grid, and a square shows the gravest of its cells.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "chaos/explore/record/exploration.h"

namespace roulette::chaos::view {

struct Square {
  std::string column;
  record::CellStatus status = record::CellStatus::Exercised;
  explore::CellList cells = {};  // those with `status` first
  std::size_t with_status = 0;

  // "12", or "1/12" if only one of its cells has its status.
  [[nodiscard]] std::string count_text() const;
};

struct GridRow {
  std::string name;
  std::vector<Square> squares = {};  // those with a cell

  [[nodiscard]] const Square* at(const std::string& column) const;
};

struct Grid {
  std::vector<std::string> columns;  // of `rows`
  std::vector<GridRow> rows;
  // "(any time)", "(chain)": they share few columns with other rows, so they are shown as lists.
  std::vector<GridRow> without_point;
};

// Points against faults and their targets ("SIGKILL sender"). It has every cell, and the search has
// columns of its own.
[[nodiscard]] Grid grid_of(const explore::Exploration& exploration);
inline constexpr char kGridNote[] =
    "An empty square has no cell: that fault does not apply at that point, another cell tests the "
    "same state, or it is listed as not covered.";

// Parts, and then taps and other targets, against kinds of failure ("dead", "disk"). It has the
// cells of the plan, and those of the search that failed. `without_point` is empty.
[[nodiscard]] Grid part_table_of(const explore::Exploration& exploration);
inline constexpr char kPartTableNote[] =
    "A square has the worst result of its cells (planned faults), and their number. Dead and "
    "silent "
    "are long outages; killed and paused are short ones.";

}  // namespace roulette::chaos::view

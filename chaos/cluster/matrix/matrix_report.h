// What became of the cells of a matrix: matrix.json, JUnit XML, the heat map, the exit code.
//
// Invariant: every selected cell is counted exactly once; a cell counts as exercised only when its
// fault fired with proof, its outcome was the expected one and its cluster's records passed. Pure:
// text in memory, written by the tool.
#pragma once

#include <string>
#include <vector>

#include "chaos/cluster/matrix/matrix.h"
#include "chaos/record/cell_result.h"

namespace roulette::chaos::cluster {

[[nodiscard]] record::CellResult result_of(const Cell& cell);  // NotRun

struct MatrixReport {
  std::string kind;  // "live" or "simulated"
  std::string scheme = "frost";
  std::uint64_t seed = 0;
  std::string points;
  double took_s = 0;
  std::size_t lives = 0;
  std::vector<record::CellResult> cells;

  [[nodiscard]] std::size_t count(record::CellStatus status) const;
  // 1 when a cell failed; 2 when one has no outcome or over 5 % are unreachable; else 0.
  [[nodiscard]] int exit_code() const;
};

[[nodiscard]] std::string matrix_json(const MatrixReport& report);
[[nodiscard]] std::string matrix_junit(const MatrixReport& report);
[[nodiscard]] std::string matrix_heat_map(const MatrixReport& report);

}  // namespace roulette::chaos::cluster

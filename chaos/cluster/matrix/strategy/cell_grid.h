// The cells of a series and their results: progress while they are tried, the verdict of each run
// applied to its cells, and the report.
//
// Invariant: a cell stays exercised only if the run that it was tried in passed. The files and the
// exit code come from the report alone.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "chaos/cluster/matrix/matrix_report.h"
#include "chaos/engine/strategy/progress.h"
#include "common/runtime/clock.h"

namespace roulette::chaos::cluster {

class CellGrid {
 public:
  // `report` lists the cells that are planned. `folder` exists.
  CellGrid(MatrixReport report, std::filesystem::path folder, bool json_output);

  [[nodiscard]] MatrixReport& report() { return report_; }
  [[nodiscard]] const std::filesystem::path& folder() const { return folder_; }
  [[nodiscard]] engine::StatusLine& line() { return line_; }

  // Shows the totals so far, and the cell that is tried now.
  void begin_cell(std::size_t cell);
  void end_cell(std::size_t cell, record::CellResult result);
  // Applies a run's verdict to the cells that ended in it, and writes its cells.json.
  [[nodiscard]] Status end_run(const Result<engine::RunEnd>& end);
  // Writes matrix.json, junit.xml and heatmap.txt, prints the summary, and returns the exit code.
  [[nodiscard]] Result<int> conclude();

 private:
  [[nodiscard]] double elapsed_s() const { return runtime::monotonic_s() - began_s_; }
  void print_summary() const;

  MatrixReport report_;
  std::filesystem::path folder_;
  bool json_;
  engine::StatusLine line_;
  std::vector<std::size_t> in_run_;
  double began_s_ = runtime::monotonic_s();
};

}  // namespace roulette::chaos::cluster

// See cell_grid.h.
#include "chaos/cluster/matrix/strategy/cell_grid.h"

#include <algorithm>
#include <iostream>
#include <map>
#include <span>
#include <utility>

#include "chaos/engine/strategy/strategy.h"
#include "common/base/strings.h"

namespace roulette::chaos::cluster {
namespace {

// "12/80 cells  0 failed  1 unreachable  2 min 10 s left  "
std::string cells_progress(std::span<const record::CellResult> cells, double elapsed_s) {
  const std::size_t left = record::count_cells(cells, record::CellStatus::NotRun),
                    done = cells.size() - left;
  std::string text = formatted("%zu/%zu cells  ", done, cells.size());
  for (const record::CellStatus status :
       {record::CellStatus::Failed, record::CellStatus::Unreachable})
    text += std::to_string(record::count_cells(cells, status)) + " " +
            std::string(record::status_row(status).name) + "  ";
  if (done > 0)
    text += duration_text(elapsed_s / static_cast<double>(done) * static_cast<double>(left)) +
            " left  ";
  return text;
}

}  // namespace

CellGrid::CellGrid(MatrixReport report, std::filesystem::path folder, bool json_output)
    : report_(std::move(report)), folder_(std::move(folder)), json_(json_output) {}

void CellGrid::begin_cell(std::size_t cell) {
  line_.progress(cells_progress(report_.cells, elapsed_s()) + report_.cells[cell].id);
}

void CellGrid::end_cell(std::size_t cell, record::CellResult result) {
  if (result.status != record::CellStatus::Exercised)
    line_.say(result.id + ": " + std::string(record::status_name(result.status)) + ": " +
              result.reason);
  line_.clear();
  report_.cells[cell] = std::move(result);
  in_run_.push_back(cell);
}

// What is wrong with a run is wrong with each of its cells: the records do not say which caused it.
Status CellGrid::end_run(const Result<engine::RunEnd>& end) {
  const std::vector<std::size_t> cells = std::exchange(in_run_, {});
  if (cells.empty()) return {};
  const bool failed = end && end->verdict.verdict == judge::VerdictKind::Fail;
  std::string why = end ? "" : end.error().message;
  if (end && end->verdict.verdict != judge::VerdictKind::Pass) {
    why = end->verdict.reasons.empty() ? "no reason" : end->verdict.reasons.front();
    line_.say("run " + end->run_dir + ": " + why);
  }
  // A violation must show in the report, also if none of the run's cells was exercised.
  const bool all =
      failed && std::ranges::none_of(cells, [&](std::size_t i) {
        const record::CellStatus status = report_.cells[i].status;
        return status == record::CellStatus::Exercised || status == record::CellStatus::Failed;
      });
  MatrixReport run;
  for (const std::size_t i : cells) {
    record::CellResult& cell = report_.cells[i];
    if (!why.empty() && (all || cell.status == record::CellStatus::Exercised)) {
      cell.status = failed ? record::CellStatus::Failed : record::CellStatus::Unproven;
      cell.reason = "its cluster's records: " + why;
    }
    run.cells.push_back(cell);
  }
  return engine::write_files(run.cells.front().run_folder, {{"cells.json", matrix_json(run)}});
}

Result<int> CellGrid::conclude() {
  line_.clear();
  report_.took_s = elapsed_s();
  const std::string json_output = matrix_json(report_), heat_map = matrix_heat_map(report_);
  const Status written = engine::write_files(folder_, {{"matrix.json", json_output},
                                                       {"junit.xml", matrix_junit(report_)},
                                                       {"heatmap.txt", heat_map}});
  if (!written) return written.error();
  if (json_) std::cout << json_output << std::flush;
  std::cerr << "\n" << heat_map;
  print_summary();
  return report_.exit_code();
}

void CellGrid::print_summary() const {
  std::map<std::string, std::vector<const record::CellResult*>>
      by_reason;  // cells share their run's
  for (const record::CellResult& cell : report_.cells)
    if (cell.status != record::CellStatus::Exercised)
      by_reason[cell.reason + cell.run_folder].push_back(&cell);
  for (const auto& [key, cells] : by_reason) {
    const record::CellResult& first = *cells.front();
    std::cerr << record::status_name(first.status) << ": " << first.id;
    if (cells.size() > 1) std::cerr << " and " << cells.size() - 1 << " more";
    std::cerr << ": " << first.reason << "\n";
    if (!first.run_folder.empty()) std::cerr << "  records: " << first.run_folder << "\n";
  }
  const char* words[] = {"pass", "fail", "inconclusive"};
  std::cerr << words[report_.exit_code()] << ": " << counted(report_.cells.size(), "cell") << ", "
            << report_.count(record::CellStatus::Exercised) << " exercised, "
            << report_.count(record::CellStatus::Unreachable) << " unreachable, "
            << report_.count(record::CellStatus::Unproven) << " unproven, "
            << report_.count(record::CellStatus::Failed) << " failed, "
            << report_.count(record::CellStatus::NotRun) << " not run; "
            << counted(report_.lives, "cluster") << ", " << duration_text(report_.took_s)
            << "\nrecords: " << folder_.string() << " (matrix.json, junit.xml, heatmap.txt)\n";
}

}  // namespace roulette::chaos::cluster

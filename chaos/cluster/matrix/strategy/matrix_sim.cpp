// The simulated matrix: every point's cells in a child process of their own.
//
// Invariant: which cells there are and what became of each depends on the seed alone, not on the
// number of children; a child that breaks makes all cells of its point failed, by name.
#include <algorithm>
#include <iostream>
#include <map>

#include "chaos/base/process/fan_out.h"
#include "chaos/cluster/matrix/strategy/matrix_strategy.h"
#include "chaos/cluster/sim/matrix_runs.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/json/members.h"

namespace roulette::chaos::record {

// How a child process returns a cell.
ROULETTE_JSON_MEMBERS(CellResult, id, point, fault, victims, occurrence,
                                   expected, status, reason, victim_names, took_ms, scheme)

}  // namespace roulette::chaos::record

namespace roulette::chaos::cluster {
namespace {

constexpr double kAnswerWithin_s = 300;  // one point with all its seconds

class SimulatedMatrix {
 public:
  explicit SimulatedMatrix(const MatrixOptions& options)
      : options_(options),
        story_{options.selection.seed, *sim::scheme_named(options.selection.scheme)},
        all_(sim::matrix_points(story_)) {
    std::copy_if(all_.begin(), all_.end(), std::back_inserter(firsts_), [&](const auto& point) {
      return matches_glob(options_.selection.points, point.name);
    });
  }

  Result<int> run() {
    if (firsts_.empty()) return no_point_matches(options_);
    const Result<std::unique_ptr<CellGrid>> made = make_matrix_grid(options_);
    if (!made) return made.error();
    CellGrid& grid = **made;
    std::cerr << firsts_.size() << " of " << counted(all_.size(), "point") << ", "
              << options_.selection.scheme << ", seed " << options_.selection.seed
              << (options_.pairs ? ", pairs" : "") << std::endl;
    (void)interrupted();
    FanOutHooks hooks;
    hooks.work = [this](std::uint64_t piece) { return work(firsts_[piece]); };
    hooks.done = [this](std::uint64_t piece, const std::string& text) { take(piece, text); };
    hooks.broke = [&](std::uint64_t piece, const std::string& why) {
      by_piece_[piece] = {whole_point(piece, record::CellStatus::Failed,
                                      "the worker process for this point exited: " + why)};
      grid.line().say(tally());
    };
    hooks.go_on = [&] {
      if (!by_piece_.empty()) grid.line().progress(tally());
      return !interrupted();
    };
    const unsigned jobs = options_.jobs == 0 ? usable_cores() : options_.jobs;
    const auto ran = fan_out({firsts_.size(), jobs, kAnswerWithin_s}, hooks);
    if (!ran) return ran.error();
    if (!bad_record_.empty()) return Error{ErrorKind::Internal, bad_record_};
    std::vector<record::CellResult>& cells = grid.report().cells;
    for (std::size_t i = 0; i < firsts_.size(); ++i) {
      if (!by_piece_.contains(i))
        by_piece_[i] = {
            whole_point(i, record::CellStatus::NotRun, "the matrix ended before this cell ran")};
      cells.insert(cells.end(), by_piece_[i].begin(), by_piece_[i].end());
    }
    return grid.conclude();
  }

 private:
  [[nodiscard]] std::string work(const sim::MatrixPoint& point) const {
    std::vector<record::CellResult> cells = sim::run_singles(point, story_);
    if (options_.pairs) {
      for (record::CellResult& cell : sim::run_pairs(point, all_, story_))
        cells.push_back(std::move(cell));
    }
    return json_line(json(cells));
  }

  void take(std::uint64_t piece, const std::string& text) {
    const json cells = json::parse(text, nullptr, false);
    if (cells.is_array())
      by_piece_[piece] = cells.get<std::vector<record::CellResult>>();
    else
      bad_record_ = "the record of " + firsts_[piece].name + " cannot be parsed";
  }

  // One cell that stands for all those of a point without results.
  [[nodiscard]] record::CellResult whole_point(std::uint64_t piece, record::CellStatus status,
                                       const std::string& reason) const {
    record::CellResult cell;
    cell.id = cell.point = firsts_[piece].name;
    cell.fault = cell.victims = "any";
    cell.status = status;
    cell.reason = reason;
    cell.scheme = options_.selection.scheme;
    return cell;
  }

  [[nodiscard]] std::string tally() const {
    std::size_t cells = 0;
    std::ptrdiff_t failed = 0;
    for (const auto& [piece, list] : by_piece_) {
      cells += list.size();
      failed += std::ranges::count(list, record::CellStatus::Failed, &record::CellResult::status);
    }
    return std::to_string(by_piece_.size()) + "/" + counted(firsts_.size(), "point") + "  " +
           counted(cells, "cell") + "  " + std::to_string(failed) + " failed";
  }

  const MatrixOptions& options_;
  sim::MatrixStory story_;
  std::vector<sim::MatrixPoint> all_, firsts_;
  std::map<std::uint64_t, std::vector<record::CellResult>> by_piece_;
  std::string bad_record_;
};

}  // namespace

Result<int> run_simulated_matrix(const MatrixOptions& options) {
  return SimulatedMatrix(options).run();
}

}  // namespace roulette::chaos::cluster

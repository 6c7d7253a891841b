// The live matrix: deals the cells out to runs, each on a fresh cluster. See matrix_strategy.h.
#include "chaos/cluster/matrix/strategy/matrix_strategy.h"

#include <algorithm>
#include <deque>
#include <iostream>

#include "chaos/cluster/matrix/live/cell_run.h"
#include "chaos/cluster/matrix/live/matrix_cluster.h"
#include "chaos/cluster/target/binary_flags.h"
#include "chaos/engine/strategy/strategy.h"
#include "chaos/evidence/govern/governed.h"
#include "common/base/strings.h"

namespace roulette::chaos::cluster {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kCellsPerLife = 60;
constexpr std::size_t kFirstStartsPerLife = 2;     // n-t: with t signers the others begin
constexpr std::size_t kMostLivesWithoutACell = 3;  // clusters that do not start: then give up

class LiveMatrix final : public engine::Strategy {
 public:
  // `cluster`: what all runs have in common.
  LiveMatrix(std::vector<Cell> cells, MatrixCluster::Options cluster, CellGrid& grid)
      : cells_(std::move(cells)), options_(std::move(cluster)), grid_(grid) {
    for (std::size_t i = 0; i < cells_.size(); ++i) {
      grid_.report().cells.push_back(result_of(cells_[i]));
      grid_.report().cells.back().scheme = options_.plan.scheme;
      pending_.push_back(i);
    }
  }

  Result<std::optional<engine::PlannedRun>> next() override {
    if (pending_.empty() || first_error_ || idle_ == kMostLivesWithoutACell)
      return std::optional<engine::PlannedRun>();
    const std::vector<std::size_t> hand = deal();
    options_.seed = grid_.report().seed * 1000 + grid_.report().lives;
    options_.first_starts = static_cast<std::size_t>(
        std::count_if(hand.begin(), hand.end(), [&](std::size_t i) { return first_start(i); }));
    options_.expects_refusal = std::any_of(hand.begin(), hand.end(), [&](std::size_t i) {
      // Where a signer never ran, the tool saw too few of them die for safe-refusal to count it.
      return cells_[i].expected == CellExpectation::Refusal && !first_start(i);
    });
    cluster_ = std::make_unique<MatrixCluster>(options_, [this, hand] { try_cells(hand); });
    return std::optional(
        engine::PlannedRun{cluster_->experiment(), "", idle_++ > 0, cluster_.get()});
  }

  Status record(const engine::RunResult& run) override {
    if (!run.end && grid_.report().lives == 0) first_error_ = run.end.error().kind;
    return grid_.end_run(run.end);
  }

  // If the first cluster does not start there is nothing to report.
  Result<int> conclude() override {
    return first_error_ ? exit_code(*first_error_) : grid_.conclude();
  }

 private:
  // Where all sign, a cluster that lacks one pays nothing, so nobody is left out of its start.
  bool first_start(std::size_t i) const {
    return cells_[i].provocation == Provocation::FirstStart && matrix_scheme(options_.plan).spare;
  }

  // Cells that need a signer that never ran come first in a life: the first of two while t others
  // run, so its victims must be itself alone, or more than a quorum can spare.
  std::vector<std::size_t> deal_first_starts() const {
    std::vector<std::size_t> narrow, wide;
    for (const std::size_t i : pending_) {
      if (!first_start(i)) continue;
      const CellVictims victims = cells_[i].victims;
      const bool alone =
          victims == CellVictims::SignerInSession || victims == CellVictims::SignersTooMany;
      (alone ? narrow : wide).push_back(i);
    }
    std::vector<std::size_t> out;
    if (!narrow.empty()) out.push_back(narrow.front());
    if (!wide.empty())
      out.push_back(wide.front());
    else if (narrow.size() > 1)
      out.push_back(narrow[1]);
    out.resize(std::min(out.size(), kFirstStartsPerLife));
    return out;
  }

  static int rank(const Cell& cell) {
    if (cell.victims == CellVictims::Node) return 2;
    return cell.expected == CellExpectation::Progress ? 0 : 1;
  }

  std::vector<std::size_t> deal() const {
    std::vector<std::size_t> out = deal_first_starts();
    const auto firsts = static_cast<std::ptrdiff_t>(out.size());
    for (const std::size_t i : pending_) {
      if (out.size() < kCellsPerLife && !first_start(i)) out.push_back(i);
    }
    // Those that leave no quorum come last, so that the others stand in one long interval with a
    // quorum; the node's before them would un-mine what they settled.
    std::stable_sort(out.begin() + firsts, out.end(), [&](std::size_t a, std::size_t b) {
      return rank(cells_[a]) < rank(cells_[b]);
    });
    return out;
  }

  void try_cells(const std::vector<std::size_t>& hand) {
    ++grid_.report().lives;
    for (const std::size_t i : hand) {
      grid_.begin_cell(i);
      CellRun run(*cluster_, cells_[i]);
      record::CellResult result = run.execute();
      if (cluster_->interrupted()) return;
      result.run_folder = cluster_->session().run_dir;
      result.scheme = options_.plan.scheme;
      grid_.end_cell(i, std::move(result));
      std::erase(pending_, i);
      idle_ = 0;
      if (!run.clean())
        return grid_.line().say("the cluster did not recover from " + cells_[i].id() +
                                "; the remaining cells get a new one");
    }
  }

  std::vector<Cell> cells_;
  MatrixCluster::Options options_;
  CellGrid& grid_;
  std::deque<std::size_t> pending_;
  std::unique_ptr<MatrixCluster> cluster_;  // of the current run
  std::size_t idle_ = 0;                    // runs begun since a cell was last tried
  std::optional<ErrorKind> first_error_;
};

Result<int> run_live_matrix(const MatrixOptions& options, const ClusterPlan& plan) {
  if (const Status allowed = evidence::govern::refuse_under_rules("matrix --live"); !allowed)
    return allowed.error();
  const Result<std::vector<Cell>> cells = select_cells(options.selection);
  if (!cells) return cells.error();
  if (cells->empty()) return no_point_matches(options);
  const Result<Binaries> binaries =
      ClusterSession::preflight(plan, binary_options(options.subject_flags));
  if (!binaries) return binaries.error();
  const Result<std::unique_ptr<CellGrid>> made = make_matrix_grid(options);
  if (!made) return made.error();
  CellGrid& grid = **made;
  std::cerr << counted(cells->size(), "cell") << ", " << plan.scheme << ", seed "
            << options.selection.seed << ", folder " << grid.folder().string() << std::endl;
  LiveMatrix matrix(*cells, {plan, *binaries}, grid);
  engine::RunOptions each = options;
  each.runs_dir = grid.folder() / "lives";
  return engine::run_series(matrix, each);
}

}  // namespace

Error no_point_matches(const MatrixOptions& options) {
  return {ErrorKind::Usage, "--points " + options.selection.points +
                                " matches no kill point: `roulette killpoints` lists them"};
}

Result<std::unique_ptr<CellGrid>> make_matrix_grid(const MatrixOptions& options) {
  runtime::KernelEntropy entropy;
  ByteArray<2> tag{};
  entropy.fill(tag);
  const auto folder =
      engine::make_series_folder(options.runs_dir, options.out_dir, "matrix-" + to_hex(tag));
  if (!folder) return folder.error();
  if (fs::exists(*folder / "matrix.json"))
    return Error{ErrorKind::Preflight,
                 folder->string() + " already holds a matrix: name a new folder with --out"};
  MatrixReport report;
  report.kind = options.simulated ? "simulated" : "live";
  report.scheme = options.selection.scheme;
  report.seed = options.selection.seed;
  report.points = options.selection.points;
  return std::make_unique<CellGrid>(std::move(report), *folder, options.json);
}

Result<int> matrix_command(const MatrixOptions& options) {
  const Result<ClusterPlan> plan = plan_of(options.selection);
  if (!plan) return plan.error();
  return options.simulated ? run_simulated_matrix(options) : run_live_matrix(options, *plan);
}

}  // namespace roulette::chaos::cluster

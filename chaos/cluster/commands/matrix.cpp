// `roulette matrix`: injects every fault at every kill point.
#include "chaos/cli/command.h"
#include "chaos/cluster/matrix/strategy/matrix_strategy.h"
#include "common/crypto/schemes.h"

namespace roulette::chaos::cluster {
namespace {

Result<int> checked_matrix_command(const MatrixOptions& options) {
  if (!options.live && !options.simulated)
    return Error{ErrorKind::Usage, "--live or --sim is required"};
  return matrix_command(options);
}

const cli::Registration kMatrixCommand(cli::Task::Test, "matrix", [](cli::Command& c) {
  c.summary = "Inject every fault at every kill point, and report the coverage";
  c.details = "Give either --live or --sim.";
  c.example = "roulette matrix --sim --points 'signer.*'";
  c.exit_codes = "1: a case failed.";
  c.reads_planted_bug = true;
  auto& o = c.runs(checked_matrix_command);
  c.toggle("--live", o.live, "Use real processes");
  c.toggle("--sim", o.simulated, "Use the simulator").excludes({"--live", "--fault"});
  c.text("--scheme NAME", o.selection.scheme, "Sign with one of " + crypto::scheme_names());
  c.text("--points GLOB", o.selection.points, "Test only the kill points that match");
  c.text("--fault NAME", o.selection.blow,
         "Inject only SIGTERM, SIGKILL, pause, kill-without-restart or power-loss")
      .by_default("all but power-loss");
  c.toggle("--full", o.selection.full,
           "Test all middle and last occurrences of a point, not a random tenth");
  c.toggle("--slice", o.selection.slice,
           "Test one case per point: SIGKILL at its first occurrence");
  c.toggle("--pairs", o.pairs, "Also test every ordered pair of points with SIGKILL")
      .needs("--sim");
  c.number("--seed N", o.selection.seed, "Draw cases, targets and loads from this seed");
  c.number("--jobs N", o.jobs, "Use this many processes", 1, 1024)
      .by_default("one per core")
      .needs("--sim");
  c.toggle("--json", o.json, "Print matrix.json");
  c.toggle("--keep", o.keep, "Keep work/ of every cluster");
  c.text("--out FOLDER", o.out_dir, "Write the report and the records here")
      .by_default("a new folder in --runs");
  cli::add_runs_folder(c, o.runs_dir);
  cli::add_subject_flags(c, o.subject_flags, engine::FlagLevel::Programs);
});

}  // namespace
}  // namespace roulette::chaos::cluster

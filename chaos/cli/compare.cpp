// `roulette compare`: runs one experiment for each signing scheme or variant.
#include "chaos/cli/command.h"
#include "chaos/engine/strategy/compare_strategy.h"
#include "common/crypto/schemes.h"

namespace roulette::chaos::cli {
namespace {

const Registration kCompareCommand(Task::Run, "compare", [](Command& c) {
  c.summary = "Compare signing schemes, or your own systems, under the same load and faults";
  c.details = "`roulette examples` creates the folder examples/.";
  c.example = "roulette compare examples/compare-signer-kill.yaml --schemes frost,single";
  c.exit_codes = "1: a run failed.";
  c.reads_planted_bug = true;
  auto& o = c.runs(engine::compare_command);
  c.text("FILE", o.paths,
         "One experiment file of the built-in cluster, or several of your own systems, which all "
         "get the load and the faults of the first")
      .required();
  c.text("--schemes NAME", o.schemes,
         "Run only these, with the first as the reference: " + crypto::scheme_names() +
             ", or variants in the file")
      .comma_separated()
      .by_default("all");
  c.toggle("--benchmark", o.benchmark,
           "Replace the files' load and faults: find a rate that all sustain, and kill members at "
           "half that rate. Any files may be mixed")
      .excludes({"--duration"});
  c.number("--restart-ms N", o.restart_ms, "Start a killed member again after this many ms", 0,
           60'000)
      .needs("--benchmark");
  c.number("--repeat N", o.repeat,
           "Run each one this many times, in turns; with --benchmark at least twice", 1, 100);
  c.number("--seed N", o.seed, "Draw the schedule from this seed").by_default("seed in the file");
  c.number("--duration SECONDS", o.duration_s, "Run the load for this long")
      .by_default("duration_s in the file");
  c.text("--var NAME=VALUE", o.variables, "Override a variable in each file that defines it")
      .one_value_each();
  c.toggle("--dry-run", o.dry_run, "Print the variants and their schedules; start nothing");
  c.toggle("--json", o.json, "Print compare.json");
  c.toggle("--csv", o.csv, "Print compare.csv").excludes({"--json"});
  c.toggle("--keep", o.keep, "Keep work/ of every run");
  c.text("--out FOLDER", o.out_dir, "Write report.html and compare.json, .csv and .txt here")
      .by_default("a new folder in --runs");
  add_runs_folder(c, o.runs_dir);
  add_subject_flags(c, o.subject_flags, engine::FlagLevel::Programs);
});

}  // namespace
}  // namespace roulette::chaos::cli

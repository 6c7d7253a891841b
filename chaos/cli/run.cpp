// `roulette run`: runs experiments, each to a verdict.
#include "chaos/cli/command.h"
#include "chaos/engine/strategy/repeat_strategy.h"
#include "chaos/fault/fault_kind.h"

namespace roulette::chaos::cli {
namespace {

const Registration kRunCommand(Task::Run, "run", [](Command& c) {
  c.summary = "Run experiments: apply load, inject faults and print a verdict";
  c.details =
      "docs/reference/fault-kinds.md describes each fault. "
      "`roulette examples` creates the folder examples/.";
  c.example = "roulette run examples/mid-round-kills.yaml --seed 7";
  c.exit_codes = "1: the verdict is `fail`, or the run is worse than its --baseline.";
  c.reads_planted_bug = true;
  c.list_title = "Faults that an experiment can inject";
  for (const auto& fault : fault::fault_table()) c.list.push_back({fault->name, fault->summary});
  auto& o = c.runs(engine::run_command);
  o.program = program_name();
  c.text("PATH", o.paths, "Experiment files, or folders of them").required();
  c.number("--seed N", o.seed, "Draw the schedule from this seed").by_default("seed in the file");
  c.number("--duration SECONDS", o.duration_s, "Run the load for this long")
      .by_default("duration_s in the file");
  c.text("--var NAME=VALUE", o.variables, "Override a variable of the file's configuration")
      .one_value_each();
  c.number("--repeat N", o.repeat, "Run each experiment this many times", 1, 100);
  c.toggle("--dry-run", o.dry_run,
           "Print the fault schedule and check the setup, without injecting a fault. A signer is "
           "also asked for one signature");
  c.toggle("--json", o.json, "Print verdict.json");
  c.text("--junit FILE", o.junit,
         "Write each run's verdict and invariants to this file as JUnit XML");
  c.toggle("--keep", o.keep, "Keep work/, the processes' folders and logs, after the run");
  c.text("--baseline PATH", o.baselines,
         "Fail if slower or less resilient than this bundle, run or folder of them")
      .one_value_each();
  c.text("--trust KEY", o.trust,
         "Accept only baselines signed by this key: a fingerprint or a file");
  add_runs_folder(c, o.runs_dir);
  c.text("--series FOLDER", o.series_dir,
         "Compare payments, nonces and slots with those of earlier runs that named this folder");
  c.text("--id-file FILE", o.id_file, "").hidden();  // `roulette serve` finds its runs by it
  add_actor_flags(c, o.govern, o.key);
  add_subject_flags(c, o.subject_flags, engine::FlagLevel::Implementations);
});

}  // namespace
}  // namespace roulette::chaos::cli

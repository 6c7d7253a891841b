// `roulette escalate`: finds the most severe faults under which the objectives still hold.
#include "chaos/cli/command.h"
#include "chaos/engine/strategy/escalate_strategy.h"

namespace roulette::chaos::cli {
namespace {

const Registration kEscalateCommand(Task::Run, "escalate", [](Command& c) {
  c.summary = "Find the most severe faults under which a service meets its objectives";
  c.details = "`roulette examples` creates the folder examples/.";
  c.example = "roulette escalate examples/compare-signer-kill.yaml --p99-ms 500";
  c.exit_codes = "1: an invariant was violated, or no step met the objectives.";
  c.reads_planted_bug = true;
  auto& o = c.runs(engine::escalate_command);
  c.text("FILE", o.path, "Experiment file; no step goes beyond its faults").required();
  c.decimal("--availability PERCENT", o.availability_percent,
            "Require this share of payments to be accepted within one second", 100)
      .by_default("99");
  c.decimal("--p99-ms MS", o.objectives.p99_ms, "Limit the 99th percentile latency under faults");
  c.decimal("--recovery-ms MS", o.objectives.recovery_ms,
            "Limit the time until a victim is ready, and the outage after each fault");
  c.text("--from LEVEL", o.from, "Start at SIGTERM, SIGKILL or loss").by_default("the first level");
  c.text("--below BUNDLE", o.below, "Show that the level below --from passed, by its run's bundle");
  c.number("--seed N", o.seed, "Draw the schedule from this seed").by_default("seed in the file");
  c.toggle("--dry-run", o.dry_run, "Print the steps; start nothing");
  c.toggle("--json", o.json, "Print steps, trials and result as JSON");
  add_operator_key(c, o.key);
  add_runs_folder(c, o.runs_dir);
  add_subject_flags(c, o.subject_flags, engine::FlagLevel::Programs);
});

}  // namespace
}  // namespace roulette::chaos::cli

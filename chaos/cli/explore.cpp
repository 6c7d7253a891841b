// `roulette explore`: finds the fault that makes a user's system fail, without being told where.
#include "chaos/cli/command.h"
#include "chaos/engine/strategy/copy_capacity.h"
#include "chaos/explore/strategy/explore_strategy.h"

namespace roulette::chaos::cli {
namespace {

const Registration kExploreCommand(Task::Run, "explore", [](Command& c) {
  c.summary = "Try faults at every point of your own service or signer, until one does harm";
  c.details =
      "The file needs no `faults`. A later call continues where this one stopped. "
      "docs/guides/exploring.md describes the plan and the result. "
      "`roulette examples` creates the folder examples/.";
  c.example = "roulette explore examples/payout/explore.yaml --minutes 5";
  c.exit_codes =
      "0: every planned cell held. 1: there is a finding. 2: some cells were not tried, not "
      "reached or not proven.";
  auto& o = c.runs(explore::explore_command);
  o.program = program_name();
  c.text("FILE", o.path, "Experiment file with a `system` section").required();
  c.decimal("--minutes N", o.minutes, "Plan no run beyond this many minutes",
            explore::kMostExploreMinutes)
      .by_default("30");
  c.number("--seed N", o.seed, "Order equally dangerous cells by this seed", 0,
           explore::kMostExploreSeed)
      .by_default("seed in the file");
  c.text("--var NAME=VALUE", o.variables, "Override a variable of the file's configuration")
      .one_value_each();
  c.number("--copies N", o.copies,
           "Explore at most this many private copies at once; 0: the system itself", 0,
           engine::kMostSystemCopies)
      .by_default("as many as the machine has room for");
  c.toggle("--dry-run", o.dry_run, "Check the setup for every kind of fault; inject none");
  c.toggle("--observe", o.observe, "Draw the sequence diagram and plan the cells; inject no fault");
  c.toggle("--keep-going", o.keep_going, "Continue after a finding");
  c.toggle("--fresh", o.fresh, "Start a new exploration, even if the last one is not complete");
  c.text("--out FOLDER", o.out_dir, "Keep the exploration in this folder")
      .by_default("a new one under --runs");
  c.text("--junit FILE", o.junit, "Write the JUnit XML to this file too");
  c.toggle("--json", o.json, "Print explore.json");
  c.toggle("--keep", o.keep, "Keep work/, the processes' logs, after each run");
  add_runs_folder(c, o.runs_dir, "Create and look for explorations here");
  add_actor_flags(c, o.govern, o.key);
});

}  // namespace
}  // namespace roulette::chaos::cli

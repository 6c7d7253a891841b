// `roulette mutants`: checks that every planted bug is found by the check that should find it.
#include <algorithm>
#include <cstdio>

#include "chaos/cli/command.h"
#include "chaos/cluster/sweep/mutants.h"

namespace roulette::chaos::cluster {
namespace {

struct HuntOptions : MutantOptions {
  std::vector<std::string> only;
  bool list = false, live = false;
};

#ifdef ROULETTE_MUTANTS
using mutants::Mutant;

Result<std::vector<const Mutant*>> chosen_mutants(const HuntOptions& options) {
  std::vector<const Mutant*> out;
  for (const std::string& name : options.only) {
    if (mutants::find(name) == nullptr)
      return Error{ErrorKind::Usage, "unknown planted bug (see --list): " + name};
  }
  for (const Mutant& mutant : mutants::all()) {
    const bool wanted = std::count(options.only.begin(), options.only.end(), mutant.name) > 0;
    if (options.only.empty() || wanted) out.push_back(&mutant);
  }
  return out;
}

Result<int> mutants_command(const HuntOptions& options) {
  if (const auto known = simulated_scheme(options.scheme); !known) return known.error();
  const auto wanted = chosen_mutants(options);
  if (!wanted) return wanted.error();
  if (options.list) {
    for (const Mutant* mutant : *wanted) {
      const std::string must(mutant->simulated() ? mutant->must_fail : mutant->live_must_fail);
      std::printf("%-26s %s%s; exposed by: %s; must fail: %s%s\n",
                  std::string(mutant->name).c_str(), std::string(mutant->wrong).c_str(),
                  (mutant->scheme.empty() ? "" : " (" + std::string(mutant->scheme) + ")").c_str(),
                  std::string(mutant->exposed_by).c_str(), must.empty() ? "nothing" : must.c_str(),
                  mutant->simulated() ? "" : " (live)");
    }
    return kExitPass;
  }
  if (options.live) return hunt_live(options, *wanted);
  for (const Mutant* mutant : *wanted) {
    if (!mutant->simulated() && !options.only.empty())
      return Error{ErrorKind::Usage,
                   std::string(mutant->name) + " needs real processes: add --live"};
  }
  return hunt_simulated(options, *wanted);
}
#else
Result<int> mutants_command(const HuntOptions&) {
  return Error{ErrorKind::Usage,
               "this build has no planted bugs: run `tools/mutants`, which builds them in "
               "build/mutants/bin and tests for each"};
}
#endif

const cli::Registration kMutantsCommand(cli::Task::Test, "mutants", [](cli::Command& c) {
  c.summary = "Check that the simulator or a live run finds each planted bug";
  c.details = "Only the build that `tools/mutants` makes has planted bugs.";
  c.example = "roulette mutants --list";
  c.exit_codes = "1: a bug was missed.";
  c.reads_planted_bug = true;
  auto& o = c.runs(mutants_command);
  c.text("NAME", o.only, "Planted bugs to look for").by_default("all");
  c.toggle("--list", o.list, "List the bugs and the checks that must find them");
  c.toggle("--live", o.live, "Use real processes instead of the simulator");
  c.number("--schedules N", o.schedules, "Run at most this many schedules per bug", 1)
      .by_default("5000; stand-in: 20000");
  c.number("--seed N", o.seed, "Start at this seed and count up");
  c.number("--jobs N", o.jobs, "Use this many processes", 1, 1024).by_default("one per core");
  c.text("--scheme NAME", o.scheme,
         "Sign with one of " + sim::scheme_list() +
             "; stand-in skips the cryptography and runs more schedules");
  c.text("--cells FOLDER", o.cells_dir, "Read the experiments for --live from here");
  c.text("--runs FOLDER", o.runs_dir, "Keep the smallest failing schedule of each bug here");
  c.toggle("--json", o.json, "Print the result as JSON");
  cli::add_subject_flags(c, o.subject_flags, engine::FlagLevel::Programs);
});

}  // namespace
}  // namespace roulette::chaos::cluster

// `roulette sim`: runs many fault schedules through the simulator.
#include <cstdio>
#include <filesystem>

#include "chaos/cli/command.h"
#include "chaos/cluster/commands/replay.h"
#include "chaos/cluster/sweep/carry.h"
#include "chaos/cluster/sweep/shrunk.h"
#include "chaos/cluster/sweep/sweep.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::cluster {
namespace {

struct SimOptions : ScheduleSweepOptions {
  std::string from_run;
  bool ceremonies = false;
};

// What fired in a live run, written as a schedule, and that schedule's verdict.
int replay_of_run(const SimOptions& options) {
  const auto carried = schedule_of_run(options.from_run);
  if (!carried) return report_error(carried.error());
  const std::string path = (std::filesystem::path(options.out_dir) / "carried.json").string();
  if (const Status made = runtime::create_folder_durably(options.out_dir); !made)
    return report_error(made.error());
  if (const Status written = write_schedule_file(path, carried->file); !written)
    return report_error(written.error());
  std::fprintf(stderr, "faults converted: %zu, written to %s\n",
               carried->file.schedule.faults.size(), path.c_str());
  for (const std::string& left : carried->left) {
    std::fprintf(stderr, "not converted: %s\n", left.c_str());
  }
  ReplayOptions replay;
  replay.file = path;
  replay.json = options.json;
  return replay_command(replay);
}

int sim_command(const SimOptions& options) {
  if (options.ceremonies) return sweep_ceremonies(options);
  return options.from_run.empty() ? sweep_schedules(options) : replay_of_run(options);
}

const cli::Registration kSimCommand(cli::Task::Test, "sim", [](cli::Command& c) {
  c.summary = "Run random fault schedules against a simulated cluster, in virtual time";
  c.example = "roulette sim --schedules 200 --seed 1";
  c.exit_codes = "1: an invariant was violated.";
  c.reads_planted_bug = true;
  auto& o = c.runs(sim_command);
  c.number("--schedules N", o.schedules, "Run this many schedules", 1)
      .by_default("1000, or as many as --minutes allows");
  c.decimal("--minutes MINUTES", o.minutes, "Start no new schedule after this time");
  c.number("--seed N", o.seed, "Start at this seed and count up");
  c.number("--jobs N", o.jobs, "Use this many processes", 1, 1024).by_default("one per core");
  c.text("--scheme NAME", o.scheme,
         "Sign with one of " + sim::scheme_list() +
             "; stand-in skips the cryptography and runs more schedules");
  c.toggle("--check-determinism", o.check_determinism, "Run each seed twice and compare");
  c.toggle("--no-shrink", o.no_shrink, "Do not shrink failed schedules");
  c.text("--from-run FOLDER", o.from_run,
         "Convert the faults of this live run to a schedule and run it");
  c.toggle("--ceremonies", o.ceremonies, "Simulate key generation instead of payments")
      .excludes({"--scheme", "--check-determinism", "--from-run"});
  c.text("--out FOLDER", o.out_dir, "Write shrunk schedules here");
  c.toggle("--json", o.json, "Print the result as JSON");
});

}  // namespace
}  // namespace roulette::chaos::cluster

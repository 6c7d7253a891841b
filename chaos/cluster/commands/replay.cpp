// `roulette replay`: one schedule, from a seed or a file, told line by line, and its verdict.
//
// Invariant: what is printed depends on the schedule alone; a file that names a violation says
// whether it is still there. The trace goes to stdout as it happens, so a machine that ends the
// process has shown what led there.
#include <cinttypes>
#include <cstdio>
#include <iostream>

#include "chaos/cli/command.h"
#include "chaos/cluster/commands/replay.h"
#include "chaos/cluster/sim/narrate.h"
#include "chaos/cluster/sweep/carry.h"
#include "chaos/cluster/sweep/shrunk.h"
#include "chaos/cluster/sweep/sweep.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::cluster {
namespace {

Result<sim::ScheduleFile> wanted(const ReplayOptions& options) {
  if (options.seed.has_value() == !options.file.empty()) {
    return Error{ErrorKind::Usage, "give either --seed or a FILE"};
  }
  if (!options.file.empty()) return read_schedule_file(options.file);
  sim::ScheduleFile file;
  const auto scheme = simulated_scheme(options.scheme);
  if (!scheme) return scheme.error();
  file.scheme = options.scheme;
  file.schedule = sim::draw_schedule(*options.seed, *scheme);
  return file;
}

void print_json(const sim::SeedRecord& record, const char* verdict) {
  json violations = json::array();
  for (const sim::Violation& violation : record.violations) {
    violations.push_back({{"id", violation.id}, {"text", violation.text}});
  }
  const json out{{"verdict", verdict},
                 {"seed", record.seed},
                 {"withdrawals", record.withdrawals},
                 {"faults_fired", record.faults_fired},
                 {"probes", record.probes},
                 {"violations", std::move(violations)},
                 {"trace_hash", hex64(record.trace_hash)},
                 {"unseed", hex64(record.unseed)}};
  std::cout << json_line(out) << std::endl;
}

void print_verdict(const sim::ScheduleFile& file, const sim::SeedRecord& record) {
  for (const sim::Violation& violation : record.violations) {
    std::printf("%s: %s\n", violation.id.c_str(), violation.text.c_str());
  }
  std::printf("trace_hash %016" PRIx64 "  unseed %016" PRIx64 "  %" PRIu64 " faults fired\n",
              record.trace_hash, record.unseed, record.faults_fired);
  if (!record.violations.empty()) {
    std::printf("fail: %s\n", counted(record.violations.size(), "violation").c_str());
    return;
  }
  std::printf("pass: %s\n", file.violates.empty()
                                ? "every payment settled once, and the records agree"
                                : "the violation recorded in the file no longer occurs");
}

Status shrink_it(const sim::ScheduleFile& file, const sim::SeedRecord& record,
                 const std::string& folder) {
  const auto shrunk = shrink_to_file(file.schedule, file.scheme, record.violations.front().id,
                                     folder, {});
  if (!shrunk) return shrunk.error();
  if (!shrunk->fails_again) {
    std::fprintf(stderr, "the schedule did not fail again, so it was not shrunk\n");
    return {};
  }
  std::fprintf(stderr, "shrunk from %zu to %zu faults (runs: %zu)%s\nnext: roulette replay %s\n",
               shrunk->faults_before, shrunk->file.schedule.faults.size(), shrunk->runs,
               shrunk->minimal ? "" : " (not minimal: out of time)", shrunk->path.c_str());
  return {};
}

int print_experiment(const sim::ScheduleFile& file) {
  const auto experiment = experiment_of(file);
  if (!experiment) return report_error(experiment.error());
  std::printf("%s", experiment->yaml.c_str());
  std::fprintf(stderr, "faults converted: %zu; not convertible: %zu (listed in the file)\n",
               experiment->carried, experiment->left.size());
  return kExitPass;
}

const cli::Registration kReplayCommand(cli::Task::Test, "replay", [](cli::Command& c) {
  c.summary = "Run one simulator schedule again and print what happens";
  c.example = "roulette replay --seed 42";
  c.exit_codes = "1: an invariant was violated.";
  c.reads_planted_bug = true;
  auto& o = c.runs(replay_command);
  c.text("FILE", o.file, "Schedule file, as `roulette sim` writes it");
  c.number("--seed N", o.seed, "Draw the schedule from this seed instead of reading FILE");
  c.text("--scheme NAME", o.scheme, "With --seed, sign with one of " + sim::scheme_list());
  c.toggle("--all", o.all, "Print heartbeats, pings and polls too");
  c.toggle("--json", o.json, "Print only the result, as JSON");
  c.toggle("--as-experiment", o.as_experiment, "Print the faults as a file for `roulette run`");
  c.toggle("--shrink", o.shrink, "Write the smallest schedule that fails in the same way");
  c.text("--out FOLDER", o.out_dir, "Write the shrunk schedule here");
});

}  // namespace

int replay_command(const ReplayOptions& options) {
  auto file = wanted(options);
  if (!file) return report_error(file.error());
  if (options.as_experiment) return print_experiment(*file);
  sim::Trace::Listener tell;
  if (!options.json) {
    std::printf("%s\n", sim::to_text(file->schedule).c_str());
    // A line is out before the next one happens.
    (void)std::setvbuf(stdout, nullptr, _IOLBF, BUFSIZ);
    tell = [all = options.all](const sim::TraceLine& line) {
      if (all || sim::worth_telling(line)) std::printf("%s\n", sim::narrate(line).c_str());
    };
  }
  (void)std::fflush(stdout);
  const auto record = run_apart(file->schedule, tell);
  if (!record) return report_error(record.error());
  const bool clean = record->violations.empty();
  if (options.json) print_json(*record, clean ? "pass" : "fail");
  else print_verdict(*file, *record);
  (void)std::fflush(stdout);
  if (options.shrink && clean)
    std::fprintf(stderr, "the schedule does not fail: nothing to shrink\n");
  if (options.shrink && !clean) {
    if (const Status done = shrink_it(*file, *record, options.out_dir); !done) {
      return report_error(done.error());
    }
  }
  return clean ? kExitPass : kExitFail;
}

}  // namespace roulette::chaos::cluster

// `roulette bench`: measures what signing costs on this machine.
#include <algorithm>
#include <iostream>

#include "chaos/cli/command.h"
#include "chaos/cluster/bench/report/report.h"
#include "chaos/cluster/target/environment.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::cluster {
namespace {

struct BenchCommandOptions : bench::BenchOptions {
  std::vector<std::string> parts;
  std::string out_file;
  bool json = false;
};

Result<int> bench_command(const BenchCommandOptions& options) {
  const Result<std::string> runs = engine::runs_folder(options.runs_dir);
  if (!runs) return runs.error();
  json out = {
      {"format", "roulette-bench"}, {"version", 1}, {"machine", json::parse(machine_json(*runs))}};
  for (const auto& [part, measure] :
       {std::pair("steps", &bench::bench_steps), std::pair("signing", &bench::bench_signing),
        std::pair("service", &bench::bench_service), std::pair("load", &bench::bench_load)}) {
    const bool named = std::ranges::count(options.parts, std::string(part)) > 0;
    if (options.parts.empty() ? measure == &bench::bench_load : !named) continue;
    const Result<json> measured = measure(options, options.json ? stderr : stdout);
    if (!measured) return measured.error();
    out[part] = *measured;
  }
  const std::string text = out.dump(2) + "\n";
  if (options.json) std::cout << text;
  if (options.out_file.empty()) return kExitPass;
  const Status written = runtime::write_file_durably(options.out_file, as_bytes(text), 0644);
  return written ? Result<int>(kExitPass) : written.error();
}

const cli::Registration kBenchCommand(cli::Task::Test, "bench", [](cli::Command& c) {
  c.summary = "Measure the cost of signing on this machine";
  c.example = "roulette bench steps signing";
  c.reads_planted_bug = true;
  auto& o = c.runs(bench_command);
  c.text("PART", o.parts,
         "steps (in one process), signing (real signers), service (whole clusters) or load (the "
         "accuracy and speed of the load generator)")
      .one_of({"steps", "signing", "service", "load"})
      .by_default("all but load");
  c.number("--repetitions N", o.repetitions, "Take each step's median of this many runs", 1, 1000);
  c.number("--signatures N", o.signatures, "Make this many signatures per setup", 8, 1000000);
  c.number("--seconds SECONDS", o.seconds, "Measure each cluster this long, after 3 s of warm-up",
           1, 600);
  c.number("--clients N", o.clients, "Measure a 3-of-5 cluster with this many clients", 1, 1000)
      .comma_separated();
  c.number("--signers N", o.signers, "Measure 8 clients with this many signers", 1, 128)
      .comma_separated();
  c.toggle("--json", o.json, "Print JSON on stdout, and the tables on stderr");
  c.text("--out FILE", o.out_file, "Also write the JSON here");
  cli::add_runs_folder(c, o.runs_dir);
  cli::add_subject_flags(c, o.subject_flags, engine::FlagLevel::Programs);
});

}  // namespace
}  // namespace roulette::chaos::cluster

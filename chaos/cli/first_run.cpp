// `roulette run EXPERIMENT` by itself, which `tools/run` builds first: a new checkout has its
// verdict before the other commands are compiled. Never installed.
#include <csignal>
#include <cstdlib>
#include <exception>
#include <iostream>
#include <string_view>

#include <sys/prctl.h>

#include "chaos/base/text/terminal_text.h"
#include "chaos/engine/strategy/one_run.h"
#include "common/runtime/environment.h"

int main(int argc, char** argv) {
  roulette::chaos::filter_terminal_output();
  using namespace roulette::chaos;
  if (argc == 2 && std::string_view(argv[1]) == "--version") {  // for environment.json
    std::cout << "roulette " ROULETTE_VERSION "\n";
    return kExitPass;
  }
  if (argc != 3) {
    std::cerr << "usage: roulette-first-run EXPERIMENT PROGRAM (the command to suggest in the "
                 "final message)\n";
    return kExitUsage;
  }
  // Whoever kills the script leaves no cluster behind.
  if (::prctl(PR_SET_PDEATHSIG, SIGTERM) != 0) return kExitInternal;
  try {
    engine::RunOptions options;
    options.program = argv[2];
    options.runs_dir =
        roulette::runtime::environment_value("ROULETTE_RUNS").value_or(options.runs_dir);
    const auto experiment = engine::experiment_of(argv[1], options);
    const auto end = experiment ? engine::run_experiment(*experiment, options) : experiment.error();
    return told(end ? engine::report_run(*end, options) : report_error(end.error()));
  } catch (const std::exception& error) {
    std::cerr << "internal error: " << error.what() << std::endl;
    return kExitInternal;
  }
}

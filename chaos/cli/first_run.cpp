// `roulette run EXPERIMENT` by itself, which `tools/run` builds first: a new checkout has its
// verdict before the other commands are compiled. Never installed, and for the tool's own cluster
// only: what runs a system of the user's is not compiled for it.
#include <csignal>
#include <cstdlib>
#include <exception>
#include <iostream>
#include <string_view>

#include <sys/prctl.h>

#include "chaos/base/text/terminal_text.h"
#include "chaos/engine/strategy/one_run.h"
#include "chaos/workload/payments/system_payments.h"
#include "chaos/workload/signing/system_signing.h"
#include "common/runtime/environment.h"

namespace roulette::chaos::workload::payments {

Status describe_payment_system(const experiment::SystemPlan&, const targets::Say&) {
  return Error{ErrorKind::Usage, "this file tests your own system (`system:`): use `roulette run`"};
}

Result<UnderTest> make_payment_system(runtime::EventLoop&, const experiment::Experiment&,
                                      const std::string&) {
  return describe_payment_system({}, {}).error();
}

}  // namespace roulette::chaos::workload::payments

namespace roulette::chaos::workload::signing {

Status describe_signing_system(const experiment::SystemPlan&, const targets::Say&) {
  return payments::describe_payment_system({}, {});
}

Result<UnderTest> make_signing_system(runtime::EventLoop&, const experiment::Experiment&,
                                      const std::string&) {
  return describe_signing_system({}, {}).error();
}

}  // namespace roulette::chaos::workload::signing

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

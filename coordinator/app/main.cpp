// roulette-coordinator: the wallet's service, stateless between starts
// (docs/cluster/configuration.md, "coordinator").
//
// Invariant: nothing listens before group, token and certificates were found to be readable. Exit
// codes: 0 stopped in order, 2 something it needs is missing or does not fit (a chain other than
// regtest too), 64 usage or configuration, 70 the control channel failed, 75 trouble that may pass
// (disk, port), 143 a stop that was forced.
#include "common/base/version.h"
#include "common/base/whole_number.h"
#include "common/runtime/daemon_process.h"
#include "coordinator/app/ceremony.h"
#include "coordinator/app/live_coordinator.h"

namespace roulette::coordinator {
namespace {

constexpr runtime::DaemonProgram kProgram{
    .name = "roulette-coordinator",
    .version = ROULETTE_VERSION,
    .commands = "ceremony",
};

int failed(const runtime::DaemonArguments& arguments, const Error& error) {
  return runtime::startup_failure(kProgram, arguments, error);
}

int run(const runtime::DaemonArguments& arguments) {
  const auto hygiene = runtime::harden_process({});
  if (!hygiene) return failed(arguments, hygiene.error());
  const auto settings = load_settings(arguments.config);
  if (!settings) return failed(arguments, settings.error());
  auto process = runtime::DaemonProcess::begin(kProgram, arguments, *settings, *hygiene);
  if (!process) return failed(arguments, process.error());
  LiveCoordinator coordinator(**process, *settings);
  if (auto started = coordinator.start(); !started) return failed(arguments, started.error());
  return coordinator.run();
}

int ceremony(std::span<char* const> words) {
  const bool controlled = words.size() == 4 && std::string_view(words[2]) == "--control-fd";
  const auto control = controlled ? read_whole_number<int>(words[3], 0) : Result<int>(Error{});
  const bool told = (words.size() == 2 || control) && std::string_view(words[0]) == "--config";
  Status done = Error{ErrorKind::Usage, "usage: roulette-coordinator ceremony --config FILE"};
  runtime::DaemonArguments arguments;
  if (control) arguments.control_fd = *control;
  if (told) {
    const auto hygiene = runtime::harden_process({});
    const auto settings = load_settings(words[1]);
    done = !hygiene    ? Status(hygiene.error())
           : !settings ? Status(settings.error())
                       : carry_ceremony(*settings, arguments.control_fd);
  }
  return done ? 0 : failed(arguments, done.error());
}

}  // namespace
}  // namespace roulette::coordinator

int main(int argc, char** argv) {
  const std::span<char* const> words(argv, static_cast<std::size_t>(argc));
  if (words.size() > 1 && std::string_view(words[1]) == "ceremony")
    return roulette::coordinator::ceremony(words.subspan(2));
  return roulette::runtime::daemon_main(roulette::coordinator::kProgram, argc, argv,
                                        roulette::coordinator::run);
}

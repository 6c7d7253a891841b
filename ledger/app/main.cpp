// roulette-ledger: one replica of the books (docs/cluster/configuration.md, "ledger").
//
// Invariant: nothing listens before configuration, folder and tables were found to belong together.
// Exit codes: 0 stopped in order, 2 something it needs is missing or does not fit, 64 usage or
// configuration, 70 the state diverged or the control channel failed, 75 trouble that may pass
// (disk, port, address of etcd), 143 a stop that was forced.
#include "common/base/version.h"
#include "common/runtime/daemon_process.h"
#include "ledger/app/export.h"
#include "ledger/app/live_ledger.h"

namespace roulette::ledger {
namespace {

constexpr runtime::DaemonProgram kProgram{
    .name = "roulette-ledger",
    .version = ROULETTE_VERSION,
    .exports = "the tables as NDJSON on stdout",
};

int failed(const runtime::DaemonArguments& arguments, const Error& error) {
  return runtime::startup_failure(kProgram, arguments, error);
}

int serve(const runtime::DaemonArguments& arguments, const Settings& settings,
          const runtime::Hygiene& hygiene) {
  auto process = runtime::DaemonProcess::begin(kProgram, arguments, settings, hygiene);
  if (!process) return failed(arguments, process.error());
  LiveLedger ledger(**process, settings);
  if (auto started = ledger.start(); !started) return failed(arguments, started.error());
  return ledger.run();
}

int run(const runtime::DaemonArguments& arguments) {
  // No secret but the TLS key lives here: memory is not locked.
  const auto hygiene = runtime::harden_process({});
  if (!hygiene) return failed(arguments, hygiene.error());
  const auto settings = load_settings(arguments.config);
  if (!settings) return failed(arguments, settings.error());
  if (!arguments.export_records) return serve(arguments, *settings, *hygiene);
  if (auto exported = export_tables(*settings); !exported)
    return runtime::startup_failure(kProgram, exported.error());
  return 0;
}

}  // namespace
}  // namespace roulette::ledger

int main(int argc, char** argv) {
  return roulette::runtime::daemon_main(roulette::ledger::kProgram, argc, argv,
                                        roulette::ledger::run);
}

// `roulette discover`: drafts an experiment from what runs on this machine.
#include <iostream>

#include "chaos/cli/command.h"
#include "chaos/cli/init.h"
#include "chaos/discover/discovered_draft.h"

namespace roulette::chaos {
namespace {

struct DiscoverOptions {
  std::string file = "experiment.yaml", proc = "/proc", engine;
  bool signing = false;
};

int discover_command(const DiscoverOptions& options) {
  const Result<Discovery> found =
      (options.signing ? discover_signers : discover_payouts)(options.proc, options.engine);
  if (!found) return report_error(found.error());
  for (const std::string& line : found->warnings) std::cerr << line << "\n";
  return write_draft(options.file, found->file, found->summary);
}

const Registration kDiscoverCommand(Task::Write, "discover", [](Command& c) {
  c.summary = "Draft an experiment file from the services that run on this machine";
  c.details = "It only reads, and changes nothing but the file that it writes.";
  c.example = "roulette discover payout.yaml";
  auto& o = c.runs(discover_command);
  c.text("FILE", o.file, "Experiment file to create; it must not exist");
  c.toggle("--signing", o.signing, "Look for the members of a signer, not for a payout service");
  c.text("--proc FOLDER", o.proc, "Read processes from this mount of /proc");
  c.text("--engine SOCKET", o.engine, "Ask this Docker or Podman socket for container names")
      .by_default("the standard sockets");
});

}  // namespace
}  // namespace roulette::chaos

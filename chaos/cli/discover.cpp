// `roulette discover`: drafts an experiment from what runs on this machine.
#include <iostream>

#include "chaos/cli/command.h"
#include "chaos/cli/discover/discovered_draft.h"
#include "chaos/cli/init.h"
#include "chaos/experiment/registry.h"

namespace roulette::chaos::cli {
namespace {

struct DiscoverOptions {
  std::string file = "experiment.yaml", proc = "/proc", engine;
  std::string context, name_space;
  bool signing = false;
};

Result<Discovery> discovery_of(const DiscoverOptions& options) {
  if (options.context.empty() && options.name_space.empty())
    return (options.signing ? discover_signers : discover_payouts)(options.proc, options.engine);
  if (options.context.empty() || options.name_space.empty())
    return Error{ErrorKind::Usage, "--context and --namespace need each other: give both"};
  if (options.proc != DiscoverOptions().proc || !options.engine.empty())
    return Error{ErrorKind::Usage, "--proc and --engine do not apply with --context: remove them"};
  return experiment::registry()
      .at<ContextDiscovery>(kContextFlag)
      .discover(options.context, options.name_space, options.signing);
}

int discover_command(const DiscoverOptions& options) {
  const Result<Discovery> found = discovery_of(options);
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
  c.text("--context NAME", o.context, "Look in this Kubernetes context, not on this machine");
  c.text("--namespace NAME", o.name_space, "List the workloads of this Kubernetes namespace");
});

}  // namespace
}  // namespace roulette::chaos::cli

// `roulette version`: the versions of the tool and of its signing schemes.
#include <iostream>

#include "chaos/cli/command.h"
#include "chaos/cli/installation.h"
#include "chaos/experiment/registry.h"
#include "common/base/version.h"
#include "common/json/json.h"

namespace roulette::chaos::cli {
namespace {

int version_command(const bool& as_json) {
  json out{{"roulette", ROULETTE_VERSION}};
  std::string lines = "roulette " ROULETTE_VERSION "\n";
  for (const auto& [name, plug_in] : experiment::registry().all<Installation>()) {
    const PlugInVersions versions = plug_in->versions();
    out.update(json::parse(versions.json));
    lines += versions.lines;
  }
  std::cout << (as_json ? out.dump() + "\n" : lines) << std::flush;
  return kExitPass;
}

const Registration kVersionCommand(Task::Install, "version", [](Command& c) {
  c.summary = "Print the versions of the tool and of its signing schemes";
  c.details = "`roulette doctor` shows those of etcd and bitcoind.";
  c.example = "roulette version --json";
  c.reads_planted_bug = true;
  c.toggle("--json", c.runs(version_command), "Print the result as JSON");
});

}  // namespace
}  // namespace roulette::chaos::cli

// `roulette version`: the versions of the tool and of its signing schemes.
#include <iostream>

#include <nlohmann/json.hpp>

#include "chaos/cli/command.h"
#include "common/base/mutants.h"
#include "common/crypto/schemes.h"

namespace roulette::chaos::cli {
namespace {

int version_command(const bool& as_json) {
#ifdef ROULETTE_MUTANTS
  const std::size_t bugs = mutants::all().size();
#else
  const std::size_t bugs = 0;
#endif
  const auto frost = crypto::frost_scheme().facts().version;
  nlohmann::json out{{"roulette", ROULETTE_VERSION}, {"scheme", frost}, {"mutants", bugs}};
  for (const crypto::SchemeKind& kind : crypto::all_schemes())
    out["schemes"][std::string(kind.facts().name)] = kind.facts().version;
  if (as_json)
    std::cout << out.dump() << std::endl;
  else
    std::cout << "roulette " ROULETTE_VERSION "\nschemes: " << crypto::scheme_names()
              << " (frost: " << frost
              << ")\nmutants: " << (bugs == 0 ? "none" : std::to_string(bugs)) << std::endl;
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

// `roulette killpoints`: the places in the built-in cluster where a fault can be injected.
#include <iostream>

#include "chaos/cli/command.h"
#include "common/crypto/schemes.h"
#include "common/runtime/ceremony_points.h"
#include "common/runtime/kill_point_table.h"

namespace roulette::chaos::cluster {
namespace {

struct KillpointsOptions {
  std::string scheme = "frost";
  bool ceremony = false, json = false;
};

Result<int> killpoints_command(const KillpointsOptions& options) {
  const crypto::SchemeKind* kind = crypto::scheme_by_name(options.scheme);
  if (kind == nullptr)
    return Error{ErrorKind::Usage, "--scheme " + options.scheme + " is unknown: use one of " +
                                       crypto::scheme_names()};
  const bool interactive = kind->facts().interactive;
  if (options.json && !options.ceremony) {
    std::cout << runtime::kill_points_json(interactive) << std::endl;
    return kExitPass;
  }
  for (const runtime::KillPoint& point :
       options.ceremony ? runtime::list_ceremony_points() : runtime::list_kill_points(interactive))
    std::cout << point.point << "\n";
  return kExitPass;
}

const cli::Registration kKillpointsCommand(cli::Task::Write, "killpoints", [](cli::Command& c) {
  c.summary = "List the points in the built-in cluster where a fault can be injected";
  c.example = "roulette killpoints --json";
  c.reads_planted_bug = true;
  auto& o = c.runs(killpoints_command);
  c.text("--scheme NAME", o.scheme, "List the points of one of " + crypto::scheme_names());
  c.toggle("--ceremony", o.ceremony, "List the points of key generation and renewal, as text");
  c.toggle("--json", o.json, "Print the list as JSON");
});

}  // namespace
}  // namespace roulette::chaos::cluster

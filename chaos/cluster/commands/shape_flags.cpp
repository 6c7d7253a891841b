// See shape_flags.h.
#include "chaos/cluster/commands/shape_flags.h"

#include "common/crypto/schemes.h"

namespace roulette::chaos::cluster {

void add_cluster_shape(cli::Command& c, ClusterPlan& plan, std::optional<std::uint16_t>& signers,
                       std::optional<std::uint16_t>& threshold) {
  c.text("--scheme NAME", plan.scheme, "Sign with one of " + crypto::scheme_names());
  c.text(
      "--keys HOW", plan.keys,
      "Generate the key in this tool (dealt), or among the signers so that nobody knows it (dkg)");
  c.number("--signers N", signers, "Use this many signers")
      .by_default("5; musig2: 3; single and hsm: 1");
  c.number("--threshold N", threshold, "Require this many signers, more than half")
      .by_default("3; musig2, single and hsm: all");
  c.number("--coordinators N", plan.coordinators, "Use this many coordinators");
  c.number("--nodes N", plan.nodes, "Use 1 Bitcoin node, or 2 for a fallback", 1, 2);
}

}  // namespace roulette::chaos::cluster

// See plug_in.h.
#include "chaos/targets/host/plug_in.h"

#include "chaos/experiment/retest_keys.h"
#include "chaos/targets/host/host_plan.h"
#include "chaos/targets/host/ssh_host.h"

namespace roulette::chaos::targets::host {
namespace {

experiment::RetestKeys hosts_retest_keys() {
  using experiment::KeyRule;
  experiment::RetestKeys out;
  // A part on another host can escape a fault of the host, or be on the other side of a partition.
  out.rules = {{KeyRule::Target, "parts.*.host hosts.*.ssh hosts.*.port hosts.*.config"},
               // A part that moves to a new entry has another `host`.
               {KeyRule::InBoth, "hosts.*"},
               {KeyRule::Free, "hosts.*.identity hosts.*.known_hosts hosts.*.sudo"}};
  return out;
}

}  // namespace

void register_hosts(experiment::Registry& registry) {
  registry.add(kHostsKey, hosts_kind());
  registry.add(kHostsKey, hosts_retest_keys());
  registry.add(kHostsKey, PlaceRunner{ssh_hosts});
  registry.add(kHostsKey, PartRunner{host_control});
  registry.add(kPartService, agent::ServiceKind{part_service});
}

}  // namespace roulette::chaos::targets::host

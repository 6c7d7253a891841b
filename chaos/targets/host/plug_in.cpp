// See plug_in.h.
#include "chaos/targets/host/plug_in.h"

#include "chaos/experiment/retest_keys.h"
#include "chaos/targets/host/host_plan.h"
#include "chaos/targets/host/ssh_host.h"

namespace roulette::chaos::targets::host {

void register_hosts(experiment::Registry& registry) {
  registry.add(kHostsKey, hosts_kind());
  const experiment::KeysOfRule addresses{experiment::KeyRule::Free, kHostsKey};
  registry.add(kHostsKey, experiment::RetestKeys{.rules = {addresses}});
  registry.add(kHostsKey, PlaceRunner{ssh_hosts});
  registry.add(kHostsKey, PartRunner{host_control});
  registry.add(kPartService, agent::ServiceKind{part_service});
}

}  // namespace roulette::chaos::targets::host

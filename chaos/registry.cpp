// The built-in plug-ins: see chaos/experiment/registry.h.
#include "chaos/experiment/registry.h"

#include "chaos/cluster/faults/token_failure.h"
#include "chaos/cluster/plug_in.h"
#include "chaos/evidence/comparison/comparison_bundle.h"
#include "chaos/fault/kinds/built_in.h"
#include "chaos/fault/procedure/plug_in.h"
#include "chaos/judge/system_claims.h"
#include "chaos/targets/compose/plug_in.h"
#include "chaos/targets/container/plug_in.h"
#include "chaos/targets/host/plug_in.h"
#include "chaos/targets/kubernetes/plug_in.h"
#include "chaos/targets/local/plug_in.h"
#include "chaos/workload/payments/plug_in.h"
#include "chaos/workload/signing/plug_in.h"

namespace roulette::chaos::experiment {
namespace {

// In the order in which schemas, messages and docs/reference/fault-kinds.md list them.
void register_faults(Registry& out) {
  fault::register_kill(out);
  fault::register_terminate(out);
  fault::register_rolling_restart(out);
  fault::register_pause(out);
  fault::register_power_loss(out);
  fault::register_data_loss(out);
  cluster::register_token_faults(out);
  fault::register_lose_message(out);
  fault::register_delay(out);
  fault::register_overtake(out);
  fault::register_error_answers(out);
  workload::payments::register_chain_faults(out);
  workload::payments::register_overdraw(out);
  fault::register_client_faults(out);
  fault::register_pod_removal(out);
  fault::register_network_faults(out);
  fault::procedure::register_procedures(out);
  fault::register_slow_cpu(out);
  fault::register_fill_disk(out);
}

Registry built_in_plug_ins() {
  Registry out;
  register_faults(out);
  judge::register_system_claims(out);
  cluster::register_cluster(out);
  workload::payments::register_payments(out);
  workload::signing::register_signing(out);
  out.add("comparison", evidence::comparison_bundle_kind());
  // Messages list the kinds of target in this order, and places are checked and opened in it.
  targets::host::register_hosts(out);
  targets::compose::register_compose(out);
  targets::kubernetes::register_kubernetes(out);
  targets::local::register_pid_file(out);
  targets::local::register_systemd(out);
  targets::container::register_container(out);
  targets::local::register_command(out);
  return out;
}

// It is made at its first use, so the order in which sources are initialised does not matter.
Registry& open_registry() {
  static Registry entries = built_in_plug_ins();
  return entries;
}

}  // namespace

const Registry& registry() {
  return open_registry();
}

PlugIn::PlugIn(void (*add_entries)(Registry&)) {
  add_entries(open_registry());
}

}  // namespace roulette::chaos::experiment

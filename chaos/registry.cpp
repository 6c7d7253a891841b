// The built-in plug-ins: see chaos/experiment/registry.h.
#include "chaos/experiment/registry.h"

#include "chaos/cluster/judge/checkers.h"
#include "chaos/workload/payments/plug_in.h"
#include "chaos/workload/signing/plug_in.h"

namespace roulette::chaos::experiment {
namespace {

Registry built_in_plug_ins() {
  Registry out;
  cluster::register_cluster_judge(out);
  workload::payments::register_payments(out);
  workload::signing::register_signing(out);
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

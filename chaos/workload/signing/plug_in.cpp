// See plug_in.h.
#include "chaos/workload/signing/plug_in.h"

#include "chaos/engine/workload_runner.h"
#include "chaos/judge/run_judge.h"
#include "chaos/workload/signing/explore/signing_cells.h"
#include "chaos/workload/signing/judge/signing_records.h"
#include "chaos/workload/signing/probes.h"
#include "chaos/workload/signing/signing_plan.h"
#include "chaos/workload/signing/system_signing.h"

namespace roulette::chaos::workload::signing {

void register_signing(experiment::Registry& registry) {
  registry.add(kSigningKey, signing_kind());
  registry.add(kSigningKey, judge::RunJudge{signing_checkers, signing_wording(), signing_series});
  registry.add(kSigningKey,
               engine::WorkloadRunner{.make = make_system_signing, .tries_first_operation = true});
  registry.add(kSigningKey, explore::WorkloadExplorer{signing_cells});
  registry.add(kThresholdProbe, threshold_probe_kind());
  registry.add(kRejoinProbe, rejoin_probe_kind());
}

}  // namespace roulette::chaos::workload::signing

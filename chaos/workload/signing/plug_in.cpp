// See plug_in.h.
#include "chaos/workload/signing/plug_in.h"

#include "chaos/engine/workload_runner.h"
#include "chaos/experiment/input_completion.h"
#include "chaos/experiment/retest_keys.h"
#include "chaos/judge/run_judge.h"
#include "chaos/workload/signing/explore/signing_cells.h"
#include "chaos/workload/signing/judge/signing_records.h"
#include "chaos/workload/signing/probes.h"
#include "chaos/workload/signing/signing_plan.h"
#include "chaos/workload/signing/system_signing.h"

namespace roulette::chaos::workload::signing {
namespace {

experiment::RetestKeys signing_retest_keys() {
  using experiment::KeyRule;
  experiment::RetestKeys out;
  out.rules = {
      // A `success_percent` replaces the comparison with the baseline, so adding one can be milder.
      {KeyRule::AtLeast, "signing.objectives.success_percent signing.least_commitments"},
      {KeyRule::Switch, "signing.conflicting_slots signing.form.low_s"},
      {KeyRule::Fixed, "signing.form.recovery_id"},
      {KeyRule::Present,
       "signing.quorum.nonce_field signing.form signing.real_messages "
       "signing.real_messages.cosigner_keys"},
      // These are compared as objectives, or as what is under test.
      {KeyRule::Free,
       "signing.objectives.outage_ms signing.objectives.p99_ms signing.scheme signing.protocol "
       "signing.quorum.threshold"},
      {KeyRule::Unclear,
       "signing.status signing.status.signed signing.status.failed signing.status.timeout_ms "
       "signing.wait_for_open_s signing.derivation"},
      // These say which test data to use.
      {KeyRule::Free, "signing.test_key signing.first_slot"}};
  return out;
}

}  // namespace

void register_signing(experiment::Registry& registry) {
  registry.add(kSigningKey, signing_kind());
  registry.add(kSigningKey, signing_retest_keys());
  registry.add(kSigningKey, judge::RunJudge{signing_checkers, signing_wording(), signing_series});
  registry.add(kSigningKey,
               engine::WorkloadRunner{.make = make_system_signing, .tries_first_operation = true});
  registry.add(kSigningKey, explore::WorkloadExplorer{signing_cells});
  registry.add(judge::kQuorumEntry, judge::QuorumClaims{state_quorum_claims});
  registry.add(kThresholdProbe, threshold_probe_kind());
  registry.add(kThresholdProbe, experiment::InputCompletion{complete_threshold_probes});
  registry.add(kRejoinProbe, rejoin_probe_kind());
}

}  // namespace roulette::chaos::workload::signing

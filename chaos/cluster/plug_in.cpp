// See plug_in.h.
#include "chaos/cluster/plug_in.h"

#include "chaos/base/regtest/bitcoind.h"
#include "chaos/cluster/ceremony/ceremony_bundle.h"
#include "chaos/cluster/comparison/cluster_metrics.h"
#include "chaos/cluster/comparison/scheme_variants.h"
#include "chaos/cluster/installation.h"
#include "chaos/cluster/judge/checkers.h"
#include "chaos/cluster/live_page.h"
#include "chaos/cluster/plan/cluster_keys.h"
#include "chaos/cluster/target/binary_flags.h"
#include "chaos/cluster/target/cluster_payments.h"
#include "chaos/cluster/target/cluster_subject.h"
#include "chaos/cluster/target/cluster_watch.h"
#include "chaos/cluster/withdrawal_records.h"
#include "chaos/engine/comparison/variant_kind.h"
#include "chaos/engine/subjects.h"
#include "chaos/experiment/retest_keys.h"
#include "chaos/judge/process_roles.h"
#include "chaos/judge/run_judge.h"

namespace roulette::chaos::cluster {
namespace {

Result<engine::MakeUnderTest> find_cluster(const experiment::Experiment& file,
                                           const engine::FlagValues& flags, bool keep) {
  const Result<Binaries> found = ClusterSubject::preflight(file, binary_options(flags));
  if (!found) return found.error();
  return engine::MakeUnderTest([file, binaries = *found, keep](engine::RunFolder& folder) {
    return make_payment_cluster(folder, file, binaries, keep);
  });
}

Status dry_check_cluster(const experiment::Experiment& file, const engine::FlagValues& flags,
                         const targets::Say& /*say*/) {
  if (cluster_plan(file).chain != "bitcoind") return {};
  return regtest::check_node_version(binary_options(flags).bitcoind);
}

engine::AlarmSource cluster_alarms(const experiment::Experiment& /*file*/,
                                   const targets::Victims& victims) {
  engine::AlarmSource out{.check = cluster_check()};
  for (const targets::Victim& process : victims.all())
    out.logs.push_back(std::filesystem::path("work") / process.name / "events.ndjson");
  return out;
}

Result<engine::VariantSetup> find_variant_setup(const experiment::Experiment& file,
                                                const experiment::Experiment& variant,
                                                const engine::FlagValues& flags) {
  const auto binaries = ClusterSession::preflight(cluster_plan(file), binary_options(flags));
  if (!binaries) return binaries.error();
  const ClusterPlan& plan = cluster_plan(variant);
  return engine::VariantSetup{can_run(plan, *binaries),
                              plan.scheme == "hsm" ? token_caveat(binaries->pkcs11) : ""};
}

void measure_variant(const judge::RunRecords& records, std::uint32_t late_ms,
                     engine::RunFigures& out) {
  measure_metrics(dynamic_cast<const History&>(records), late_ms, out);
}

experiment::RetestKeys cluster_retest_keys() {
  using experiment::KeyRule;
  experiment::RetestKeys out;
  out.rules = {{KeyRule::AtLeast, "cluster.round_trip_ms"},
               // These can avoid the code that failed, or allow more time.
               {KeyRule::Unclear,
                "cluster.keys cluster.snapshot_interval cluster.sites cluster.token_patience_ms"},
               // It has only one value.
               {KeyRule::Free, "cluster.chain"},
               // These are compared as what is under test.
               {KeyRule::Free,
                "cluster.scheme cluster.vault cluster.client_signatures cluster.signers "
                "cluster.threshold cluster.coordinators cluster.ledgers cluster.etcd cluster.log "
                "cluster.nodes cluster.block_interval_ms"}};
  return out;
}

}  // namespace

void register_cluster(experiment::Registry& registry) {
  registry.add(kClusterKey, cluster_kind());
  registry.add(kClusterKey, cluster_retest_keys());
  registry.add(kClusterKey, engine::SubjectRunner{find_cluster, dry_check_cluster, cluster_alarms});
  registry.add(kClusterKey, judge::RunJudge{cluster_checkers, cluster_wording()});
  registry.add(kClusterKey, judge::ProcessRoles{role_in});
  registry.add(kClusterKey, engine::VariantKind{.operations = "withdrawals",
                                                .completion = "signature",
                                                .plan = plan_variants,
                                                .find_setup = find_variant_setup,
                                                .fit_benchmark = fit_benchmark,
                                                .measure = measure_variant});
  registry.add(kClusterKey, cluster_installation());
  registry.add(kClusterKey, cluster_live_source());
  registry.add(kClusterKey, evidence::programme::RecordTracer{trace_withdrawal});
  registry.add("ceremonies", ceremony_bundle_kind());
  register_binary_flags(registry);
}

}  // namespace roulette::chaos::cluster

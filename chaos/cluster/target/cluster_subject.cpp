// A cluster behind the seams of a run: see cluster_subject.h.
#include "chaos/cluster/target/cluster_subject.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include "chaos/base/attestation/run_identity.h"
#include "chaos/cluster/plan/cluster_shape.h"
#include "chaos/cluster/target/guest_signer.h"
#include "chaos/cluster/target/relay.h"
#include "chaos/cluster/target/run_identity.h"
#include "chaos/experiment/schedule.h"
#include "common/crypto/hash.h"

namespace roulette::chaos::cluster {
namespace {

constexpr Duration kClusterStartTimeout = seconds(60);
constexpr Duration kRenewalLimit = seconds(120);

bool recovers_by(const experiment::Experiment& experiment, targets::RecoverHow how) {
  return std::ranges::any_of(experiment.faults, [how](const experiment::FaultRule& rule) {
    return rule.recover.how == how;
  });
}

// These connections would go around the relay, and so pass a partition.
Status check_relayed(const experiment::Experiment& experiment) {
  const bool remote = cluster_plan(experiment).log == kRemoteEtcd;
  if (!cluster_plan(experiment).relayed ||
      (!remote && !recovers_by(experiment, targets::RecoverHow::Renewed)))
    return {};
  return Error{ErrorKind::Usage,
               experiment.path + ": network faults and `round_trip_ms` cannot be combined with " +
                   (remote ? "`log: remote-etcd`: use `log: etcd`"
                           : "`recover: {how: renewed}`: use a separate experiment")};
}

// A victim that is drawn is not refused: with another seed, the same file can pass.
Status check_guest_keeps_journal(const experiment::Experiment& experiment,
                                 const Binaries& binaries) {
  if (binaries.guest_signer.empty()) return {};
  const ClusterPlan& plan = cluster_plan(experiment);
  const experiment::Schedule schedule = experiment::draw_schedule(experiment);
  for (const experiment::FaultInstance& fault : schedule.instances) {
    const targets::RecoverHow how = fault.recover.how;
    if (how != targets::RecoverHow::Wiped && how != targets::RecoverHow::RolledBack) continue;
    const experiment::Target& target = experiment.faults.at(fault.rule).target;
    const bool is_named = !target.index.empty() || !target.processes.empty();
    const bool hits_all = fault.victims.size() == plan.signers &&
                          target.mode != experiment::TargetMode::RandomMaxPercent;
    if (!is_named && !hits_all) continue;
    for (const targets::Victim& victim : fault.victims) {
      if (!is_guest(binaries, plan, process_of(victim))) continue;
      return Error{ErrorKind::Usage,
                   experiment.path + ": " + victim.name + " cannot recover as `" +
                       targets::recover_name(how) +
                       "` together with --signer, because the tool does not know where an "
                       "external signer's journal is: name other signers with `target.index`"};
    }
  }
  return {};
}

}  // namespace

Result<Binaries> ClusterSubject::preflight(const experiment::Experiment& experiment,
                                           const BinaryOptions& options) {
  if (const Status relayed = check_relayed(experiment); !relayed) return relayed.error();
  Result<Binaries> found = ClusterSession::preflight(cluster_plan(experiment), options);
  if (!found) return found;
  if (recovers_by(experiment, targets::RecoverHow::Renewed) && !found->guest_signer.empty())
    return Error{ErrorKind::Usage,
                 experiment.path +
                     ": a signer cannot recover as `renewed` together with --signer, because an "
                     "external signer cannot renew its share"};
  if (const Status kept = check_guest_keeps_journal(experiment, *found); !kept) return kept.error();
  if (const Status token = can_run(cluster_plan(experiment), *found); !token) return token.error();
  if (cluster_plan(experiment).lose_power.empty()) return found;
  if (const Status kernel = Supervisor::check_power_loss(); !kernel) return kernel.error();
  return found;
}

Result<std::unique_ptr<ClusterSubject>> ClusterSubject::create(
    engine::RunFolder& folder, const experiment::Experiment& experiment, const Binaries& binaries,
    std::uint64_t coins, bool keep) {
  const ClusterPlan& plan = cluster_plan(experiment);
  std::unique_ptr<ClusterSubject> subject(new ClusterSubject(folder, plan, binaries.signer));
  ClusterSession& session = subject->session_;
  if (const Status made = session.prepare(plan, coins, binaries); !made) return made.error();
  if (recovers_by(experiment, targets::RecoverHow::Restored)) {
    const Status kept = session.victims->back_up_keys(binaries.signer, plan.signers);
    if (!kept) return kept.error();
  }
  if (keep) session.cluster->keep_remote_keys();
  return subject;
}

void ClusterSubject::watch(targets::VictimWatcher* victims, targets::PointWatcher* points) {
  session_.victims->watch(victims, points);
}

Status ClusterSubject::start(const targets::Say& say) {
  return session_.cluster->start(kClusterStartTimeout, say);
}

void ClusterSubject::begin() {
  health_ = std::make_unique<HealthWatch>(session_.loop, session_.log, *session_.supervisor,
                                          *session_.cluster);
}

fault::NetworkControl* ClusterSubject::network() {
  return session_.cluster->relay();
}

targets::QuorumStatus ClusterSubject::quorum_status() const {
  targets::QuorumStatus out{"signers", 0, plan_.signers, plan_.threshold};
  for (const ProcessName& name : session_.supervisor->all()) {
    if (name.role != Role::Signer) continue;
    if (health_ ? health_->usable(name) : session_.supervisor->serving(name)) ++out.up;
  }
  return out;
}

// A ceremony of all signers and a restart of each take longer than one process.
Duration ClusterSubject::return_limit() const {
  return session_.victims->empties_a_disk() ? kRenewalLimit : targets::Subject::return_limit();
}

Status ClusterSubject::finish(const targets::LastSteps& steps, const targets::Say& say) {
  health_.reset();
  session_.victims->give_up();
  return session_.cluster->finish(
      [&] {
        const Status asked = steps.last_questions();
        return targets::both(asked, steps.export_records());
      },
      say);
}

targets::SubjectFacts ClusterSubject::facts() const {
  targets::SubjectFacts out;
  out.unasked_exits = session_.supervisor->unasked_exits();
  for (const ProcessName& name : session_.supervisor->all()) {
    double& most = out.memory_mb[role_name(name.role)];
    most = std::max(most, static_cast<double>(session_.supervisor->peak_rss_kib(name)) / 1024.0);
  }
  return out;
}

std::string ClusterSubject::environment_json() const {
  return session_.cluster->environment_json();
}

std::optional<Vouched> ClusterSubject::vouch_together(const std::string& message) const {
  std::vector<std::filesystem::path> homes;
  for (std::uint16_t i = 0; i < plan_.signers; ++i)
    homes.push_back(std::filesystem::path(session_.run_dir) / "work" /
                    ProcessName{Role::Signer, i}.text());
  auto vouched = cluster::vouch_together(signer_program_, homes, message);
  if (vouched) return std::move(vouched).value();
  std::fprintf(stderr, "the signers did not sign the records, so no bundle can be made: %s\n",
               vouched.error().message.c_str());
  return std::nullopt;
}

// Once, while the shares are there: those that go with this process, or the signers' own.
Result<std::optional<std::string>> ClusterSubject::vouch(const std::string& journal,
                                                         const std::string& verdict) const {
  const std::string statement = identity_statement(journal, verdict);
  const std::string message = identity_message(statement);
  const auto sealed = [&](ByteSpan key, const Bytes& signature) {
    return std::optional(identity_envelope(statement, key, signature));
  };
  if (plan_.keys == "dkg") {
    const auto vouched = vouch_together(message);
    return vouched ? sealed(vouched->key, vouched->signature) : std::nullopt;
  }
  const RunIdentity* identity = session_.cluster->identity();
  if (identity == nullptr) return std::optional<std::string>{};
  runtime::KernelEntropy entropy;
  const Result<Bytes> signature =
      identity->sign(crypto::tagged_hash(kRunIdentityTag, as_bytes(message)), entropy);
  if (!signature) return signature.error();
  return sealed(identity->key(), *signature);
}

}  // namespace roulette::chaos::cluster

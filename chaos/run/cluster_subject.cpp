// A cluster behind the seams of a run: see cluster_subject.h.
#include "chaos/run/cluster_subject.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include "chaos/evidence/signing/run_identity.h"
#include "chaos/target/cluster/run_identity.h"
#include "common/crypto/hash.h"

namespace roulette::chaos {
namespace {

constexpr Duration kStartLimit = seconds(60);
constexpr Duration kRenewalLimit = seconds(120);

// Every withdrawal may take two coins, and change comes back only with the next block.
std::uint64_t coins_for(const WorkloadPlan& workload) {
  const double closed = workload.clients * 1000.0 / std::max(20u, workload.think_ms + 20);
  const double expected = (closed + workload.rate_per_s) * workload.duration_s;
  return std::clamp<std::uint64_t>(static_cast<std::uint64_t>(expected * 1.3) + 200, 400, 5'000);
}

}  // namespace

Result<std::unique_ptr<Subject>> ClusterSubject::create(RunFolder& folder,
                                                        const Experiment& experiment,
                                                        const Binaries& binaries, bool keep) {
  std::unique_ptr<ClusterSubject> subject(
      new ClusterSubject(folder, experiment.cluster, binaries.signer));
  const Status made =
      subject->session_.prepare(experiment.cluster, coins_for(experiment.workload), binaries);
  if (!made) return made.error();
  const bool restores =
      std::any_of(experiment.faults.begin(), experiment.faults.end(),
                  [](const FaultRule& rule) { return rule.recover.how == RecoverHow::Restored; });
  if (restores)
    if (const Status kept =
            subject->session_.victims->back_up_keys(binaries.signer, experiment.cluster.signers);
        !kept)
      return kept.error();
  if (keep) subject->session_.cluster->keep_remote_keys();
  return std::unique_ptr<Subject>(std::move(subject));
}

void ClusterSubject::watch(VictimWatcher* victims, PointWatcher* points) {
  session_.victims->watch(victims, points);
}

Status ClusterSubject::start(const Say& say) {
  Status started = session_.cluster->start(kStartLimit, say);
  if (started) payer_ = std::make_unique<ApiPayer>(session_.loop, *session_.cluster);
  return started;
}

void ClusterSubject::cancel_start() {
  session_.cluster->cancel_start();
}

void ClusterSubject::begin() {
  session_.cluster->start_mining(plan_.block_interval_ms);
  health_ = std::make_unique<HealthWatch>(session_.loop, session_.log, *session_.supervisor,
                                          *session_.cluster);
}

Standing ClusterSubject::standing() const {
  Standing out{"signers", 0, plan_.signers, plan_.threshold};
  for (const ProcessName& name : session_.supervisor->all()) {
    if (name.role != Role::Signer) continue;
    if (health_ ? health_->usable(name) : session_.supervisor->serving(name)) ++out.up;
  }
  return out;
}

// A ceremony of all signers and a restart of each take longer than one process.
Duration ClusterSubject::return_limit() const {
  return session_.victims->empties_a_disk() ? kRenewalLimit : Subject::return_limit();
}

void ClusterSubject::ask_settled(std::function<void(Result<bool>)> done) {
  session_.cluster->ask_settled(std::move(done));
}

Status ClusterSubject::finish(const std::function<Status()>& last_questions, const Say& say) {
  health_.reset();
  session_.victims->give_up();
  return session_.cluster->finish(last_questions, say);
}

void ClusterSubject::abandon() {
  session_.cluster->stop_all();
}

SubjectFacts ClusterSubject::facts() const {
  SubjectFacts out;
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
  auto vouched = chaos::vouch_together(signer_program_, homes, message);
  if (vouched) return std::move(vouched).value();
  std::fprintf(stderr, "the signers do not sign the records, so no bundle can be made: %s\n",
               vouched.error().message.c_str());
  return std::nullopt;
}

// Once, while the shares are there: those that go with this process, or the signers' own.
Result<std::optional<std::string>> ClusterSubject::vouch(const std::string& journal,
                                                         const std::string& verdict) const {
  const std::string statement = evidence::identity_statement(journal, verdict);
  const std::string message = evidence::identity_message(statement);
  const auto sealed = [&](ByteSpan key, const Bytes& signature) {
    return std::optional(evidence::identity_envelope(statement, key, signature));
  };
  if (plan_.keys == "dkg") {
    const auto vouched = vouch_together(message);
    return vouched ? sealed(vouched->key, vouched->signature) : std::nullopt;
  }
  const RunIdentity* identity = session_.cluster->identity();
  if (identity == nullptr) return std::optional<std::string>{};
  runtime::KernelEntropy entropy;
  const Result<Bytes> signature =
      identity->sign(crypto::tagged_hash(evidence::kRunIdentityTag, as_bytes(message)), entropy);
  if (!signature) return signature.error();
  return sealed(identity->key(), *signature);
}

}  // namespace roulette::chaos

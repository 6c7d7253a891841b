// A cluster of ours as what is under test.
//
// Invariant: it adds nothing to what ClusterSession, Cluster and their victims do; a run that names
// `cluster:` in its file gets this.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "chaos/cluster/target/health_watch.h"
#include "chaos/cluster/target/session.h"
#include "chaos/cluster/target/vouching.h"
#include "chaos/targets/subject.h"

namespace roulette::chaos::cluster {

class ClusterSubject final : public targets::Subject {
 public:
  // ClusterSession::preflight(), and what this experiment needs beyond the programs: a token, a
  // kernel that can simulate a power loss, a signer that can renew its share. Creates nothing.
  [[nodiscard]] static Result<Binaries> preflight(const experiment::Experiment& experiment,
                                                  const BinaryOptions& options);
  // Writes the cluster's files; starts nothing. `keep`: what it wrote to an etcd that the user runs
  // stays there.
  [[nodiscard]] static Result<std::unique_ptr<ClusterSubject>> create(
      engine::RunFolder& folder, const experiment::Experiment& experiment, const Binaries& binaries,
      std::uint64_t coins, bool keep);
  [[nodiscard]] ClusterSession& session() { return session_; }

  [[nodiscard]] const char* name() const override { return "the cluster"; }
  void watch(targets::VictimWatcher* victims, targets::PointWatcher* points) override;
  [[nodiscard]] Status start(const targets::Say& say) override;
  void cancel_start() override { session_.cluster->cancel_start(); }
  void begin() override;
  [[nodiscard]] targets::Victims& victims() override { return *session_.victims; }
  [[nodiscard]] targets::Points& points() override { return *session_.victims; }
  [[nodiscard]] fault::NetworkControl* network() override;
  [[nodiscard]] targets::QuorumStatus quorum_status() const override;
  [[nodiscard]] Duration return_limit() const override;
  [[nodiscard]] Status finish(const targets::LastSteps& steps, const targets::Say& say) override;
  void abandon() override { session_.cluster->stop_all(); }
  [[nodiscard]] targets::SubjectFacts facts() const override;
  [[nodiscard]] std::string environment_json() const override;
  [[nodiscard]] Result<std::optional<std::string>> vouch(const std::string& journal,
                                                         const std::string& verdict) const override;

 private:
  ClusterSubject(engine::RunFolder& folder, const ClusterPlan& plan, std::string signer_program)
      : plan_(plan), signer_program_(std::move(signer_program)), session_(folder) {}
  // The signers' own signature, where they alone have the key.
  [[nodiscard]] std::optional<Vouched> vouch_together(const std::string& message) const;

  ClusterPlan plan_;
  std::string signer_program_;
  ClusterSession session_;
  std::unique_ptr<HealthWatch> health_;  // from begin() until finish()
};

}  // namespace roulette::chaos::cluster

// A cluster of ours as what is under test: the first kind of subject.
//
// Invariant: it adds nothing to what Session, Cluster and their victims do; a run that names
// `cluster:` in its file gets this.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "chaos/run/session.h"
#include "chaos/target/cluster/health_watch.h"
#include "chaos/target/cluster/vouching.h"
#include "chaos/target/subject.h"
#include "chaos/workload/payments/api_payer.h"

namespace roulette::chaos {

class ClusterSubject final : public Subject {
 public:
  // Writes the cluster's files; starts nothing. `keep`: what it wrote to an etcd that the user runs
  // stays there.
  [[nodiscard]] static Result<std::unique_ptr<Subject>> create(RunFolder& folder,
                                                               const Experiment& experiment,
                                                               const Binaries& binaries, bool keep);

  void watch(VictimWatcher* victims, PointWatcher* points) override;
  [[nodiscard]] Status start(const Say& say) override;
  void cancel_start() override;
  void begin() override;
  [[nodiscard]] Victims& victims() override { return *session_.victims; }
  [[nodiscard]] Points& points() override { return *session_.victims; }
  [[nodiscard]] Payer& payer() override { return *payer_; }
  [[nodiscard]] Standing standing() const override;
  [[nodiscard]] Duration return_limit() const override;
  void ask_settled(std::function<void(Result<bool>)> done) override;
  [[nodiscard]] Status finish(const std::function<Status()>& last_questions,
                              const Say& say) override;
  void abandon() override;
  [[nodiscard]] SubjectFacts facts() const override;
  [[nodiscard]] std::string environment_json() const override;
  [[nodiscard]] Result<std::optional<std::string>> vouch(const std::string& journal,
                                                         const std::string& verdict) const override;

 private:
  ClusterSubject(RunFolder& folder, const ClusterPlan& plan, std::string signer_program)
      : plan_(plan), signer_program_(std::move(signer_program)), session_(folder) {}
  // The signers' own signature, where they alone have the key.
  [[nodiscard]] std::optional<Vouched> vouch_together(const std::string& message) const;

  ClusterPlan plan_;
  std::string signer_program_;
  Session session_;
  std::unique_ptr<ApiPayer> payer_;
  std::unique_ptr<HealthWatch> health_;  // from begin() until finish()
};

}  // namespace roulette::chaos

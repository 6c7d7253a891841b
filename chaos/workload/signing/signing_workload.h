// The signing workload: what is sent to a signer besides the load, and when a run may end.
//
// Invariants: nothing but the first request is sent before a signature has verified under the test
// key, in this run or an earlier one of its series. Fresh digests keep being sent during faults and
// outages (heartbeat_pace.h). The wait at the end is bounded and always ends with "complete",
// because missing signatures are the judge's to report. It knows no parts or processes: see
// system_signing.h.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "chaos/workload/client/job_client.h"
#include "chaos/workload/client/recovery_watch.h"
#include "chaos/workload/signing/answer_check.h"
#include "chaos/workload/signing/back_pressure.h"
#include "chaos/workload/signing/digests.h"
#include "chaos/workload/signing/endpoint_rounds.h"
#include "chaos/workload/signing/heartbeat_pace.h"
#include "chaos/workload/signing/series_memory.h"
#include "chaos/workload/signing/signing_plan.h"
#include "chaos/workload/signing/slot_conflicts.h"
#include "chaos/workload/workload.h"

namespace roulette::chaos::workload::signing {

struct SigningWorkloadSetup {
  SigningPlan plan;
  std::optional<signature::VerifyingKey> key;  // nothing until it has been read
  std::string run_id;
  std::optional<std::int64_t> first_slot;  // nothing: requests have no slot
  double conflict_share = 0;
  std::uint64_t seed = 0;
  bool tracks_successes = false;  // for outcomes(), which a sequence and a probe need
  std::string run_dir = {};
  Duration longest_start = {};  // of a part, if the file sets one
  bool has_procedures = false;  // they change the signer at moments that the run does not see
};

class SigningWorkload : public Workload, private Client {
 public:
  SigningWorkload(runtime::EventLoop& loop, SigningWorkloadSetup setup);

  Status join_series(const std::string& folder) override;
  Status first_operation(ExtraOperations& extra, const targets::Say& say,
                         const std::function<bool()>& cancelled) override;
  void begin() override;
  Generator& generator() override { return digests_; }
  Client& client() override { return *this; }
  Lifetime lifetime() const override { return Lifetime::Immediate; }
  Duration answer_limit() const override;
  void watch_stalls(const std::function<Duration()>& stalled) override;
  Duration success_limit() const override;
  std::uint64_t seed() const override { return setup_.seed; }
  Duration longest_retry() const override;
  bool admit() override {
    return Workload::admit() && !keeps_gap() && pressure_.admit(loop_.now());
  }
  Outcomes outcomes() override;
  bool needs_more_load() override;
  bool delays_fault() override;
  [[nodiscard]] bool is_settled() const override { return rounds_.is_settled(group_state()); }
  std::vector<record::OwnDelay> take_holds() override;
  WorkloadLabels labels() const override;
  void ask_complete(std::function<void(Result<bool>)> done) override;
  Duration completion_limit() const override;

 protected:
  [[nodiscard]] std::optional<std::int64_t> next_slot() const { return digests_.next_slot(); }
  // Why no more may be requested: the first signature of an endpoint was not the test key's.
  [[nodiscard]] const std::optional<std::string>& wrong_key() const { return wrong_key_; }
  [[nodiscard]] const SigningWorkloadSetup& setup() const { return setup_; }
  [[nodiscard]] const signature::VerifyingKey& test_key() const;
  [[nodiscard]] const AnswerCheck& answer_check() const;
  // If the setup has none: before join_series() and first_operation().
  void set_test_key(const SigningPlan& read) {
    setup_.key = test_key_of(read).value();
    if (!read.derivation.empty()) setup_.plan.test_key = read.test_key;
  }
  // For a plan with `status`: puts a JobClient in front of `service`. It must outlive the load.
  [[nodiscard]] std::unique_ptr<ServiceClient> following_jobs(
      std::unique_ptr<ServiceClient> service);
  // Exists once start() has succeeded.
  [[nodiscard]] virtual Client& signer() const = 0;
  // A part is down, or a fault holds a message.
  [[nodiscard]] virtual bool is_disturbed() const = 0;
  [[nodiscard]] virtual targets::QuorumStatus quorum() const = 0;
  // The endpoint is the own address of a part that is down.
  [[nodiscard]] virtual bool is_down(std::size_t /*endpoint*/) const { return false; }
  // Before every fault.
  void note_fault();
  // A fault has been injected, or is over.
  void note_change();
  // A part that was ended is about to run again.
  void note_restart();
  // Compares this run with the earlier ones of its series, if it has one: see
  // SeriesMemory::close().
  [[nodiscard]] Status leave_series(const std::function<void()>& meanwhile);

 private:
  const std::vector<std::string>& endpoints() const override { return signer().endpoints(); }
  void submit(std::size_t endpoint, const Operation& operation, Answered done) override;
  void query(std::size_t endpoint, const std::string& key, const std::string& id,
             Answered done) override;

  void note_signature(Instant sent);
  void verify(const SigningRequest& request, const Answer& answer);
  void verify_endpoint(std::size_t endpoint, const SigningRequest& request, const Answer& answer);
  void send_fresh(std::size_t endpoint, const Operation& operation, Answered done);
  [[nodiscard]] Answer with_back_pressure(std::size_t endpoint, Answer answer);
  void let_survivors_be_asked();
  [[nodiscard]] bool keeps_gap() const { return conflicts_ && conflicts_->keeps_gap(); }
  [[nodiscard]] bool has_separate_quorums() const;
  void tick();
  [[nodiscard]] bool needs_heartbeat() const;
  [[nodiscard]] bool is_complete(Instant ending_since) const;
  void send_heartbeat(std::size_t tried);
  [[nodiscard]] GroupState group_state() const;
  void ask_each_endpoint();

  runtime::EventLoop& loop_;
  SigningWorkloadSetup setup_;
  mutable std::optional<AnswerCheck> check_;  // made at its first use, when the key is known
  Digests digests_;
  ExtraOperations* extra_ = nullptr;  // once the first signature has verified
  std::optional<SlotConflicts> conflicts_;
  std::optional<Instant> changed_at_;      // until a request that was sent later is signed
  std::optional<Instant> unsigned_since_;  // the first request after the latest signature
  std::optional<Instant> ending_since_;
  std::map<Hash32, Instant>
      first_sent_;  // if successes are tracked: of each digest, until it is signed
  std::set<std::size_t> verified_endpoints_;
  std::optional<std::string> wrong_key_;
  Outcomes outcomes_;
  HeartbeatPace pace_{milliseconds(setup_.plan.objectives.outage_ms)};
  EndpointRounds rounds_{experiment::endpoint_names(setup_.plan.client).size(),
                         milliseconds(setup_.plan.objectives.outage_ms)};
  RecoveryWatch recovery_{milliseconds(setup_.plan.objectives.outage_ms)};
  BackPressure pressure_{milliseconds(setup_.plan.objectives.outage_ms)};
  std::set<std::size_t> signing_endpoints_;
  JobClient* jobs_ = nullptr;
  Instant last_heartbeat_{};
  std::optional<SeriesMemory> series_;
  bool is_restarting_ = false;      // a part, since the last fault
  std::uint64_t digests_seen_ = 0;  // by `pace_`
  Instant last_change_{}, last_signature_{};
  std::size_t next_endpoint_ = 0, heartbeats_in_flight_ = 0, requests_in_flight_ = 0;
  runtime::Timer tick_{loop_, [this] { tick(); }};
  std::function<Duration()> stalled_ = [] { return Duration{}; };  // since the load began
};

}  // namespace roulette::chaos::workload::signing

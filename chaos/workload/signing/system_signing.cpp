// See system_signing.h.
#include "chaos/workload/signing/system_signing.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "chaos/fault/fault_kind.h"
#include "chaos/record/record_writer.h"
#include "chaos/targets/system/leader.h"
#include "chaos/targets/system/system_subject.h"
#include "chaos/workload/signing/key_source.h"
#include "chaos/workload/signing/signer_client.h"
#include "chaos/workload/signing/signing_watch.h"
#include "chaos/workload/signing/signing_workload.h"

namespace roulette::chaos::workload::signing {
namespace {

constexpr Duration kLookForKey = milliseconds(10);
// A slot is requested before the key is verified, and a signer may refuse all lower ones for good.
// Not 0, which Protocol Buffers leave out of a message.
constexpr std::int64_t kLowestSlot = 1;

// The first slot that this command has not used yet, so that its next run can go on from there.
std::int64_t& unused_slot_of(const SigningPlan& plan) {
  static std::map<std::string, std::int64_t> by_signer;
  const std::string signer = plan.test_key + " " + experiment::client_in_words(plan.client);
  const std::int64_t least = plan.first_slot.value_or(kLowestSlot);
  std::int64_t& unused = by_signer.try_emplace(signer, least).first->second;
  unused = std::max(unused, least);
  return unused;
}

class SystemSigning final : public SigningWorkload, public targets::FaultObserver {
 public:
  SystemSigning(runtime::EventLoop& loop, targets::SystemSubject& system,
                const experiment::SystemPlan& plan, SigningWorkloadSetup setup,
                record::RecordWriter taps)
      : SigningWorkload(loop, std::move(setup)),
        loop_(loop),
        system_(system),
        plan_(plan),
        taps_(std::move(taps)) {}

  // ---- Workload
  Status join_series(const std::string& folder) override {
    series_folder_ = folder;
    return setup().key ? SigningWorkload::join_series(folder) : Status{};
  }
  // The client is made only now, because a part may write the secret that it needs.
  Status start(const targets::Say& say) override {
    if (Status read = setup().key ? Status{} : read_test_key(say); !read) return read;
    auto service = open_client(loop_, setup().plan.client, {setup().run_dir + kDriverLog});
    if (!service) return service.error();
    signer_ = std::make_unique<SignerClient>(following_jobs(std::move(service).value()),
                                             setup().plan, test_key(), &system_.sessions());
    return {};
  }
  // A group that has just signed has a leader, so a probe that finds none is wrong.
  Status first_operation(ExtraOperations& extra, const targets::Say& say,
                         const std::function<bool()>& cancelled) override {
    Status first = SigningWorkload::first_operation(extra, say, cancelled);
    if (first) note_used_slots();
    if (!first || !system_.plan().leader) return first;
    const Result<std::string> leader = targets::find_leader(system_.plan());
    if (!leader) return leader.error();
    say("leader: " + *leader);
    return {};
  }
  void begin() override {
    SigningWorkload::begin();
    system_.allow_faults();
  }
  record::LineCheck history_check() const override { return signing_check(answer_check()); }
  std::optional<std::string> hopeless(bool /*rejecting*/) override {
    return signer_->broken() ? std::optional(signer_->problem()) : wrong_key();
  }
  Status export_records(const targets::Say& /*say*/) override {
    if (const std::string problem = signer_->problem(); !problem.empty()) system_.trouble(problem);
    exported_ = true;
    note_used_slots();
    const Status ended = taps_.end(loop_.now().us);
    return targets::both(ended, leave_series([this] { system_.renew_taps(); }));
  }

  // ---- FaultObserver
  std::string why_no_faults() const override { return "no signature verified under the test key"; }
  void before_fault() override {
    system_.sessions().note_fault(loop_.now());
    note_fault();
  }
  void after_signal() override { note_change(); }
  void before_restart() override { note_restart(); }
  void recovered() override { note_change(); }
  void record(const record::TapMessage& message) override {
    if (!exported_) record::write_tap_message(taps_, message);
  }

 private:
  void note_used_slots() const {
    if (const auto slot = next_slot()) unused_slot_of(setup().plan) = *slot;
  }
  Status read_test_key(const targets::Say& say) {
    // On a thread, because the loop renews the leases of the taps.
    auto read = std::async(std::launch::async, with_key_read, setup().plan, series_folder_);
    while (read.wait_for(std::chrono::seconds(0)) != std::future_status::ready)
      static_cast<void>(loop_.run_until([] { return false; }, kLookForKey));
    const Result<SigningPlan> plan = read.get();
    if (!plan) return plan.error();
    say("signing: the test key is " + plan->test_key);
    set_test_key(*plan);
    system_.complete_terms(std::make_shared<SigningPlan>(*plan));
    return series_folder_.empty() ? Status{} : SigningWorkload::join_series(series_folder_);
  }
  workload::Client& signer() const override { return *signer_; }
  bool is_disturbed() const override { return system_.is_disturbed(); }
  targets::QuorumStatus quorum() const override { return system_.quorum_status(); }
  bool is_down(std::size_t endpoint) const override {
    const std::vector<std::string>& urls = setup().plan.client.request.urls;
    const auto* part =
        endpoint < urls.size() ? experiment::part_at(plan_, urls[endpoint]) : nullptr;
    return part != nullptr && !system_.victims().serving({part->name, part->name});
  }

  runtime::EventLoop& loop_;
  targets::SystemSubject& system_;
  const experiment::SystemPlan& plan_;
  record::RecordWriter taps_;
  std::unique_ptr<SignerClient> signer_;
  std::string series_folder_;
  bool exported_ = false;
};

// The signer remembers ids and digests, so neither depends on the experiment's seed.
SigningWorkloadSetup setup_of(const WorkloadContext& context) {
  const experiment::Experiment& experiment = context.experiment;
  const SigningPlan& plan = signing_plan(*experiment.system);
  std::random_device random;
  ByteArray<16> id{};
  for (std::uint8_t& byte : id) byte = static_cast<std::uint8_t>(random());
  const std::string run_id = to_hex(id);
  std::optional<std::int64_t> first_slot;
  if (plan.uses_slots()) first_slot = unused_slot_of(plan);
  std::optional<signature::VerifyingKey> key;
  if (!plan.key_source) key = test_key_of(plan).value();
  return {plan,
          std::move(key),
          run_id,
          first_slot,
          experiment.workload.conflict_share,
          std::hash<std::string>()(run_id),
          experiment.sequence ||
              std::ranges::any_of(experiment.faults,
                                  [](const auto& rule) { return !rule.probe.empty(); }),
          context.run_dir,
          seconds(experiment::longest_start_s(experiment.system->parts)),
          std::ranges::any_of(experiment.faults,
                              [](const auto& rule) { return rule.fault->name == "procedure"; })};
}

}  // namespace

Result<std::unique_ptr<Workload>> make_system_signing(const WorkloadContext& context) {
  record::RecordWriter taps;
  if (const Status made = taps.create(context.run_dir, record::kTapsRecord); !made)
    return Error{ErrorKind::Preflight, made.error().message};
  auto workload = std::make_unique<SystemSigning>(
      context.loop, context.system, *context.experiment.system, setup_of(context), std::move(taps));
  context.system.observe(*workload);
  return std::unique_ptr<Workload>(std::move(workload));
}

}  // namespace roulette::chaos::workload::signing

// See system_signing.h.
#include "chaos/workload/signing/system_signing.h"

#include <chrono>
#include <filesystem>
#include <memory>
#include <optional>
#include <random>
#include <utility>

#include "chaos/record/record_writer.h"
#include "chaos/targets/system/leader.h"
#include "chaos/targets/system/system_check.h"
#include "chaos/targets/system/system_subject.h"
#include "chaos/workload/signing/signer_client.h"
#include "chaos/workload/signing/signing_workload.h"

namespace roulette::chaos::workload::signing {
namespace {

class SystemSigning final : public SigningWorkload, public targets::FaultObserver {
 public:
  SystemSigning(runtime::EventLoop& loop, targets::SystemSubject& system, SigningSetup setup,
                std::string run_dir, record::RecordWriter taps)
      : SigningWorkload(loop, std::move(setup)),
        loop_(loop),
        system_(system),
        run_dir_(std::move(run_dir)),
        taps_(std::move(taps)) {}

  // ---- Workload
  // The client is made only now, because a part may write the secret that it needs.
  Status start(const targets::Say& /*say*/) override {
    auto service = open_client(loop_, setup().plan.client, {run_dir_ + kDriverLog});
    if (!service) return service.error();
    signer_ = std::make_unique<SignerClient>(std::move(service).value(), setup().plan, setup().key);
    return {};
  }
  // A group that has just signed has a leader, so a probe that finds none is wrong.
  Status first_operation(ExtraOperations& extra, const targets::Say& say,
                         const std::function<bool()>& cancelled) override {
    Status first = SigningWorkload::first_operation(extra, say, cancelled);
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
  std::optional<std::string> hopeless(bool /*rejecting*/) override {
    return signer_->broken() ? std::optional(signer_->problem()) : std::nullopt;
  }
  Status export_records(const targets::Say& /*say*/) override {
    if (const std::string problem = signer_->problem(); !problem.empty()) system_.trouble(problem);
    exported_ = true;
    return taps_.end(loop_.now().us);
  }

  // ---- FaultObserver
  std::string why_no_faults() const override { return "no signature verified under the test key"; }
  void before_fault() override { note_fault(); }
  void after_signal() override { note_change(); }
  void recovered() override { note_change(); }
  void record(const record::TapMessage& message) override {
    if (!exported_) record::write_tap_message(taps_, message);
  }

 private:
  workload::Client& signer() const override { return *signer_; }
  bool is_disturbed() const override { return system_.is_disturbed(); }

  runtime::EventLoop& loop_;
  targets::SystemSubject& system_;
  std::string run_dir_;
  record::RecordWriter taps_;
  std::unique_ptr<SignerClient> signer_;
  bool exported_ = false;
};

// The signer remembers ids, digests and slots, so none of them depends on the experiment's seed.
SigningSetup setup_of(const experiment::Experiment& experiment, signature::PublicKey key) {
  const SigningPlan& plan = *experiment.system->signing;
  std::random_device random;
  ByteArray<16> id{};
  for (std::uint8_t& byte : id) byte = static_cast<std::uint8_t>(random());
  const std::string run_id = to_hex(id);
  const auto now = std::chrono::duration_cast<std::chrono::microseconds>(
      std::chrono::system_clock::now().time_since_epoch());
  std::optional<std::int64_t> first_slot;
  if (plan.uses_slots()) first_slot = plan.first_slot.value_or(now.count());
  return {plan,
          std::move(key),
          run_id,
          first_slot,
          experiment.workload.conflict_share,
          std::hash<std::string>()(run_id),
          experiment.sequence.has_value()};
}

targets::Checked check_signing(runtime::EventLoop& /*loop*/, const experiment::SystemPlan& plan) {
  const experiment::ClientPlan& client = plan.signing->client;
  if (const Status usable = check_client(client); !usable)
    return targets::unless_started(plan, usable.error());
  const Status open = probe_client(client);
  if (open || targets::unless_started(plan, open.error()))
    return experiment::client_in_words(client);
  return open.error();
}

}  // namespace

Result<UnderTest> make_signing_system(runtime::EventLoop& loop,
                                      const experiment::Experiment& experiment,
                                      const std::string& run_dir) {
  std::error_code error;
  const std::string program = std::filesystem::read_symlink("/proc/self/exe", error).string();
  if (error) return Error{ErrorKind::Preflight, "/proc/self/exe: " + error.message()};
  Result<signature::PublicKey> key = test_key_of(*experiment.system->signing);
  if (!key) return key.error();
  record::RecordWriter taps;
  if (const Status made = taps.create(run_dir, record::kTapsRecord); !made)
    return Error{ErrorKind::Preflight, made.error().message};
  auto system = std::make_unique<targets::SystemSubject>(loop, with_part_signals(experiment),
                                                         run_dir, program);
  auto workload = std::make_unique<SystemSigning>(
      loop, *system, setup_of(experiment, std::move(key).value()), run_dir, std::move(taps));
  system->observe(*workload);
  return UnderTest{std::move(system), std::move(workload)};
}

Status describe_signing_system(const experiment::SystemPlan& plan, const targets::Say& say) {
  return targets::check_system(plan, {{"signing", check_signing}}, say);
}

}  // namespace roulette::chaos::workload::signing

// See system_signing.h.
#include "chaos/workload/signing/system_signing.h"

#include <chrono>
#include <filesystem>
#include <memory>
#include <optional>
#include <random>
#include <utility>

#include "chaos/target/system/leader.h"
#include "chaos/target/system/system_check.h"
#include "chaos/target/system/system_subject.h"
#include "chaos/workload/record_writer.h"
#include "chaos/workload/signing/signer_client.h"
#include "chaos/workload/signing/signing_workload.h"

namespace roulette::system {
namespace {

class SystemSigning final : public signing::SigningWorkload, public FaultObserver {
 public:
  SystemSigning(runtime::EventLoop& loop, SystemSubject& system, signing::SigningSetup setup,
                std::string run_dir, RecordWriter taps)
      : SigningWorkload(loop, std::move(setup)),
        loop_(loop),
        system_(system),
        run_dir_(std::move(run_dir)),
        taps_(std::move(taps)) {}

  // ---- Workload
  // The client is made only now, because a part may write the secret that it needs.
  Status start(const chaos::Say& /*say*/) override {
    auto service = open_client(loop_, setup().plan.client, {run_dir_ + kDriverLog});
    if (!service) return service.error();
    signer_ = std::make_unique<signing::SignerClient>(std::move(service).value(), setup().plan,
                                                      setup().key);
    return {};
  }
  // A group that has just signed has a leader, so a probe that finds none is wrong.
  Status first_operation(chaos::ExtraOperations& extra, const chaos::Say& say,
                         const std::function<bool()>& cancelled) override {
    Status first = SigningWorkload::first_operation(extra, say, cancelled);
    if (!first || !system_.plan().leader) return first;
    const Result<std::string> leader = find_leader(system_.plan());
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
  Status export_records(const chaos::Say& /*say*/) override {
    if (const std::string problem = signer_->problem(); !problem.empty()) system_.trouble(problem);
    exported_ = true;
    return taps_.end(loop_.now().us);
  }

  // ---- FaultObserver
  std::string why_no_faults() const override { return "no signature verified under the test key"; }
  void before_fault() override { note_fault(); }
  void after_signal() override { note_change(); }
  void recovered() override { note_change(); }
  void record(const TapMessage& message) override {
    if (!exported_) write_tap_message(taps_, message);
  }

 private:
  chaos::Client& signer() const override { return *signer_; }
  bool is_disturbed() const override { return system_.is_disturbed(); }

  runtime::EventLoop& loop_;
  SystemSubject& system_;
  std::string run_dir_;
  RecordWriter taps_;
  std::unique_ptr<signing::SignerClient> signer_;
  bool exported_ = false;
};

// The signer remembers ids, digests and slots, so none of them depends on the experiment's seed.
signing::SigningSetup setup_of(const chaos::Experiment& experiment, signature::PublicKey key) {
  const chaos::SigningPlan& plan = *experiment.system->signing;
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

Checked check_signing(runtime::EventLoop& /*loop*/, const chaos::SystemPlan& plan) {
  const chaos::ClientPlan& client = plan.signing->client;
  if (const Status usable = check_client(client); !usable)
    return unless_started(plan, usable.error());
  const Status open = probe_client(client);
  if (open || unless_started(plan, open.error())) return chaos::client_in_words(client);
  return open.error();
}

}  // namespace

Result<chaos::UnderTest> make_signing_system(runtime::EventLoop& loop,
                                             const chaos::Experiment& experiment,
                                             const std::string& run_dir) {
  std::error_code error;
  const std::string program = std::filesystem::read_symlink("/proc/self/exe", error).string();
  if (error) return Error{ErrorKind::Preflight, "/proc/self/exe: " + error.message()};
  Result<signature::PublicKey> key = test_key_of(*experiment.system->signing);
  if (!key) return key.error();
  RecordWriter taps;
  if (const Status made = taps.create(run_dir, kTapsRecord); !made)
    return Error{ErrorKind::Preflight, made.error().message};
  auto system =
      std::make_unique<SystemSubject>(loop, with_part_signals(experiment), run_dir, program);
  auto workload = std::make_unique<SystemSigning>(
      loop, *system, setup_of(experiment, std::move(key).value()), run_dir, std::move(taps));
  system->observe(*workload);
  return chaos::UnderTest{std::move(system), std::move(workload)};
}

Status describe_signing_system(const chaos::SystemPlan& plan, const chaos::Say& say) {
  return check_system(plan, {{"signing", check_signing}}, say);
}

}  // namespace roulette::system

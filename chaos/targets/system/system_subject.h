// A user's own system as the subject of a run: its parts are the victims (part_victims.h), and the
// messages at its taps and the system calls of its parts are the points (system_points.h).
//
// Invariant: no fault is injected and no message held until the workload has seen an operation
// succeed and calls allow_faults(): the file may describe another system than the one that answers.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "chaos/targets/subject.h"
#include "chaos/targets/system/beside/untapped_watch.h"
#include "chaos/targets/system/network/part_network.h"
#include "chaos/targets/system/point_recorder.h"
#include "chaos/targets/system/software_record.h"
#include "chaos/targets/system/start_checks.h"
#include "chaos/targets/system/system_points.h"

namespace roulette::chaos::targets {

class SystemSubject final : public Subject, private fault::NetworkControl {
 public:
  // Starts nothing. `program`: this tool; taps are processes of it.
  SystemSubject(runtime::EventLoop& loop, experiment::SystemPlan plan, std::string run_dir,
                std::string program, std::vector<StartCheck> workload_checks = {});

  [[nodiscard]] const char* name() const override { return "the system"; }
  void watch(VictimWatcher* victims, PointWatcher* points) override;
  [[nodiscard]] Status start(const Say& say) override;
  void cancel_start() override { cancelled_ = true; }
  void begin() override;
  [[nodiscard]] Victims& victims() override { return parts_; }
  [[nodiscard]] Points& points() override { return points_; }
  [[nodiscard]] fault::NetworkControl* network() override { return this; }
  [[nodiscard]] QuorumStatus quorum_status() const override;
  // A part is down and expected back, or a fault holds a message.
  [[nodiscard]] bool is_disturbed() const;
  [[nodiscard]] Duration return_limit() const override { return parts_.return_limit(); }
  [[nodiscard]] Health health() override;
  void revive() override { parts_.revive(); }
  [[nodiscard]] Cleanup cleanup() const override { return cleanup_; }
  [[nodiscard]] Status finish(const LastSteps& steps, const Say& say) override;
  void abandon() override;
  [[nodiscard]] std::vector<record::OwnDelay> take_holds() override;
  [[nodiscard]] std::vector<record::OwnDelay> take_stalls() override;
  [[nodiscard]] std::vector<record::UntappedEvent> untapped_connections() override {
    return untapped_.end();
  }
  [[nodiscard]] std::string environment_json() const override;

  // By part, of those that have a network of their own. After start().
  [[nodiscard]] std::map<std::string, std::vector<Location>> locations() const;
  // With `observe: true`, after begin().
  [[nodiscard]] PointRecorder& recorder() { return *recorder_; }

  // ---- for the workload ----
  void observe(FaultObserver& observer) { system_.observer = &observer; }  // before start()
  [[nodiscard]] const experiment::SystemPlan& plan() const { return system_.plan; }
  // Before environment_json(): the plan with the terms that it has read from the system.
  void complete_terms(std::shared_ptr<const experiment::SystemWorkload> workload) {
    system_.plan.workload = std::move(workload);
  }
  void allow_faults();
  [[nodiscard]] SessionLog& sessions() { return system_.sessions; }
  void renew_taps() { taps_.renew(); }
  // See TapPoints.
  [[nodiscard]] std::optional<std::uint64_t> answers_until_fault(
      const record::TapMessage& request) const {
    return taps_.answers_until_fault(request);
  }
  // It has died, or the way to it may be lost, so it is not worth a long wait.
  [[nodiscard]] bool may_lack_witness() const { return parts_.may_lack_witness(); }
  // The run cannot pass any more.
  void trouble(const std::string& what) { system_.trouble(what); }

 private:
  void account();
  [[nodiscard]] Status open_carrier();
  [[nodiscard]] Status check_carrier(const Say& say);
  // A network fault goes to the taps or to the parts, by its victim.
  [[nodiscard]] Status begin(const fault::NetworkFault& fault) override;
  void end(std::uint32_t id, std::function<void(fault::NetworkEvidence)> healed) override;

  SystemState system_;
  std::string program_;
  std::vector<StartCheck> workload_checks_;
  SoftwareItem tool_;
  PartVictims parts_{system_, taps_};
  TapPoints taps_{system_, parts_};
  SystemPoints points_{system_, parts_, taps_};
  UntappedWatch untapped_{system_, parts_};
  std::unique_ptr<PartNetwork> part_network_ = PartNetwork::create(system_, parts_);
  std::map<std::uint32_t, fault::NetworkControl*> network_faults_;
  std::unique_ptr<PointRecorder> recorder_;
  Cleanup cleanup_;
  bool has_served_ = false, has_ended_ = false;  // after start(); once its parts are being stopped
  bool has_cut_network_ = false;
  bool cancelled_ = false;
  SoftwareRecord software_{system_, parts_, cancelled_};
};

}  // namespace roulette::chaos::targets

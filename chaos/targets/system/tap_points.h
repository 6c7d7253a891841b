// The messages that pass the taps of a user's system, as kill points.
//
// Invariants: no message is held before faults are allowed. A message that was held for a kill or a
// pause is released only after that fault has taken effect.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "chaos/tap/tap_holder.h"
#include "chaos/targets/senders.h"
#include "chaos/targets/system/beside/remote_sender.h"
#include "chaos/targets/system/part_victims.h"
#include "chaos/targets/system/sender.h"
#include "chaos/targets/system/tap_faults.h"
#include "chaos/targets/system/tap_outages.h"

namespace roulette::chaos::targets {

class TapPoints final : public Points, public Senders {
 public:
  TapPoints(SystemState& system, PartVictims& parts) : system_(system), parts_(parts) {}

  void follow(Instant requested, const std::vector<std::string>& marks) override;
  void arm(const Victim& by, const Arm& arm) override;
  void disarm(const Victim& by, std::uint32_t arm_id) override;
  void take(const Victim& by, const Hit& hit) override;
  void release(const Victim& by, const Hit& hit) override;
  [[nodiscard]] Status lose(const Victim& by, const Hit& hit) override;
  [[nodiscard]] Status answer_with_error(const Victim& by, const Hit& hit) override;

  [[nodiscard]] Sender sender(const std::string& victim) const override;
  [[nodiscard]] std::string blind_spots(const std::string& tap) const override {
    return taps_.at(tap)->blind_spots();
  }

  // Starts each tap that no earlier run left, as a process of `program`, and takes its lease.
  [[nodiscard]] Status start(const std::string& program, const Say& say);
  // When all parts serve: starts the taps in pods. start() has started those on hosts.
  [[nodiscard]] Status start_beside(const Say& say);
  // Network faults whose victim is a tap.
  [[nodiscard]] fault::NetworkControl* network() { return &faults_; }
  // Before a part loses its power. See tap_outages.h.
  void begin_outage(const Part& part);
  [[nodiscard]] TapOutages& outages() { return outages_; }
  // Faults are allowed now: sends the points that were armed before.
  void send_armed();
  // Renews the leases; for callers that keep the loop from running.
  void renew();
  // Lets released messages go on, unless a part is still being killed or paused.
  void release_waiting();
  // How many more answers like that to `request` it takes until one is held for a fault, that one
  // included. Nothing: no fault waits for them.
  [[nodiscard]] std::optional<std::uint64_t> answers_until_fault(
      const record::TapMessage& request) const;
  [[nodiscard]] bool holds_for_fault() const { return !taken_.empty(); }
  // A tap resumes a guarded process when its lease ends.
  [[nodiscard]] bool can_guard() const { return !guarding_.empty(); }
  void guard(const ProcessFacts& process) { taps_.at(guarding_)->guard(process); }
  void unguard(pid_t pid);

  // The parts that `target: sender` and `target: receiver` find on a connection.
  struct Ends {
    std::string sender, receiver;
    bool client = false;  // the sender is the run's own client
  };
  [[nodiscard]] Ends trace(const tap::TapRoute& route);
  void observe(const std::string& tap, tap::TapHolder::Observer observer) {
    taps_.at(tap)->observe(std::move(observer));
  }

  void report_blind_spots(const Say& say) const;
  void end_leases();
  // Stops the taps that this run started in front of parts that it started, and temporary ones.
  void stop_own();
  // After that: adds the taps that were stopped, and those that stay or are missing.
  void account(Cleanup& out) const;

 private:
  // The engine arms a point again while its message is still held, so each arming has a number.
  struct Armed {
    std::string tap;
    Arm arm;
    experiment::TapPoint point;
    std::uint64_t passed = 0;  // fewer than `arm.passes`
  };
  // A held message whose sender is being looked for. The search writes only to `*trace`.
  struct Examined {
    record::TapMessage message;
    tap::TapRoute route;
    std::shared_ptr<std::optional<SenderTrace>> trace;  // stays empty at a tap beside a part
    PartVictims::HeldSyncs syncs;
  };
  struct Released {
    std::string tap;
    std::int64_t number;
    bool lost, killed;
  };
  [[nodiscard]] tap::TapHolder::Hooks hooks();
  [[nodiscard]] Status start_tap(const std::string& program, const experiment::TapPlan& tap);
  [[nodiscard]] Status start_remote(const experiment::TapPlan& tap, const Say& say);
  void set_up(tap::TapHolder& holder, const experiment::TapPlan& tap);
  [[nodiscard]] Status start_guard(const std::string& program);
  void send(std::int64_t number);
  void count_pass(const record::TapMessage& message);
  void on_hit(std::int64_t number, const record::TapMessage& message);
  void on_examined(std::int64_t number);
  void decide(std::int64_t number, record::TapMessage message);
  [[nodiscard]] std::string why_no_fault(const Arm& point, const record::TapMessage& message) const;
  void end_hold(std::int64_t number);
  [[nodiscard]] std::vector<RunningPart> running_parts();
  [[nodiscard]] bool kills_server_of(const std::string& tap) const;

  SystemState& system_;
  PartVictims& parts_;
  TapHolders taps_;
  TapFaults faults_{system_.loop, taps_};
  TapOutages outages_{system_.plan.taps, taps_};
  Instant next_renewal_{};
  std::map<std::int64_t, Instant> held_since_;  // of each message that a tap holds
  std::map<std::int64_t, Examined> examined_;
  tap::TapRoute route_;                                // of the message that is being decided on,
  std::shared_ptr<std::optional<SenderTrace>> trace_;  // like its sender,
  std::optional<RemoteSender> remote_;                 // or this at a tap beside a part
  std::map<std::int64_t, tap::TapRoute> taken_;        // held messages that a fault acts on
  std::set<std::string> untraceable_;                  // parts without a local process
  std::set<std::string> started_;                      // addresses of taps that no earlier run left
  std::set<std::string> used_;                         // names of the taps that the run has held
  std::string guard_;     // address of a tap that only guards paused parts
  std::string guarding_;  // name of the local tap that guards them
  std::map<std::int64_t, Armed> armed_;
  std::int64_t last_number_ = 0;
  std::vector<Released> released_;  // for release_waiting()
};

}  // namespace roulette::chaos::targets

// All kill points of a user's system: the messages at its taps (tap_points.h), to which this class
// only dispatches, and the system calls of the parts that the run starts (docs/guides/faults.md).
//
// Invariants: a call is counted only while faults are allowed and its part is up or, in a
// sequence, restarted. A held call proceeds once the fault that it triggered has taken effect,
// whether or not release() is called.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chaos/base/power/call_traps.h"
#include "chaos/targets/system/tap_points.h"

namespace roulette::chaos::targets {

// "127.0.0.1:8080"; empty for a Unix socket.
[[nodiscard]] std::string address_text(const sockaddr_storage& address);

class SystemPoints final : public Points, public Senders {
 public:
  SystemPoints(SystemState& system, PartVictims& parts, TapPoints& taps);

  void follow(Instant requested, const std::vector<std::string>& marks) override;
  void arm(const Victim& by, const Arm& arm) override;
  void disarm(const Victim& by, std::uint32_t arm_id) override;
  void take(const Victim& by, const Hit& hit) override;
  void release(const Victim& by, const Hit& hit) override;
  [[nodiscard]] Status lose(const Victim& by, const Hit& hit) override;
  [[nodiscard]] Status answer_with_error(const Victim& by, const Hit& hit) override {
    return taps_.answer_with_error(by, hit);
  }

  [[nodiscard]] Sender sender(const std::string& victim) const override;
  [[nodiscard]] std::string blind_spots(const std::string& by) const override;

  // Faults are allowed now.
  void allow();
  // The part that `target: receiver` finds at a send. Empty: none.
  [[nodiscard]] std::string receiver(const power::NamedCall& call) const;

 private:
  struct Held {
    std::string part;
    power::NamedCall call;
  };
  void on_held(const std::string& part);
  void on_parts_changed();

  SystemState& system_;
  PartVictims& parts_;
  TapPoints& taps_;
  std::map<std::string, power::CallTraps*> traps_;  // of each part whose calls are intercepted
  std::vector<std::unique_ptr<runtime::ReadWatch>> watches_;
  std::map<std::uint32_t, Arm> armed_;      // at system calls
  std::optional<Held> deciding_;            // within PointWatcher::hit()
  std::map<std::string, Instant> waiting_;  // by part: since when a call waits for a fault's effect
  std::uint64_t last_sequence_ = 0;
};

}  // namespace roulette::chaos::targets

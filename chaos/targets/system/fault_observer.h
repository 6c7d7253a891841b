// How the workload on a user's system learns of faults and of the messages that taps see.
//
// Invariant: every call is made on the loop. An observer that blocks calls
// SystemSubject::renew_taps() at least ten times a second.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "chaos/record/system_files.h"

namespace roulette::chaos::targets {

class Part;

// The witness is the service from which the workload reads what really happened: for payments, the
// Bitcoin node. It can be a part, and so be killed. Signatures need none.
class FaultObserver {
 public:
  [[nodiscard]] virtual bool is_witness_address(const std::string& /*address*/) const {
    return false;
  }
  [[nodiscard]] virtual bool is_witness(const Part& /*part*/) const { return false; }
  // The workload's own entries in environment.json.
  [[nodiscard]] virtual std::map<std::string, std::string> environment() const { return {}; }
  // The problem of a run in which the observer never called SystemSubject::allow_faults().
  [[nodiscard]] virtual std::string why_no_faults() const = 0;

  // Before every fault, of whatever kind.
  virtual void before_fault() {}
  // After that, if the fault ends the witness.
  virtual void before_witness_ends(const std::string& /*part*/) {}
  // After every attempt to end a part, successful or not.
  virtual void after_signal() {}
  // A part that a fault has ended is about to be started again, or awaited.
  virtual void before_restart() {}
  // A part serves again, or a fault of a message is over.
  virtual void recovered() {}

  // Every message that a tap passed, held, lost or replaced.
  virtual void record(const record::TapMessage& message) = 0;
  // Before record(), of a message that passed.
  virtual void delivered(const record::TapMessage& /*message*/) {}
  // A tap has begun to hold this message. What is returned may be empty. It is called on another
  // thread before while_held(), and waits for whatever that would have to wait for.
  [[nodiscard]] virtual std::function<void()> prepare_hold(const record::TapMessage& /*message*/) {
    return {};
  }
  // A tap holds this message. Calls `handle` once, which may inject a fault.
  virtual void while_held(const record::TapMessage& /*message*/,
                          const std::function<void()>& handle) {
    handle();
  }
  // From within `handle`. Why a fault here would test nothing, if so. The point is then armed
  // again.
  [[nodiscard]] virtual std::string why_no_fault_at(const record::TapMessage& /*message*/) {
    return "";
  }
  // In its place, before the held broadcast is rejected: why the node could not reject it.
  [[nodiscard]] virtual std::string why_no_rejection_of(const record::TapMessage& /*broadcast*/) {
    return "this workload does not know which transactions the node has";
  }

 protected:
  ~FaultObserver() = default;
};

}  // namespace roulette::chaos::targets

// Carries out the faults of a client (chaos/fault/client_control.h) with the load of a run.
//
// Invariant: it sends nothing once the load has stopped. Every request goes through the load, so it
// is in the history like any other. It remembers a bounded number of operations.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>

#include "chaos/engine/load/load.h"
#include "chaos/fault/client_control.h"

namespace roulette::chaos::engine {

class FaultyClient final : public fault::ClientControl {
 public:
  // `faults_injected` counts the faults of the run so far. `load` has not begun, and must not run
  // its loop after this object is gone.
  FaultyClient(Load& load, std::function<std::uint64_t()> faults_injected);
  FaultyClient(const FaultyClient&) = delete;
  FaultyClient& operator=(const FaultyClient&) = delete;
  ~FaultyClient() = default;

  void duplicate(fault::Injection& run) override;
  void retry_late(Duration age, fault::Injection& run) override;

 private:
  struct Race;
  struct Retries;

  void advance(const std::shared_ptr<Race>& race);
  void advance(const std::shared_ptr<Retries>& retries);
  void send_next(const std::shared_ptr<Retries>& retries);
  void note_accepted(const AcceptedOperation& accepted);
  void note_faults();

  Load& load_;
  std::function<std::uint64_t()> faults_injected_;
  std::uint64_t faults_noted_ = 0;
  std::optional<AcceptedOperation> oldest_;
  std::deque<AcceptedOperation> newest_;       // since the last fault
  std::deque<AcceptedOperation> near_faults_;  // oldest first; not yet sent again
  std::size_t wanted_after_fault_ = 0;
};

}  // namespace roulette::chaos::engine

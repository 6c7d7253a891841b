// The operations of a run, for a fault that lasts until one of them has made progress.
//
// Invariant: an operation counts as carried out only by more than the service's own word.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "common/base/time.h"

namespace roulette::chaos::fault {

// In FaultFacts::seen: what ended such a fault, and when it saw that progress.
inline constexpr char kSeenEndedBy[] = "ended_by";
inline constexpr char kEndedByLimit[] = "limit";
inline constexpr char kEndedByTakeover[] = "takeover";
inline constexpr char kSeenProgressUs[] = "progress_us";

inline constexpr Duration kProgressLook = milliseconds(25);

class OperationControl {
 public:
  // The keys of those that were first requested by then, and are neither carried out nor declined.
  [[nodiscard]] virtual std::vector<std::string> waiting(Instant requested_by) const = 0;
  // Of a key that waiting() has returned.
  [[nodiscard]] virtual bool is_carried_out(const std::string& key) const = 0;
  // Requests one new operation, and `sent` gets its key. False: the workload admits none now.
  [[nodiscard]] virtual bool request(std::function<void(const std::string& key)> sent) = 0;
  // Whether one has been carried out that was first requested then or later.
  [[nodiscard]] virtual bool has_succeeded_since(Instant requested) = 0;
  // A timed fault is about to take a part down. It asks again shortly while this is true, which the
  // workload must limit to a second.
  [[nodiscard]] virtual bool delays_fault() { return false; }
  // Before each fault is injected.
  virtual void expect_fault(bool /*is_probe*/) {}

 protected:
  ~OperationControl() = default;
};

}  // namespace roulette::chaos::fault

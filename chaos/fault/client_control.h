// How the faults of a client reach the load, and how the client's history proves them.
//
// Invariant: the fault's own record only names operations. What was sent for them, when, and what
// the service answered is read from history.ndjson.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "chaos/fault/fault_kind.h"
#include "common/base/time.h"

namespace roulette::chaos::fault {

inline constexpr const char* kSeenKeys = "keys";  // of the operations that the fault sent

// Each function carries a fault out to its end (workload_targets.h).
class ClientControl {
 public:
  // Sends a few new operations, each of them several times at once.
  virtual void duplicate(Injection& run) = 0;
  // Sends operations again that were accepted at least `age` ago. Waits until there is one.
  virtual void retry_late(Duration age, Injection& run) = 0;

 protected:
  ~ClientControl() = default;
};

// One request for an operation, as the history has it.
struct SentRequest {
  std::string intent;
  std::int64_t invoked_us = 0, ended_us = 0;
  bool answered = false;
  int status = 0;       // HTTP; 0 from a driver
  std::string outcome;  // "accepted", "refused" or "unknown"
};
using RequestsByKey = std::map<std::string, std::vector<SentRequest>>;

// Whether the service itself answered: a proxy or a rate limiter may have sent any other response.
// `understood`: the client read it as an acceptance or a refusal.
[[nodiscard]] inline bool is_from_service(bool understood, int status) {
  // Request Timeout, Too Many Requests, Bad Gateway, Service Unavailable, Gateway Timeout.
  constexpr std::array kProxyStatuses{408, 429, 502, 503, 504};
  return understood || (status != 0 && std::ranges::count(kProxyStatuses, status) == 0);
}

// When a fault sends an operation again.
enum class Repetition : std::uint8_t { AtOnce, Later };

// A kind that sends operations itself, and names them under kSeenKeys.
class RequestingFault : public FaultKind {
 public:
  using FaultKind::FaultKind;

  // Nothing if the requests prove it, for one of the operations that it names.
  [[nodiscard]] virtual std::optional<ProofDefect> history_defect(
      const FaultFacts& facts, const RequestsByKey& requests) const = 0;
};

// Every kind with FaultTarget::Client is one of these.
class ClientFault : public RequestingFault {
 public:
  using RequestingFault::RequestingFault;

  [[nodiscard]] virtual Repetition repetition() const = 0;
};

// Null for the name of any other fault.
[[nodiscard]] inline const ClientFault* client_fault(const std::string& name) {
  return dynamic_cast<const ClientFault*>(find_fault(name));
}

}  // namespace roulette::chaos::fault

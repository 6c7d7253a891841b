// When each of a signer's endpoints is asked by itself, after a fault or a recovery.
//
// Below the threshold, that reaches every member that still runs. Once all are back, it shows
// whether each endpoint that used to sign does so again.
// Invariant: the rounds after one change grow with the logarithm of `outage_ms`, and an endpoint
// has at most one request of them in flight. Has no clock: the caller passes the time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "common/base/time.h"

namespace roulette::chaos::workload::signing {

enum class GroupState : std::uint8_t {
  BelowThreshold,  // and some member still runs
  Whole,           // every part is up, and no fault lasts
  Other,
};

class EndpointRounds {
 public:
  EndpointRounds(std::size_t endpoints, Duration outage_limit)
      : endpoints_(endpoints), outage_limit_(outage_limit) {}

  // A fault has been injected, or is over.
  void note_change(Instant now);
  void note_signed(std::size_t endpoint, Instant sent);
  // Of a request that take_due() has called for.
  void note_ended(std::size_t endpoint) { endpoints_[endpoint].asking = false; }

  // The endpoints to ask now. To be called a few times a second.
  [[nodiscard]] std::vector<std::size_t> take_due(GroupState group, Instant now);
  // False while an endpoint still has time to sign again.
  [[nodiscard]] bool is_settled(GroupState group) const;

 private:
  struct Endpoint {
    bool owed = false;     // it has signed, but nothing that was sent since the last change
    bool serving = false;  // it has signed since it last ran out of time
    bool asking = false;
  };

  std::vector<Endpoint> endpoints_;
  Duration outage_limit_;
  Instant changed_{};
  std::optional<Duration> next_round_;  // after `changed_`
};

}  // namespace roulette::chaos::workload::signing

// Which requests the rules of the claim `service-recovers` count, and in which times.
//
// Invariant: they count first attempts, by URL. A client that retries at another URL hides a member
// that answers everything with an error, and a signer that fails half of its requests has no
// outage. Retries count in a rule of their own, because they can take all of a signer's failures.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "chaos/judge/own_delays.h"
#include "chaos/workload/signing/judge/signing_records.h"

namespace roulette::chaos::workload::signing {

inline constexpr char kRecoveryClaim[] = "service-recovers";

// From the end of some faults until the next one, or the end of the run.
struct QuietTime {
  judge::Interval time;
  std::uint64_t after_fault = 0;
  bool is_last = false;  // of a run that was not stopped, and so has waited for the recovery
};

[[nodiscard]] std::vector<QuietTime> quiet_times(const SigningHistory& history);
// By slot: when a request first had that slot. Only those that were the highest so far are listed.
[[nodiscard]] std::map<std::int64_t, std::int64_t> rising_slots(const SigningHistory& history);

class FirstAttempts {
 public:
  explicit FirstAttempts(const SigningHistory& history);

  // Not a conflict, a retry or one of several copies, which a correct signer may refuse; nor one
  // that the next fault met, or that a stop closed, while it was young; nor one that was kept back.
  [[nodiscard]] bool is_first_attempt(const SignRequest& request, std::int64_t until_us) const;
  [[nodiscard]] std::int64_t higher_slot_sent_us(const SignRequest& request) const;
  // A request for a higher slot may have arrived first. One that only overtook its retry does not
  // excuse it.
  [[nodiscard]] bool is_overtaken(const SignRequest& request) const;
  // Not a check either: those go where a failure is likely.
  [[nodiscard]] bool counts_for_rate(const SignRequest& request, std::int64_t until_us) const;
  // A later attempt that ended by then, and that was neither refused nor sent for an old slot.
  [[nodiscard]] bool is_plain_retry(const SignRequest& request, std::int64_t until_us) const;
  // The requests that ended before the first fault, from the first signature on: until then, the
  // signer may have been starting.
  [[nodiscard]] std::vector<const SignRequest*> baseline() const;

 private:
  [[nodiscard]] bool was_kept_back(const SignRequest& request) const;

  const SigningHistory& history_;
  const judge::OwnDelays delays_;
  const std::map<std::int64_t, std::int64_t> rising_slots_;
};

}  // namespace roulette::chaos::workload::signing

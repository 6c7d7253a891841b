// Learns a lease from a run: an operation that a kill met, and that stayed stalled although the
// part was back, waited for a lease or a redelivery. So did a quorum that signed nothing.
//
// Invariant: time in which another fault may have held the operation up counts only if a later
// operation took effect meanwhile.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "chaos/explore/observe/observation.h"

namespace roulette::chaos::explore {

// By an operation's key: until when it had not taken effect, on the monotonic clock.
using EffectTimes = std::map<std::string, std::int64_t>;

// The longest time from one of these kills until an operation that it stalled took effect; 0 if
// none was stalled. `kills` are indexes of the run's faults.
[[nodiscard]] Result<std::uint32_t> read_lease_ms(const std::string& run_dir,
                                                  const std::set<std::size_t>& kills,
                                                  const EffectTimes& effects,
                                                  const Observation& observation);

// For operations that take effect with their response: the longest time from one of these kills
// until a new operation was accepted. Unless the victim is `spare`, only beyond its return.
[[nodiscard]] Result<std::uint32_t> read_outage_ms(const std::string& run_dir,
                                                   const std::set<std::size_t>& kills,
                                                   const std::vector<std::string>& spare,
                                                   const Observation& observation);

// The pauses that held up a request, as indexes of the run's faults. A result is an acceptance or a
// refusal.
struct StallingPauses {
  std::set<std::size_t> answered;    // each such request got a result during the pause
  std::set<std::size_t> unanswered;  // the others
};
[[nodiscard]] Result<StallingPauses> read_stalling_pauses(const std::string& run_dir,
                                                          const Observation& observation);
// For operations that take effect with their response, where any new one shows a takeover. A pause
// is `answered` if one that began during it was accepted in its second half.
[[nodiscard]] Result<StallingPauses> read_outage_pauses(const std::string& run_dir);

}  // namespace roulette::chaos::explore

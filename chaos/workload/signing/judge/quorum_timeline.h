// Which members of a signer were up at each time of a run, derived from its faults alone.
//
// Invariant: doubt never counts against the signer, and never for it. A part is `down` from the
// signal until it was seen ready, which excuses an outage. A member is `absent` only while it is
// proven unable to run, which is what a signature can contradict or depend on.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "chaos/workload/signing/judge/signing_records.h"

namespace roulette::chaos::workload::signing {

// A time in which nothing changed.
struct Stretch {
  judge::Interval time;
  std::set<std::string> down;                  // members
  std::set<std::string> others_down;           // parts that are not members, such as a relay
  std::map<std::string, std::int64_t> absent;  // some of `down`, and until when each is
  bool has_paused = false;                     // one of `absent` is silent, and not dead
};

// Without gaps, from 0 to the end of the run. Call it after the faults were proven.
[[nodiscard]] std::vector<Stretch> quorum_timeline(const SigningHistory& history);
// The longest intervals in which has_quorum_in() holds.
[[nodiscard]] std::vector<judge::Interval> able_to_sign(const QuorumPlan& quorum,
                                                        const std::vector<Stretch>& timeline);
// When any fault lasted, in order and without overlaps.
[[nodiscard]] std::vector<judge::Interval> fault_times(const SigningHistory& history);
// kForever in a run without one.
[[nodiscard]] std::int64_t first_fault_us(const SigningHistory& history);
// Sorted, and joined where they touch.
[[nodiscard]] std::vector<judge::Interval> united(std::vector<judge::Interval> times);
// At least t members, and all other parts, were up.
[[nodiscard]] bool has_quorum_in(const QuorumPlan& quorum, const Stretch& stretch);
[[nodiscard]] bool is_member(const QuorumPlan& quorum, const std::string& part);
// Whether it fired, and made a part unavailable.
[[nodiscard]] bool takes_part_down(const judge::FaultRecord& fault);
// How much of this time the whole machine was paused.
[[nodiscard]] std::int64_t paused_us(const judge::Events& events, const judge::Interval& time);

}  // namespace roulette::chaos::workload::signing

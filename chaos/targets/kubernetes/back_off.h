// The containers that a run has killed, until the kubelet restarts them. From a container's second
// exit on, it waits first: 10 seconds, doubling up to 5 minutes (CrashLoopBackOff).
//
// Invariant: only a container that has had a restart before, and that stays down after its end was
// reported, counts as backed off. That time is the run's doing, and no slowness of the system.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "chaos/record/own_delay.h"
#include "chaos/targets/kubernetes/pod_facts.h"

namespace roulette::chaos::targets::kubernetes {

inline constexpr Duration kLongestBackOff = seconds(300);

class BackOffs {
 public:
  // `pod` is as it was before the kill.
  void note_kill(const PodFacts& pod);
  [[nodiscard]] bool is_watching() const { return !killed_.empty(); }
  // To be called several times a second. Adds to `stalls`, and returns each pod once, when its
  // back-off shows.
  [[nodiscard]] std::vector<PodFacts> look(const std::vector<PodFacts>& pods, Instant now,
                                           record::OwnDelayLog& stalls);

 private:
  struct Killed {
    std::string container_id;
    std::optional<Instant> counted_until = {};  // at first, when its end was reported
    bool is_backed_off = false;
  };
  std::map<std::string, Killed> killed_;  // by the uid of its pod
};

}  // namespace roulette::chaos::targets::kubernetes

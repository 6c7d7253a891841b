// See back_off.h.
#include "chaos/targets/kubernetes/back_off.h"

#include <algorithm>
#include <utility>

namespace roulette::chaos::targets::kubernetes {
namespace {

// The kubelet may report CrashLoopBackOff only when most of the wait is over.
constexpr Duration kPromptRestart = seconds(3);

}  // namespace

void BackOffs::note_kill(const PodFacts& pod) {
  if (pod.restarts > 0) killed_[pod.uid] = {pod.container_id};
}

std::vector<PodFacts> BackOffs::look(const std::vector<PodFacts>& pods, Instant now,
                                     record::OwnDelayLog& stalls) {
  std::vector<PodFacts> out;
  for (auto entry = killed_.begin(); entry != killed_.end();) {
    const auto pod = std::ranges::find(pods, entry->first, &PodFacts::uid);
    Killed& killed = entry->second;
    const bool is_over = pod == pods.end() ||
                         (!pod->container_id.empty() && pod->container_id != killed.container_id);
    if (!is_over && pod->ends.contains(killed.container_id)) {
      const Instant since = killed.counted_until.value_or(now);
      killed.counted_until = since;
      if (killed.is_backed_off || now - since >= kPromptRestart) {
        if (!std::exchange(killed.is_backed_off, true)) out.push_back(*pod);
        stalls.add(record::OwnDelay::kBackOff, since, now);
        killed.counted_until = now;
      }
    }
    entry = is_over ? killed_.erase(entry) : std::next(entry);
  }
  return out;
}

}  // namespace roulette::chaos::targets::kubernetes

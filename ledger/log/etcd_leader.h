// Which member leads an etcd. Any other passes a write on to it and hears of the commit one message
// later, so who writes to the leader itself saves two hops.
//
// Invariant: a hint and no more. Nothing waits for it, a member that does not answer or may not be
// asked is just not named, and one that is named wrongly is left as any member that fails.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>

#include "common/base/time.h"
#include "common/etcd/client.h"

namespace roulette::ledger {

class LeaderSearch {
 public:
  using Found = std::function<void(std::size_t member)>;

  // Behind a write that the cluster `cluster_id` took: asks all members, unless they were asked
  // lately. `deadline` is that of a write: a leader that is further away is not named. `found` is
  // called from the loop, never after `members` are gone.
  void written(Instant now, std::span<const std::unique_ptr<etcd_api::Client>> members,
               std::uint64_t cluster_id, Duration deadline, const Found& found);

 private:
  Instant not_before_;
};

}  // namespace roulette::ledger

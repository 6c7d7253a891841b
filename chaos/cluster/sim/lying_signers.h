// Signers that lie: what leaves such a process in place of what its real machine said.
//
// Invariant: only while its window is open does a signer lie, and always in one way. It has its own
// shares and nonces, never the others'.
#pragma once

#include <set>
#include <utility>
#include <vector>

#include "chaos/cluster/sim/judge.h"
#include "chaos/cluster/sim/world_part.h"
#include "chaos/cluster/sim/world_windows.h"

namespace roulette::chaos::cluster::sim {

class LyingSigners : WorldPart {
 public:
  LyingSigners(Ground& ground, const Windows& windows) : WorldPart(ground), windows_(windows) {}

  void begins(SignerId signer) { lied_.insert(signer); }
  // At any time in this run: its word proves nothing.
  [[nodiscard]] bool lied(SignerId signer) const { return lied_.contains(signer); }
  [[nodiscard]] bool any() const { return !lied_.empty(); }
  // What it sends in place of what its machine said; nothing: it keeps silent.
  [[nodiscard]] std::optional<wire::Message> lie(ProcessName signer, const wire::Message& honest);
  [[nodiscard]] bool answers_twice(ProcessName signer, const wire::Message& honest);
  void report(Records& records) const { records.bad_shares = bad_shares_; }

 private:
  const Windows& windows_;
  std::set<SignerId> lied_;
  std::set<std::pair<Hash32, std::vector<wire::PartialSignature>>> bad_shares_;  // by session
};

}  // namespace roulette::chaos::cluster::sim

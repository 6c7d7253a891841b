// The Bitcoin node: one chain for everybody, or for a while another one for a coordinator.
//
// Invariant: a call reaches it whether or not anybody hears the answer; killed, it forgets its
// mempool and what it had not flushed, and nothing else. It knows no process: who calls, and what
// becomes of an answer, is world_coordinators.h's.
#pragma once

#include <memory>
#include <set>
#include <vector>

#include "chaos/cluster/sim/judge.h"
#include "chaos/cluster/sim/toy_chain.h"
#include "chaos/cluster/sim/world_part.h"
#include "chaos/cluster/sim/world_windows.h"

namespace roulette::chaos::cluster::sim {

inline constexpr ProcessName kNode{Role::Bitcoind, 0};

// What a caller hears that reached no node, or a node that is down.
[[nodiscard]] coordinator::NodeAnswerBody unavailable(const coordinator::NodeCallBody& call,
                                                      const char* why);

class SimNode : WorldPart {
 public:
  SimNode(Ground& ground, const Windows& windows);

  // ---- for coordinators: each may have a node of its own ----
  [[nodiscard]] coordinator::NodeAnswerBody answer(std::uint16_t coordinator,
                                                   const coordinator::NodeCallBody& body);
  [[nodiscard]] Duration delay();  // one way
  [[nodiscard]] Instant resumes() const { return resumes_; }
  // Whether a block that held it was taken back, and none holds it now.
  [[nodiscard]] bool unmined(const Hash32& txid) const { return unmined_.contains(txid); }

  void mine();  // a block of each chain that grows now
  void let_mine(bool yes) { mining_ = yes; }

  // ---- faults ----
  bool kill(Duration down);
  void pause(Duration down);
  void lose_mempool();
  bool split(const Fault& fault);  // the coordinator's node is cut off from the network
  void join(std::uint16_t coordinator);

  [[nodiscard]] bool up() const { return up_; }
  [[nodiscard]] Hash32 tip() const { return chain_.tip().hash; }
  [[nodiscard]] Hash32 anchor() const { return chain_.blocks().front().hash; }
  void report(Records& records) const;

 private:
  const Windows& windows_;
  ToyChain chain_;
  struct Split {
    std::unique_ptr<ToyChain> chain;
    bool mines = false;
  };
  std::vector<Split> splits_;  // by coordinator
  std::set<Hash32> unmined_;
  bool up_ = true;
  Instant resumes_;
  bool mining_ = true;
};

}  // namespace roulette::chaos::cluster::sim

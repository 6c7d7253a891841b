// Who was up when, by the tool's own record; and when each withdrawal was provably signed.
//
// Invariant: a process counts as up from its `ready` until the tool kills, pauses or stands it
// still, cuts it off or sees it exit: what it says about itself meanwhile (not_ready) does not
// shorten that, so a daemon cannot excuse itself.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "chaos/cluster/judge/history.h"
#include "chaos/judge/outages.h"

namespace roulette::chaos::cluster {

class Timelines {
 public:
  explicit Timelines(const History& history);

  // `name` was up throughout [from, to].
  [[nodiscard]] bool up_throughout(const std::string& name, std::int64_t from,
                                   std::int64_t to) const;
  // How many processes of a role ("signer") were each up throughout.
  [[nodiscard]] std::size_t steady(const std::string& role, std::int64_t from,
                                   std::int64_t to) const;
  // How many signers were, whose shares are of the group that this coordinator signs with.
  [[nodiscard]] std::size_t steady_for(const std::string& coordinator, std::int64_t from,
                                       std::int64_t to) const;
  // Maximal intervals inside [from, to) with t signers and a coordinator of one share epoch, a
  // replica and an etcd majority up at every moment; of those, the ones with a node.
  [[nodiscard]] std::vector<judge::Interval> quorate(const ClusterPlan& plan,
                                              judge::Interval within) const;
  [[nodiscard]] std::vector<judge::Interval> quorate_with_node(const ClusterPlan& plan,
                                                        judge::Interval within) const;
  // Maximal intervals inside [from, to) in which so many signers were provably dead, stopped or
  // without their key that fewer than t remained.
  [[nodiscard]] std::vector<judge::Interval> quorum_lost(const ClusterPlan& plan,
                                                  judge::Interval within) const;
  // Moments at which an etcd member went down.
  [[nodiscard]] const std::vector<std::int64_t>& etcd_losses() const { return etcd_losses_; }

 private:
  [[nodiscard]] std::string kind(const std::string& name, std::int64_t from) const;
  void build_up(const History& history);
  void build_gone(const History& history);
  const History& history_;
  std::map<std::string, std::vector<judge::Interval>> up_;  // by process
  std::map<std::string, std::vector<judge::Interval>>
      gone_;  // signers that cannot act: exited, or seen stopped
  std::vector<std::int64_t> etcd_losses_;
};

// Withdrawal id -> the first moment at which some record shows that the ledger held its signature.
[[nodiscard]] scratch::Index<scratch::Text, std::int64_t> first_signed(const History& history);
// Key -> withdrawal id, by the ledger or an answer.
[[nodiscard]] scratch::Index<scratch::Text, scratch::Text> ids_by_key(const History& history);

// ---- cluster_display.cpp ----
// The timeline of each payment that a violation names, in the order of the violations.
[[nodiscard]] std::vector<judge::ViolationTimeline> cluster_stories(const History& history,
                                                        const judge::Verdict& verdict);

// ---- latencies.cpp ----
// Withdrawal id -> when a node was first known to hold its transaction, by an answer to a
// coordinator.
[[nodiscard]] scratch::Index<scratch::Text, std::int64_t> first_held(const History& history);
// What the coordinators' replies mean, with each payment done at a time given by withdrawal id.
[[nodiscard]] judge::PaymentProgress progress_until(const History& history,
                                      const scratch::Index<scratch::Text, std::int64_t>& by_id);
// Latencies of signing and of payments, and availability.
void measure_cluster(const History& history, judge::Verdict& verdict);
// Request (intended start) to the ledger holding its signature, undisturbed, p99 in ms; nothing
// without a sample.
[[nodiscard]] std::optional<double> undisturbed_signed_p99_ms(const History& history);
// Maximal spans with something outstanding and nothing reaching `signed`.
[[nodiscard]] std::vector<judge::Interval> signing_stalls(const History& history);
// A withdrawal succeeds when it is signed.
[[nodiscard]] std::vector<judge::ServiceOutage> signing_outages(const History& history);

}  // namespace roulette::chaos::cluster

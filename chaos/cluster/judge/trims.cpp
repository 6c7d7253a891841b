// Part of ledger-replicas-agree: a majority spoke for what took the place of the log's beginning.
// It needs the whole log, which the store no longer has.
//
// Invariant: the count is by replica, so one that reports twice is one voice.
// Deliberately ignorant of when a report was made: who stores a manifest waits for it.
#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "chaos/cluster/judge/checkers.h"

namespace roulette::chaos::cluster {
namespace {

// index -> digest -> replicas
using Voices = std::map<std::uint64_t, std::map<std::string, std::set<std::string>>>;

Voices voices_of(const Replica& replica) {
  Voices voices;
  for (const LedgerEntry& entry : replica.entries) {
    for (const LedgerCommand& c : entry.commands) {
      if (c.command == "checkpoint") voices[c.index][c.digest].insert(c.replica);
    }
  }
  return voices;
}

bool spoken_for(const Voices& voices, std::uint64_t index, std::size_t replicas) {
  const auto at = voices.find(index);
  return at != voices.end() && std::any_of(at->second.begin(), at->second.end(),
                                           [replicas](const auto& digest) {
                                             return 2 * digest.second.size() > replicas;
                                           });
}

// What the store did is a finding, which a death may swallow; that it was asked never is.
void check_ordered(const History& history, judge::Findings& out) {
  std::set<std::tuple<std::string, std::uint64_t, std::string>> snapshots;  // boot, index, digest
  std::set<std::tuple<std::string, std::uint64_t, std::uint64_t>> trims;    // boot, up to, newest
  for (const Trimmed& order : history.events.trim_orders)
    trims.emplace(order.boot, order.up_to, order.newest);
  for (const Trimmed& trim : history.events.trims) {
    if (trims.contains({trim.boot, trim.up_to, trim.newest})) continue;
    out.violation(trim.at, {"trim-not-ordered", {{"process", trim.process}}});
  }
  for (const DigestEvent& e : history.events.digests) {
    if (e.event == "snapshot_ordered") snapshots.emplace(e.boot, e.index, e.digest);
    if (e.event != "snapshot_stored" || snapshots.contains({e.boot, e.index, e.digest})) continue;
    out.violation(e.at, {"snapshot-not-ordered", {{"process", e.process}}});
  }
}

}  // namespace

void check_trims(const History& history, judge::Findings& out) {
  const Voices voices = voices_of(*history.reference());
  const std::size_t replicas = history.plan().ledgers;
  check_ordered(history, out);
  for (const DigestEvent& e : history.events.digests) {
    if (e.event != "snapshot_ordered") continue;
    out.checked();
    if (spoken_for(voices, e.index, replicas)) continue;
    out.violation(e.at,
                  {"snapshot-lacks-majority", {{"process", e.process}, {"index", e.index}}});
  }
  for (const Trimmed& trim : history.events.trim_orders) {
    if (trim.up_to >= trim.newest) {
      out.violation(trim.at, {"trimmed-to-newest-snapshot", {{"process", trim.process}}});
    }
    for (const std::uint64_t index : {trim.up_to, trim.newest}) {
      out.checked();
      if (spoken_for(voices, index, replicas)) continue;
      out.violation(trim.at,
                    {"trim-without-majority", {{"process", trim.process}, {"index", index}}});
    }
  }
}

}  // namespace roulette::chaos::cluster

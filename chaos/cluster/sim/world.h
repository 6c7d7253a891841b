// The simulated host: signers, coordinators, replicas, log engine, disk, network, toy node; one
// thread, virtual time. Runs the real cores with real FROST shares, which cannot tell.
// Invariant: one seed, one trace. This is the front that stories, tests and tools see; each subject
// behind it has a header of its own, which says what holds there, and world.cpp puts them together.
// Passes when: story.h (clients), judge.h (checks). Known gaps: no members of etcd one by one, no
// full socket buffers, no fee market, kills at effects only. Each part says what it leaves out.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chaos/cluster/sim/judge.h"
#include "chaos/cluster/sim/process_table.h"
#include "chaos/cluster/sim/refusals.h"
#include "chaos/cluster/sim/schedule.h"
#include "chaos/cluster/sim/world_part.h"

namespace roulette::chaos::cluster::sim {

inline constexpr Duration kUnixEpoch = seconds(1'700'000'000);  // the clients' wall clock at zero

struct Outcome {
  std::vector<Violation> violations;
  Records records;
  Counts counts;
  std::map<ProcessName, std::vector<Place>> places;
  std::vector<std::string> struck_at;
  std::uint64_t trace_hash = 0;
  std::uint64_t unseed = 0;  // the next draw of every source: equal runs have drawn equally often
  std::uint64_t events = 0;
  Duration took;
  Duration slowest_signing;  // template applied to bytes applied
  Probes probes;
  Refusals refusals;
  std::string trace;  // the last lines
};

class World {
 public:
  World(WorldOptions options, const std::vector<Fault>& faults, Plants plants = {});
  ~World();
  World(const World&) = delete;
  World& operator=(const World&) = delete;

  // Says whether it happened: not when the budget is used up or nobody is there to be hit.
  bool inject(const Fault& fault);
  void disarm();                                          // no strike at a place from here on
  void let_mine(bool yes);

  // ---- clients ----
  // What a client sends with its request; nothing where clients need not sign.
  [[nodiscard]] std::optional<wire::ClientSignature> client_signature(
      const wire::PaymentRequest& request) const;
  // Calls back once: with the reply, or without when the coordinator was not there, died, or was
  // silent for `patience`.
  void ask(std::uint16_t coordinator, coordinator::ClientRequestBody body, Duration patience,
           OnReply answered);

  // ---- what happened ----
  // Withdrawals leave the books in this world; and this one has, on every replica that is there.
  [[nodiscard]] bool archives() const;
  [[nodiscard]] bool in_archive(const WithdrawalId& id) const;
  // All are up and current, and every withdrawal is settled or rejected.
  [[nodiscard]] bool finished() const;
  // Also at the node's tip.
  [[nodiscard]] bool at_rest() const;
  [[nodiscard]] Records records() const;  // all but the clients' part
  using Counts = sim::Counts;
  [[nodiscard]] const Counts& counts() const;
  // Ends the run. The clients' records, `violations` and `took` are the caller's to add.
  [[nodiscard]] Outcome finish();

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;

 public:
  Agenda& agenda;
  Trace& trace;
  Probes& probes;
};

}  // namespace roulette::chaos::cluster::sim

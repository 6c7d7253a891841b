// The processes of the simulated cluster as data: what each is, what its disk holds, what waits.
//
// Invariant: a SimProcess outlives its restarts, which `incarnation` counts. What is not on the
// disk is of one incarnation. Who steps the machines in them: world_processes.h.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/cluster/sim/schedule.h"
#include "chaos/cluster/sim/sim_entropy.h"
#include "chaos/cluster/sim/token_share.h"
#include "common/base/assert.h"
#include "coordinator/core/coordinator.h"
#include "ledger/core/ledger.h"
#include "signer/core/signer.h"

namespace roulette::chaos::cluster::sim {

// An effect of a machine, before or after which its process can die.
struct Place {
  Role role{};
  const char* effect = "";
  const char* subject = "";
  [[nodiscard]] std::string text() const;
  // Heartbeats, pings and polls: most places by number, the least by consequence.
  [[nodiscard]] bool chatter() const;
  [[nodiscard]] bool is(std::string_view point) const;  // "send.partial_signature"
};

struct Link;  // world_network.cpp

struct SimProcess {
  ProcessName name;
  bool up = false;
  std::uint64_t incarnation = 0;
  std::uint64_t place = 0;
  std::uint64_t deed = 0;
  std::vector<Place> places;  // all that it passed
  bool paused = false;
  bool retired = false;              // down for good
  bool kept_down = false;            // by the operator, for a while
  std::uint32_t share_epoch = 1;     // of its configuration
  int weak = 0;                      // faults that make it as good as down
  std::optional<Duration> stopping;  // how long it stays down then
  Instant stop_asked;
  std::vector<std::function<void()>> held;  // what happens when it goes on
  BootId boot;
  struct Armed {
    Fault fault;
    std::uint64_t passes = 0;  // of its point
  };
  std::vector<Armed> armed;
  std::optional<Instant> alarm;
  std::optional<Instant> due;  // the machine's next deadline, as of its last step
  std::size_t idle_alarms = 0;
  std::map<ConnectionId, std::shared_ptr<Link>> links;
  std::unique_ptr<SimEntropy> entropy;

  [[nodiscard]] bool at_work() const { return up && !paused && !stopping; }
};

struct SimSigner : SimProcess {
  std::optional<signer::Signer> machine;
  std::vector<signer::Record> durable;
  std::vector<signer::Record> waiting;
  std::vector<signer::Record> taken;       // durable once, then taken by a roll-back
  std::vector<signer::Record> superseded;  // of journals before the one founded anew
  std::set<Hash32> known_at_creation;      // transactions that it was founded with
  bool committing = false;
  bool quarantined = false;         // as this incarnation has reported
  bool checked = false;             // its journal was compared, likewise
  std::shared_ptr<SimToken> token;  // only where some token may be away
  std::set<Hash32> released;        // sessions whose share left
};

using OnReply = std::function<void(std::optional<coordinator::ReplyBody>)>;  // nothing: no answer
struct Ask {                                                                 // a client's request
  OnReply answered;
  coordinator::RequestId request;
  bool done = false;
  void end(const std::optional<coordinator::ReplyBody>& reply) {
    done = true;
    answered(reply);
  }
};
struct SimCoordinator : SimProcess {
  std::optional<coordinator::Coordinator> machine;
  std::map<coordinator::RequestId, std::shared_ptr<Ask>> open;
};

struct SimLedger : SimProcess {
  std::optional<ledger::Ledger> machine;
  std::uint64_t delivered = 0;
  bool watching = false;
  bool fetching = false;
  bool behind = false;             // the trim: waits for FollowLog
  std::uint64_t subscription = 0;  // entries of an older one never arrive
  bool ready = false;
  enum class Altered { No, Next, Memory, Disk };  // Disk: its tables only, until it starts
  std::optional<std::size_t> clean_tables;        // those written before it was altered
  Altered altered = Altered::No;                  // what it applied is not the log's
  Instant follows_from;                           // the first page's arrival
  bool log_lost = false;                          // by a fault of its own
  struct Row {
    std::uint64_t index = 0;
    Hash32 digest{};
  };
  std::vector<Row> tables;              // digests by index, ascending
  std::set<std::uint64_t> read_intact;  // snapshots, as this incarnation last read them
  std::uint64_t signature_waits = 0;    // of this incarnation, after its last proposal
  bool read_damaged = false;            // one, and not started from another yet
};

struct ProcessTable {
  explicit ProcessTable(const WorldOptions& options);

  std::vector<SimSigner> signers;
  std::vector<SimCoordinator> coordinators;
  std::vector<SimLedger> ledgers;

  [[nodiscard]] SimProcess* find(ProcessName name);  // null: not of this shape
  template <class F>
  void each(F&& f) {
    for (SimSigner& process : signers) f(process);
    for (SimCoordinator& process : coordinators) f(process);
    for (SimLedger& process : ledgers) f(process);
  }
  // Calls it with the process as what it is.
  template <class F>
  static void with(SimProcess& process, F&& f) {
    switch (process.name.role) {
      case Role::Signer:
        return f(static_cast<SimSigner&>(process));
      case Role::Coordinator:
        return f(static_cast<SimCoordinator&>(process));
      case Role::Ledger:
        return f(static_cast<SimLedger&>(process));
      case Role::Etcd:
      case Role::Bitcoind:
      case Role::Tool:
        break;
    }
    ROULETTE_ASSERT(!"a process that the simulator does not run");
  }
};

}  // namespace roulette::chaos::cluster::sim

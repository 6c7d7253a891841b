// What all parts of the simulated world share: the run's options, virtual time, chance, the trace,
// and the tallies of what happened.
//
// Invariant: every part draws from one source and orders on one agenda, so a seed is one trace.
// Who does what to whom is each part's own business: nothing here knows a process or a message.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "chaos/cluster/sim/agenda.h"
#include "chaos/cluster/sim/probes.h"
#include "chaos/cluster/sim/remembered_scheme.h"
#include "chaos/cluster/sim/schedule.h"
#include "chaos/cluster/sim/stocked_wallet.h"
#include "chaos/cluster/sim/trace.h"
#include "chaos/experiment/prng.h"
#include "common/wire/client_list.h"
#include "common/wire/messages.h"
#include "coordinator/core/coordinator.h"

namespace roulette::chaos::cluster::sim {

inline constexpr const char* kClusterId = "sim";

// What a broken host or peer would do; set by tests that show a check biting, by nobody else.
struct Plants {
  std::set<std::uint16_t> lying_disks;  // signers: "durable" before the commit
  std::function<bool(ProcessName from, ProcessName to, const wire::Message&)> lose;
  std::function<bool(const coordinator::SendTransaction&)> swallow_send;  // "accepted", not done
  std::optional<Duration> ledger_closes;  // the tool tells every replica to, since the start
  std::size_t extra_coins = 0;            // each lets one more withdrawal be signed at a time
};

struct Counts {
  std::size_t kills = 0;
  std::size_t stops = 0;
  std::size_t late_stops = 0;  // not drained within the grace
  std::size_t pauses = 0;
  std::size_t node_kills = 0;
  std::size_t unmined_payments = 0;
  std::size_t cut_links = 0;
  std::size_t half_open = 0;
  std::size_t partitions = 0;
  std::size_t windows = 0;  // all faults that last, partitions too
  std::size_t lost_logs = 0;
  std::size_t lost_replies = 0;
  std::size_t retired = 0;
  std::size_t disk_faults = 0;  // power losses, roll-backs, wipes
  std::size_t moves = 0;        // to a new share epoch
  std::size_t failed_commits = 0;
  std::size_t node_faults = 0;  // but kills
  std::size_t unknown_proposals = 0;
  std::size_t lies = 0;     // of signers
  std::size_t attacks = 0;  // of coordinators
  std::size_t client_lies = 0;
  std::size_t altered = 0;       // replicas
  std::size_t snapshots = 0;     // complete ones
  std::size_t trims = 0;         // by replicas
  std::size_t forced_trims = 0;  // by faults
  std::size_t damaged_snapshots = 0;
  std::size_t snapshots_loaded = 0;
  std::size_t stale_behind_trim = 0;  // proposals for an index that was trimmed
  std::size_t encoded_messages = 0;
  [[nodiscard]] std::size_t faults() const {
    return kills + stops + pauses + node_kills + cut_links + half_open + windows + lost_logs +
           disk_faults + moves + node_faults + unknown_proposals + forced_trims + damaged_snapshots;
  }
};

// The wallet in each share epoch of one run, made when it is first asked for.
class Wallets {
 public:
  explicit Wallets(const WorldOptions& options) : options_(options) {}
  [[nodiscard]] const Wallet& of(std::uint32_t share_epoch);

 private:
  const WorldOptions& options_;
  std::shared_ptr<DrawnNonces> drawn_nonces_ = no_nonces_drawn();
  std::map<std::uint32_t, Wallet> by_epoch_;
};

struct Ground {
  Ground(const WorldOptions& run, Plants broken);

  const WorldOptions options;
  const Plants plants;
  Agenda agenda;
  Trace trace;
  Probes probes;
  experiment::Prng prng;
  Wallets wallets;
  RememberedScheme scheme;
  wire::Genesis genesis;
  std::shared_ptr<const wire::ClientList> clients;  // nothing: nobody has to sign
  Counts counts;
  std::vector<std::string> incidents;  // what the host saw and no machine may cause
};

// A part names in its constructor the others that it talks to; this is what it has without asking.
class WorldPart {
 protected:
  explicit WorldPart(Ground& ground)
      : options_(ground.options),
        plants_(ground.plants),
        agenda_(ground.agenda),
        trace_(ground.trace),
        probes_(ground.probes),
        prng_(ground.prng),
        wallets_(ground.wallets),
        scheme_(ground.scheme),
        genesis_(ground.genesis),
        clients_(ground.clients),
        counts_(ground.counts),
        incidents_(ground.incidents) {}

  [[nodiscard]] Duration draw(const Range& range) {
    return microseconds(prng_.between(range.low.us, range.high.us));
  }

  const WorldOptions& options_;
  const Plants& plants_;
  Agenda& agenda_;
  Trace& trace_;
  Probes& probes_;
  experiment::Prng& prng_;
  Wallets& wallets_;
  const RememberedScheme& scheme_;
  const wire::Genesis& genesis_;
  const std::shared_ptr<const wire::ClientList>& clients_;
  Counts& counts_;
  std::vector<std::string>& incidents_;
};

}  // namespace roulette::chaos::cluster::sim

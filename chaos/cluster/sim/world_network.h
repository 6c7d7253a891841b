// Connections between processes, as TCP and TLS make them.
//
// Invariant: what arrives on a connection is a prefix of what was sent on it, in order; its end is
// seen after that prefix, and a partition holds both back. So no single message is lost, doubled or
// overtaken on one connection: a reset loses a tail, two connections may overtake each other, and
// only a new connection carries anything again. Not modelled: full socket buffers (limits.h bounds
// them live), the dialler's back-off, and a peer that reads slowly.
#pragma once

#include <map>
#include <memory>
#include <optional>

#include "chaos/cluster/sim/process_table.h"
#include "chaos/cluster/sim/world_part.h"

namespace roulette::chaos::cluster::sim {

class LyingCoordinators;
class LyingSigners;
class Processes;
class Windows;
class Witness;

class Network : WorldPart {
 public:
  Network(Ground& ground, ProcessTable& process_table, const Windows& windows, Processes& processes,
          Witness& witness, LyingSigners& signers, LyingCoordinators& coordinators)
      : WorldPart(ground),
        process_table_(process_table),
        windows_(windows),
        processes_(processes),
        witness_(witness),
        lying_signers_(signers),
        lying_coordinators_(coordinators) {}

  [[nodiscard]] Duration hop(ProcessName from, ProcessName to);  // one message, one way

  // ---- for processes ----
  void call_peers(SimProcess& process);  // both ways
  void send(SimProcess& from, ConnectionId connection, wire::Message&& message);
  void hang_up(SimProcess& process, ConnectionId connection);
  void leave(SimProcess& process);  // its process is gone
  // Not to be heard as an honest coordinator's; lost without a connection to `to`.
  void send_lie(SimCoordinator& byzantine, ProcessName to, wire::Message message, Duration delay);

  // ---- faults ----
  bool cut(ProcessName from, ProcessName to);
  bool half_open(ProcessName a, ProcessName b, Duration down);

 private:
  using LinkPtr = std::shared_ptr<Link>;
  void dial_later(SimProcess& from, SimProcess& to, Duration delay);
  void dial(SimProcess& from, SimProcess& to);
  [[nodiscard]] wire::Message travel(wire::Message&& message);
  void put(const LinkPtr& link, std::size_t to, std::optional<wire::Message> message,
           Duration delay);
  void carry(const LinkPtr& link, std::size_t to, Instant when);
  void arrive(const LinkPtr& link, std::size_t to);
  void note_arrival(SimCoordinator& receiver, ProcessName from, const wire::Message& message);
  void lose_end(const LinkPtr& link, std::size_t end);
  void cut_short(const LinkPtr& link, std::size_t end);
  [[nodiscard]] LinkPtr find(ProcessName a, ProcessName b);

  ProcessTable& process_table_;
  const Windows& windows_;
  Processes& processes_;
  Witness& witness_;
  LyingSigners& lying_signers_;
  LyingCoordinators& lying_coordinators_;
  std::uint64_t next_connection_ = 1;
  std::uint64_t messages_ = 0;
  std::map<ProcessName, Instant> busy_until_;  // signers, by WorldOptions::signing_cost
};

}  // namespace roulette::chaos::cluster::sim

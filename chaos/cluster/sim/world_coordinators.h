// The host of coordinators: their starts and effects, their calls to the node, and their clients.
//
// Invariant: nothing answers inside the step that asked; each call to the node is answered once, at
// the latest after the deadline of the live client, and may have been done though nobody was told;
// each client hears once, or loses its patience.
#pragma once

#include "chaos/cluster/sim/world_part.h"
#include "chaos/cluster/sim/world_seats.h"

namespace roulette::chaos::cluster::sim {

class Network;
class Node;
class Processes;
class Windows;
class Witness;

class CoordinatorHost : Part {
 public:
  CoordinatorHost(Ground& ground, Seats& seats, Windows& windows, Node& node, Network& network,
                  Processes& processes, Witness& witness)
      : Part(ground),
        seats_(seats),
        windows_(windows),
        node_(node),
        network_(network),
        processes_(processes),
        witness_(witness) {}

  // See World::ask.
  void ask(std::uint16_t coordinator, coordinator::ClientRequestBody body, Duration patience,
           Answered answered);

  // ---- for world_processes.h ----
  void start(CoordinatorSeat& seat);
  void execute(CoordinatorSeat& seat, coordinator::Effect& effect);
  void died(CoordinatorSeat& seat);

 private:
  void call_node(CoordinatorSeat& seat, const coordinator::NodeCall& call);
  void reply(CoordinatorSeat& seat, const coordinator::Reply& order);
  void end_later(const CoordinatorSeat& seat, const std::shared_ptr<Ask>& ask,
                 std::optional<coordinator::ReplyBody> reply);

  Seats& seats_;
  Windows& windows_;
  Node& node_;
  Network& network_;
  Processes& processes_;
  Witness& witness_;
  std::uint64_t next_request_ = 1;
};

}  // namespace roulette::chaos::cluster::sim

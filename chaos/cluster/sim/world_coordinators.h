// The host of coordinators: their starts and effects, their calls to the node, and their clients.
//
// Invariants: no response arrives within the step that sent the request. Each call to the node is
// answered once, at the latest after the deadline of the live client, and may have taken effect
// although its response was lost. Each client gets one response, or times out.
#pragma once

#include "chaos/cluster/sim/process_table.h"
#include "chaos/cluster/sim/world_part.h"

namespace roulette::chaos::cluster::sim {

class Network;
class SimNode;
class Processes;
class Windows;
class Witness;

class CoordinatorHost : WorldPart {
 public:
  CoordinatorHost(Ground& ground, ProcessTable& process_table, Windows& windows, SimNode& node,
                  Network& network, Processes& processes, Witness& witness)
      : WorldPart(ground),
        process_table_(process_table),
        windows_(windows),
        node_(node),
        network_(network),
        processes_(processes),
        witness_(witness) {}

  // See World::ask.
  void ask(std::uint16_t coordinator, coordinator::ClientRequestBody body, Duration timeout,
           OnReply answered);

  // ---- for world_processes.h ----
  void start(SimCoordinator& process);
  void execute(SimCoordinator& process, coordinator::Effect& effect);
  void died(SimCoordinator& process);

 private:
  void call_node(SimCoordinator& process, const coordinator::NodeCall& call);
  void reply(SimCoordinator& process, const coordinator::Reply& order);
  void end_later(const SimCoordinator& process, const std::shared_ptr<Ask>& ask,
                 std::optional<coordinator::ReplyBody> reply);

  ProcessTable& process_table_;
  Windows& windows_;
  SimNode& node_;
  Network& network_;
  Processes& processes_;
  Witness& witness_;
  std::uint64_t next_request_ = 1;
};

}  // namespace roulette::chaos::cluster::sim

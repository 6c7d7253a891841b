// Replicas whose memory is not what the log says: one withdrawal in it is another.
//
// Invariant: such a replica must find out by itself and stop; then the operator empties its folder.
// What it wrote meanwhile stays on its disk when it dies before that, and its next start must find
// that the log says otherwise. A majority is right at any time, so that there is somebody to ask.
#pragma once

#include <string>
#include <vector>

#include "chaos/cluster/sim/process_table.h"
#include "chaos/cluster/sim/world_budget.h"
#include "chaos/cluster/sim/world_part.h"

namespace roulette::chaos::cluster::sim {

class Processes;

class AlteredReplicas : WorldPart {
 public:
  AlteredReplicas(Ground& ground, Budget& budget, Processes& processes)
      : WorldPart(ground), budget_(budget), processes_(processes) {}

  bool alter(SimProcess& process);  // from the next withdrawal on that it applies
  // The log's entry as that replica's memory has it.
  [[nodiscard]] std::vector<wire::Command> remembered(SimLedger& process,
                                                      std::vector<wire::Command> commands);
  void stopped(SimLedger& process, const std::string& reason);
  // Its memory is gone, with the process or for a snapshot's.
  void forget(SimLedger& process);

 private:
  Budget& budget_;
  Processes& processes_;
};

}  // namespace roulette::chaos::cluster::sim

// The operator who provisions signers again (docs/cluster/keys.md, `roulette reprovision`).
//
// Invariant: as the live command, it reads journals only while every signer stands still, and what
// it founds is signer/core/founding.h's own; a process goes by one share epoch at a time. Not here:
// the command's own death between its steps (live: tests/live/reprovision_test.cpp), the erasing of
// old shares.
#pragma once

#include <memory>
#include <vector>

#include "chaos/cluster/sim/process_table.h"
#include "chaos/cluster/sim/world_budget.h"
#include "chaos/cluster/sim/world_part.h"

namespace roulette::chaos::cluster::sim {

class OrderedLog;
class Processes;

class Operator : WorldPart {
 public:
  Operator(Ground& ground, ProcessTable& process_table, Budget& budget, Processes& processes,
           const OrderedLog& log)
      : WorldPart(ground),
        process_table_(process_table),
        budget_(budget),
        processes_(processes),
        log_(log) {}

  bool reprovision(const Fault& fault);
  // No move is under way, and all that are left go by the share epoch in force.
  [[nodiscard]] bool at_rest() const;

 private:
  struct Move {  // to a new share epoch
    Fault fault;
    bool coordinators_down = false;
    SimProcess* laggard = nullptr;  // null: nobody
  };
  void stop_for(const std::shared_ptr<Move>& move);
  void stand_by(const std::shared_ptr<Move>& move);
  void make(const Move& move);
  [[nodiscard]] std::vector<signer::Record> recreated_journal(const SimSigner& lost) const;
  void start_after(const Move& move);
  void catch_up(SimProcess& laggard);

  ProcessTable& process_table_;
  Budget& budget_;
  Processes& processes_;
  const OrderedLog& log_;
  std::uint32_t share_epoch_ = 1;  // in force
  bool moving_ = false;            // to the next one
};

}  // namespace roulette::chaos::cluster::sim

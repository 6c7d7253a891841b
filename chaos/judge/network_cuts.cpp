// See network_cuts.h.
#include "chaos/judge/network_cuts.h"

#include <map>

#include "chaos/judge/fault_proof.h"

namespace roulette::chaos::judge {

std::vector<NetworkCut> network_cuts(const RunRecords& records,
                                     const std::function<bool(const NameSet&)>& works_without) {
  std::map<std::uint64_t, std::vector<const FaultRecord*>> by_fault;
  for (const FaultRecord& fault : records.faults) {
    if (fault.fired && has_effect(fault, fault::FaultEffect::Cuts))
      by_fault[fault.fault_id].push_back(&fault);
  }
  std::vector<NetworkCut> out;
  for (const auto& [id, lines] : by_fault) {
    NameSet victims, peers;
    for (const FaultRecord* line : lines) victims.insert(line->victim);
    for (const std::string& peer : lines.front()->seen.list("peers")) {
      if (!victims.contains(peer)) peers.insert(peer);
    }
    const bool peers_lose = !peers.empty() && !peers.contains(experiment::kClient) &&
                            !works_without(victims) && works_without(peers);
    out.push_back({{lines.front()->sent_us, lines.back()->ready_us.value_or(kForever)},
                   peers_lose ? peers : victims});
  }
  return out;
}

}  // namespace roulette::chaos::judge

// Telling the node from other parts: see which_node.h.
#include "chaos/workload/payments/which_node.h"

#include <algorithm>

#include "chaos/base/process/proc_files.h"

namespace roulette::chaos::workload::payments {

bool is_place_of(const ChainPlan& chain, const std::string& place) {
  return experiment::same_address(experiment::address_of_url(chain.rpc), place);
}

bool runs_bitcoin(const ProcessFacts& process) {
  const std::string program = std::filesystem::path(process.executable).filename();
  if (!program.starts_with("ld-")) return program.find("bitcoin") != std::string::npos;
  return std::ranges::any_of(command_line_of(process.pid),
                             [](const std::string& word) { return word.ends_with("/bitcoind"); });
}

}  // namespace roulette::chaos::workload::payments

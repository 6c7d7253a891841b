// Telling the node from other parts: see which_node.h.
#include "chaos/workload/payments/which_node.h"

#include <filesystem>
#include <fstream>

namespace roulette::system {

bool is_place_of(const chaos::ChainPlan& chain, const std::string& place) {
  return chaos::same_address(chaos::address_of_url(chain.rpc), place);
}

bool runs_bitcoin(const ProcessFacts& process) {
  const std::string program = std::filesystem::path(process.executable).filename();
  if (!program.starts_with("ld-")) return program.find("bitcoin") != std::string::npos;
  std::ifstream words("/proc/" + std::to_string(process.pid) + "/cmdline");
  for (std::string word; std::getline(words, word, '\0');) {
    if (word.ends_with("/bitcoind")) return true;
  }
  return false;
}

}  // namespace roulette::system

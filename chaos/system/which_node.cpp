// Telling the node from other parts: see which_node.h.
#include "chaos/system/which_node.h"

#include <filesystem>
#include <fstream>

#include "chaos/plan/web_address.h"

namespace roulette::system {

bool is_place_of(const chaos::ChainPlan& chain, const std::string& place) {
  const auto numeric = [](const std::string& host) {
    return host == "localhost" || host == "::1" || host == "0.0.0.0" ? "127.0.0.1" : host;
  };
  const Result<chaos::WebAddress> node = chaos::parse_web_address(chain.rpc);
  const Result<chaos::WebAddress> other = chaos::parse_web_address("http://" + place);
  return node && other && node->port == other->port && numeric(node->host) == numeric(other->host);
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

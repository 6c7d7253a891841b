// Telling the node from other parts: see which_node.h.
#include "chaos/workload/payments/which_node.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <string_view>

#include "chaos/base/process/proc_files.h"
#include "chaos/cli/discover/running_here.h"

namespace roulette::chaos::workload::payments {
namespace {

constexpr std::uint16_t kUsualRegtestRpcPort = 18443;

// The run asks the node itself for its network.
std::uint64_t regtest_rpc_port_in(const experiment::DeclaredContainer& container) {
  constexpr std::string_view kRpcPortFlag = "-rpcport=";
  const std::string& words = container.words;
  const std::string& image = container.image;
  std::uint64_t port = kUsualRegtestRpcPort;
  if (std::ranges::count(container.ports, port) == 0 &&
      words.find("-regtest") == std::string::npos &&
      image.find("bitcoin", image.rfind('/') + 1) == std::string::npos)
    return 0;
  if (const std::size_t flag = words.rfind(kRpcPortFlag); flag != std::string::npos)
    std::from_chars(&words[flag + kRpcPortFlag.size()], words.data() + words.size(), port);
  return port;
}

std::optional<experiment::WitnessAccess> regtest_access_of(int pid) {
  const std::optional<cli::BitcoinAccess> node = cli::bitcoin_access_of(pid);
  if (!node) return std::nullopt;
  return experiment::WitnessAccess{node->regtest, node->port, node->credentials, node->problem};
}

}  // namespace

bool is_place_of(const ChainPlan& chain, const std::string& place) {
  return experiment::same_address(experiment::address_of_url(chain.rpc), place);
}

bool runs_bitcoin(const ProcessFacts& process) {
  const std::string program = std::filesystem::path(process.executable).filename();
  if (!program.starts_with("ld-")) return program.find("bitcoin") != std::string::npos;
  return std::ranges::any_of(command_line_of(process.pid),
                             [](const std::string& word) { return word.ends_with("/bitcoind"); });
}

experiment::WitnessKind bitcoin_witness() {
  return {.key = "chain",
          .noun = "Bitcoin node",
          .program = "bitcoind",
          .usual_port = kUsualRegtestRpcPort,
          .port_in = regtest_rpc_port_in,
          .keys_in_own_stack = R"({"fund": true})",
          .access_of = regtest_access_of,
          .test_network = "regtest",
          .why_no_credentials = "it has no cookie and no rpcpassword"};
}

}  // namespace roulette::chaos::workload::payments

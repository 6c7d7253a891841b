// Where a running bitcoind serves RPC and keeps its cookie, from its command line and its files.
//
// Follows Bitcoin Core's doc/bitcoin-conf.md and doc/files.md: the command line (last value) goes
// before settings.json, the network's section and the top of bitcoin.conf (first value).
// Invariant: no value of the configuration leaves this module except the network, a port and paths.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "common/base/result.h"

namespace roulette::chaos {

struct BitcoindStart {
  std::vector<std::string> arguments;  // without the program
  std::filesystem::path folder, home;  // its working folder and its HOME
  std::filesystem::path root;          // where this process sees that one's "/"
};

struct BitcoindRpc {
  bool regtest = false;  // if not, the other fields are not set
  std::uint16_t port = 0;
  std::string cookie;  // as bitcoind sees the path; empty: it writes none
};

// An error if a file that the node has read cannot be read here: defaults would be a guess.
[[nodiscard]] Result<BitcoindRpc> bitcoind_rpc(const BitcoindStart& start);

}  // namespace roulette::chaos

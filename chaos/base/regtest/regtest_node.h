// `roulette node`: a Bitcoin node on regtest with a funded wallet, for somebody's own service to
// talk to.
//
// Invariant: this process becomes the node, so whoever signals it signals the node, also while that
// makes its coins; nothing is mined or made in a folder whose wallet has some.
#pragma once

#include <cstdint>
#include <string>

#include "common/base/result.h"

namespace roulette::chaos::inline base::regtest {

struct NodeOptions {
  std::string folder, bitcoind;
  std::uint16_t port = 18443;
  std::string wallet = "payouts";
  std::string cookie;                             // empty: in the folder
  std::string user, password_env, password_file;  // credentials besides the cookie
};

// Of a folder that node_command() may have used.
[[nodiscard]] bool is_funded(const std::string& folder);
// Anything but a bitcoin.conf, if node_command() has never used it. True if it cannot be read.
[[nodiscard]] bool has_foreign_data(const std::string& folder);
[[nodiscard]] bool has_running_node(const std::string& folder);
[[nodiscard]] bool has_wallet(const std::string& folder, const std::string& wallet);

// Returns only if no node could be started.
[[nodiscard]] Result<int> node_command(const NodeOptions& options);

}  // namespace roulette::chaos::inline base::regtest

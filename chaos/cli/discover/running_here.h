// What runs on this machine and listens for TCP, with the unit or container that it belongs to.
//
// Invariant: reads /proc and asks nobody: no connection is made, and what may not be read is left
// out or counted, never guessed.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include <sys/types.h>

#include "common/base/result.h"

namespace roulette::chaos::cli {

struct RunningProcess {
  pid_t pid = 0;
  uid_t uid = 0;
  std::string executable;               // empty: it may not be read
  std::vector<std::string> words;       // its command line
  std::string folder;                   // that it works in
  std::filesystem::path root;           // where its "/" is seen from here
  std::string home;                     // its HOME; no other variable is kept
  std::string unit;                     // of systemd: "payout.service"; empty: none of its own
  std::string container;                // 64 hex digits; empty: none
  std::vector<std::string> listens;     // "127.0.0.1:8080", in the order of the ports
  std::vector<std::uint16_t> talks_to;  // ports of this machine that it is connected to
  std::vector<std::uint16_t> calls_elsewhere = {};  // the same, of other machines and containers
};

struct RunningHere {
  std::vector<RunningProcess> listeners;     // by pid
  std::vector<std::string> nobodys;          // places whose process may not be seen: ask as root
  std::vector<RunningProcess> clients = {};  // connected to this machine, and listen nowhere
};

// `proc`: "/proc", or where the host's is mounted.
[[nodiscard]] Result<RunningHere> look_around(const std::filesystem::path& proc);

struct BitcoinNode {
  pid_t pid = 0;
  bool regtest = false;
  std::string rpc;     // "127.0.0.1:18443"
  std::string cookie;  // empty: it writes none
  std::string doubt;   // why these fields are unknown or may be wrong
};
// Of those that run bitcoind, by their command lines and their bitcoin.conf.
[[nodiscard]] std::vector<BitcoinNode> bitcoin_nodes(const RunningHere& here);

struct BitcoinAccess {
  bool regtest = false;  // if not, there is no port and no credentials
  std::uint16_t port = 0;
  std::string credentials;  // "user:password" of its configuration or its cookie; may be empty
  std::string problem;      // why its configuration cannot be read
};
// Nothing unless the process runs bitcoind.
[[nodiscard]] std::optional<BitcoinAccess> bitcoin_access(const RunningProcess& process);
// The same for a process of this machine, which may be in a container.
[[nodiscard]] std::optional<BitcoinAccess> bitcoin_access_of(pid_t pid);

struct SafeCommand {
  std::vector<std::string> words;
  bool complete = true;  // nothing was hidden, so the command can be run
};
// Its command line, without anything that could be a secret.
[[nodiscard]] SafeCommand safe_command(const RunningProcess& process);

}  // namespace roulette::chaos::cli

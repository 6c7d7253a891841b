// See regtest_node.h.
#include "chaos/base/regtest/regtest_node.h"

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "chaos/base/process/own_files.h"
#include "chaos/base/process/program_answer.h"
#include "chaos/base/process/spawner.h"
#include "chaos/base/regtest/bitcoind.h"
#include "chaos/base/regtest/node.h"
#include "chaos/base/text/exit_code.h"
#include "chaos/base/text/shell_word.h"
#include "chaos/base/text/terminal_text.h"
#include "common/base/strings.h"
#include "common/json/json.h"
#include "common/runtime/ports.h"

namespace roulette::chaos::inline base::regtest {
namespace {

namespace fs = std::filesystem;

constexpr const char* kWallet = "payouts";
constexpr int kBlocks = 200;       // a coin can be spent 100 blocks later: half of them at once
constexpr int kBlocksAtOnce = 10;  // an answer has to come in time on a busy machine, too
constexpr Duration kStartLimit = seconds(120);
constexpr Duration kAnswerLimit = seconds(60);
constexpr Duration kLook = milliseconds(100);

Status fund(Node& node) {
  const Result<json> wallets = node.wait("listwallets", json::array(), kAnswerLimit);
  if (!wallets) return wallets.error();
  if (wallets->empty()) {
    // Loaded again by each later start.
    const json made = {kWallet, false, false, "", false, true, true};
    if (const auto wallet = node.wait("createwallet", made, kAnswerLimit); !wallet)
      return wallet.error();
  }
  const Result<json> coins = node.wait("getbalance", json::array(), kAnswerLimit);
  if (!coins) return coins.error();
  if (coins->get<double>() > 0) return {};
  const Result<json> address = node.wait("getnewaddress", json::array(), kAnswerLimit);
  if (!address) return address.error();
  for (int i = 0; i < kBlocks; i += kBlocksAtOnce) {
    const auto mined = node.wait("generatetoaddress", {kBlocksAtOnce, *address}, kAnswerLimit);
    if (!mined) return mined.error();
  }
  return {};
}

std::vector<std::string> words_of(std::vector<std::string> bitcoind, const fs::path& folder,
                                  std::uint16_t port) {
  bitcoind.insert(bitcoind.end(),
                  {"-regtest", "-datadir=" + folder.string(), "-listen=0",
                   "-rpcport=" + std::to_string(port), "-fallbackfee=0.0001", "-printtoconsole=0"});
  return bitcoind;
}

Status fund_at(std::uint16_t port, const fs::path& cookie, pid_t process) {
  runtime::EventLoop loop;
  Node node(loop, "127.0.0.1", port, cookie.string());
  const auto ended = [process] { return ::waitpid(process, nullptr, WNOHANG) == process; };
  const auto pause = [&loop] {
    [[maybe_unused]] const bool early = loop.run_until([] { return false; }, kLook);
  };
  Instant deadline = loop.now() + kStartLimit;
  Result<json> answer = node.wait("getblockcount", json::array(), kAnswerLimit);
  while (!answer && loop.now() < deadline) {
    if (ended())
      return Error{ErrorKind::Preflight, "bitcoind exited; see its output above, or its debug.log"};
    pause();
    answer = node.wait("getblockcount", json::array(), kAnswerLimit);
  }
  if (!answer) return answer.error();
  if (const Status funded = fund(node); !funded) return funded;
  if (const auto stops = node.wait("stop", json::array(), kAnswerLimit); !stops)
    return stops.error();
  for (deadline = loop.now() + kStartLimit; loop.now() < deadline; pause()) {
    if (ended()) return {};
  }
  return Error{ErrorKind::Preflight, "bitcoind (pid " + std::to_string(process) +
                                         ") did not exit after `stop`: kill it and run this again"};
}

// At a port that nobody knows, and ended once: who reaches the node finds coins, and a kill takes
// none of their blocks, which bitcoind writes down when it ends.
Status fund_first(const std::vector<std::string>& bitcoind, const fs::path& folder) {
  const Result<std::vector<std::uint16_t>> port = runtime::free_ports(1);
  if (!port) return port.error();
  SpawnRequest request = like_us(words_of(bitcoind, folder, port->front()));
  request.death_signal = SIGTERM;
  const Result<Spawned> spawned = spawn(request);
  if (!spawned)
    return Error{ErrorKind::Preflight, bitcoind.front() + ": " + spawned.error().message};
  const pid_t child = spawned->pid;
  const Status funded = fund_at(port->front(), folder / "regtest/.cookie", child);
  // Not if it was reaped: its pid may be another process's.
  if (!funded && ::waitpid(child, nullptr, WNOHANG) == 0) ::kill(child, SIGTERM);
  return funded;
}

// How to talk to this node, where there is a bitcoin-cli.
std::string cli_line(const fs::path& folder, std::uint16_t port) {
  std::optional<fs::path> cli = program_on_path("bitcoin-cli");
  for (const fs::path& deps : deps_folders()) {
    const fs::path launcher = deps / "bin/bitcoin-cli";
    if (!cli && ::access(launcher.c_str(), X_OK) == 0) cli = launcher;
  }
  if (!cli) return "";
  return "try: " + shell_word(cli->string()) + " -regtest " +
         shell_word("-datadir=" + folder.string()) + " -rpcport=" + std::to_string(port) +
         " getbalance";
}

// This process becomes bitcoind, so only bitcoind knows when it serves. It runs the command of
// -startupnotify (Bitcoin Core 0.21 and later) in a shell, after it has loaded the wallet.
std::string announce_flag(const fs::path& folder, std::uint16_t port) {
  std::vector<std::string> lines = {
      "regtest node at http://127.0.0.1:" + std::to_string(port) + ", its wallet has coins",
      "cookie: " + (folder / "regtest/.cookie").string()};
  if (const std::string cli = cli_line(folder, port); !cli.empty()) lines.push_back(cli);
  return "-startupnotify=printf '%s\\n' " +
         joined(lines, " ", [](const std::string& line) { return shell_word(visible_line(line)); });
}

}  // namespace

Result<int> node_command(const NodeOptions& options) {
  const Result<std::vector<std::string>> found = find_bitcoind(options.bitcoind);
  if (!found) return found.error();
  std::error_code error;
  const fs::path folder = fs::absolute(options.folder, error);
  fs::create_directories(folder, error);
  if (error) return Error{ErrorKind::Preflight, folder.string() + ": " + error.message()};
  const fs::path funded = folder / "funded";
  if (!fs::exists(funded, error)) {
    if (const Status done = fund_first(*found, folder); !done)
      return done.error().with_context("funding the node's wallet");
    if (!(std::ofstream(funded) << "its wallet has coins\n"))
      return Error{ErrorKind::Preflight, funded.string() + " cannot be written"};
  }
  std::vector<std::string> words = words_of(*found, folder, options.port);
  words.push_back(announce_flag(folder, options.port));
  return become_program(words);
}

}  // namespace roulette::chaos::inline base::regtest

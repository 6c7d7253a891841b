// See regtest_node.h.
#include "chaos/base/regtest/regtest_node.h"

#include <signal.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include <fcntl.h>
#include <openssl/hmac.h>

#include "chaos/base/http/filled_request.h"
#include "chaos/base/process/child_exit.h"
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
#include "common/runtime/descriptor.h"
#include "common/runtime/ports.h"
#include "common/runtime/process.h"

namespace roulette::chaos::inline base::regtest {
namespace {

namespace fs = std::filesystem;

constexpr const char* kFundedMark = "funded";
constexpr const char* kBegunMark =
    "made-by-roulette";            // before the funding, which may be cut short
constexpr int kBlocks = 200;       // a coin can be spent 100 blocks later: half of them at once
constexpr int kBlocksAtOnce = 10;  // an answer has to come in time on a busy machine, too
constexpr Duration kStartLimit = seconds(120);
constexpr Duration kAnswerLimit = seconds(60);
constexpr Duration kLook = milliseconds(100);

Status fund(Node& node, const std::string& name) {
  const Result<json> wallets = node.wait("listwallets", json::array(), kAnswerLimit);
  if (!wallets) return wallets.error();
  if (wallets->empty()) {
    // Loaded again by each later start.
    const json made = {name, false, false, "", false, true, true};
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

Status fund_at(std::uint16_t port, const fs::path& cookie, pid_t process,
               const std::string& wallet) {
  runtime::EventLoop loop;
  Node node(loop, "127.0.0.1", port, cookie.string());
  const auto pause = [&loop] {
    [[maybe_unused]] const bool early = loop.run_until([] { return false; }, kLook);
  };
  Instant deadline = loop.now() + kStartLimit;
  Result<json> answer = node.wait("getblockcount", json::array(), kAnswerLimit);
  while (!answer && loop.now() < deadline) {
    if (try_reap(process))
      return Error{ErrorKind::Preflight, "bitcoind exited; see its output above, or its debug.log"};
    pause();
    answer = node.wait("getblockcount", json::array(), kAnswerLimit);
  }
  if (!answer) return answer.error();
  if (const Status funded = fund(node, wallet); !funded) return funded;
  if (const auto stops = node.wait("stop", json::array(), kAnswerLimit); !stops)
    return stops.error();
  for (deadline = loop.now() + kStartLimit; loop.now() < deadline; pause()) {
    if (try_reap(process)) return {};
  }
  return Error{ErrorKind::Preflight, "bitcoind (pid " + std::to_string(process) +
                                         ") did not exit after `stop`: kill it and run this again"};
}

// At a port that nobody knows, and ended once: who reaches the node finds coins, and a kill takes
// none of their blocks, which bitcoind writes down when it ends.
Status fund_first(const std::vector<std::string>& bitcoind, const fs::path& folder,
                  const std::string& wallet) {
  const Result<std::vector<std::uint16_t>> port = runtime::free_ports(1);
  if (!port) return port.error();
  SpawnRequest request = like_us(words_of(bitcoind, folder, port->front()));
  request.death_signal = SIGTERM;
  const Result<Spawned> spawned = spawn(request);
  if (!spawned)
    return Error{ErrorKind::Preflight, bitcoind.front() + ": " + spawned.error().message};
  const pid_t child = spawned->pid;
  const Status funded = fund_at(port->front(), folder / "regtest/.cookie", child, wallet);
  // Not if it was reaped: its pid may be another process's.
  if (!funded && still_runs(child)) ::kill(child, SIGTERM);
  return funded;
}

// How to talk to this node, where there is a bitcoin-cli.
std::string cli_line(const fs::path& folder, std::uint16_t port, const fs::path& cookie) {
  std::optional<fs::path> cli = program_on_path("bitcoin-cli");
  for (const fs::path& deps : deps_folders()) {
    const fs::path launcher = deps / "bin/bitcoin-cli";
    if (!cli && ::access(launcher.c_str(), X_OK) == 0) cli = launcher;
  }
  if (!cli) return "";
  return "try: " + shell_word(cli->string()) + " -regtest " +
         shell_word("-datadir=" + folder.string()) + " -rpcport=" + std::to_string(port) +
         (cookie == folder / "regtest/.cookie"
              ? ""
              : " " + shell_word("-rpccookiefile=" + cookie.string())) +
         " getbalance";
}

// This process becomes bitcoind, so only bitcoind knows when it serves. It runs the command of
// -startupnotify (Bitcoin Core 0.21 and later) in a shell, after it has loaded the wallet.
std::string announce_flag(const fs::path& folder, std::uint16_t port, const fs::path& cookie) {
  std::vector<std::string> lines = {
      "regtest node at http://127.0.0.1:" + std::to_string(port) + ", its wallet has coins",
      "cookie: " + cookie.string()};
  if (const std::string cli = cli_line(folder, port, cookie); !cli.empty()) lines.push_back(cli);
  return "-startupnotify=printf '%s\\n' " +
         joined(lines, " ", [](const std::string& line) { return shell_word(visible_line(line)); });
}

// So that the password is on no command line: see share/rpcauth of Bitcoin Core.
Result<std::vector<std::string>> login_flags(const NodeOptions& options) {
  const int sources =
      (options.password_env.empty() ? 0 : 1) + (options.password_file.empty() ? 0 : 1);
  if (sources != (options.user.empty() ? 0 : 1) ||
      options.user.find_first_of(":$") != std::string::npos)
    return Error{ErrorKind::Usage,
                 "--user needs a name without : and $, and one of --password-env and "
                 "--password-file, which need it too"};
  if (sources == 0) return std::vector<std::string>();
  const Result<std::string> password =
      read_secret(options.password_file.empty()
                      ? HeaderValue{HeaderValue::From::Environment, options.password_env}
                      : HeaderValue{HeaderValue::From::File, options.password_file});
  if (!password) return password.error();
  ByteArray<16> drawn{};
  runtime::KernelEntropy().fill(drawn);
  const std::string salt = to_hex(drawn);
  ByteArray<32> mac{};
  if (HMAC(EVP_sha256(), salt.data(), static_cast<int>(salt.size()), as_bytes(*password).data(),
           password->size(), mac.data(), nullptr) == nullptr)
    return Error{ErrorKind::Internal, "OpenSSL cannot compute HMAC-SHA256"};
  return std::vector<std::string>{"-rpcauth=" + options.user + ":" + salt + "$" + to_hex(mac)};
}

}  // namespace

bool is_funded(const std::string& folder) {
  std::error_code missing;
  return fs::exists(fs::path(folder) / kFundedMark, missing);
}

bool has_foreign_data(const std::string& folder) {
  std::error_code error;
  if (is_funded(folder) || fs::exists(fs::path(folder) / kBegunMark, error)) return false;
  for (fs::directory_iterator i(folder, error), end; !error && i != end; i.increment(error)) {
    if (i->path().filename() != "bitcoin.conf") return true;
  }
  return error && error != std::errc::no_such_file_or_directory;
}

// bitcoind holds a record lock on this file.
bool has_running_node(const std::string& folder) {
  const runtime::Descriptor file(::open((folder + "/regtest/.lock").c_str(), O_RDONLY | O_CLOEXEC));
  struct flock lock {};
  lock.l_type = F_WRLCK;
  return file && ::fcntl(file.get(), F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

// bitcoind uses `wallets` only if it has made the network's folder itself.
bool has_wallet(const std::string& folder, const std::string& wallet) {
  std::error_code missing;
  const fs::path network = fs::path(folder) / "regtest";
  return fs::exists(network / "wallets" / wallet, missing) || fs::exists(network / wallet, missing);
}

Result<int> node_command(const NodeOptions& options) {
  const Result<std::vector<std::string>> login = login_flags(options);
  if (!login) return login.error();
  const Result<std::vector<std::string>> found = find_bitcoind(options.bitcoind);
  if (!found) return found.error();
  std::error_code error;
  const fs::path folder = fs::absolute(options.folder, error);
  fs::create_directories(folder, error);
  if (error) return Error{ErrorKind::Preflight, folder.string() + ": " + error.message()};
  const fs::path funded = folder / kFundedMark;
  if (!fs::exists(funded, error)) {
    if (!(std::ofstream(folder / kBegunMark) << "a regtest node for tests\n"))
      return Error{ErrorKind::Preflight, folder.string() + " cannot be written"};
    if (const Status done = fund_first(*found, folder, options.wallet); !done)
      return done.error().with_context("funding the node's wallet");
    if (!(std::ofstream(funded) << "its wallet has coins\n"))
      return Error{ErrorKind::Preflight, funded.string() + " cannot be written"};
  }
  std::vector<std::string> words = words_of(with_core_policy(*found), folder, options.port);
  fs::path cookie = folder / "regtest/.cookie";
  if (!options.cookie.empty()) {
    cookie = fs::absolute(with_home(options.cookie), error);
    if (!error) fs::create_directories(cookie.parent_path(), error);
    if (error) return Error{ErrorKind::Preflight, options.cookie + ": " + error.message()};
    words.push_back("-rpccookiefile=" + cookie.string());
  }
  words.insert(words.end(), login->begin(), login->end());
  words.insert(words.end(), {"-rest", announce_flag(folder, options.port, cookie)});
  return become_program(words);
}

}  // namespace roulette::chaos::inline base::regtest

// See bitcoind.h.
#include "chaos/base/regtest/bitcoind.h"

#include <charconv>

#include "chaos/base/process/outside_program.h"

namespace roulette::chaos::inline base::regtest {
namespace {

// "Bitcoin Core daemon version v28.1.0"; older ones lack "daemon". The command-line client calls
// itself "Bitcoin Core RPC client".
bool is_bitcoind(const std::string& version) {
  const auto has = [&](const char* part) { return version.find(part) != std::string::npos; };
  return has("Bitcoin") && has("version") && !has("client") && !has("utility");
}

}  // namespace

std::optional<NodeVersion> read_node_version(std::string_view line) {
  constexpr std::string_view kBefore = "version v";
  const auto at = line.find(kBefore);
  if (at == std::string_view::npos) return std::nullopt;
  line.remove_prefix(at + kBefore.size());
  NodeVersion out{};
  for (int& number : out) {
    const auto [end, error] = std::from_chars(line.data(), line.data() + line.size(), number);
    if (error != std::errc() || number < 0) return std::nullopt;
    line.remove_prefix(static_cast<std::size_t>(end - line.data()));
    if (!line.starts_with('.')) break;
    line.remove_prefix(1);
  }
  return out;
}

std::string node_version_text(const NodeVersion& version) {
  return std::to_string(version[0]) + "." + std::to_string(version[1]) +
         (version[2] == 0 ? "" : "." + std::to_string(version[2]));
}

Result<std::vector<std::string>> find_bitcoind(const std::string& configured) {
  return find_outside_program("bitcoind", configured, is_bitcoind);
}

// Knots refuses some ordinary payments, such as one with a lock time of 21. Core exits on the flag.
std::vector<std::string> with_core_policy(std::vector<std::string> bitcoind) {
  if (version_line(bitcoind).find("Knots") != std::string::npos)
    bitcoind.emplace_back("-corepolicy");
  return bitcoind;
}

Status check_node_version(const std::string& configured) {
  const auto bitcoind = find_bitcoind(configured);
  if (!bitcoind) return bitcoind.error();
  const auto version = read_node_version(version_line(*bitcoind));
  if (version && *version >= kOldestNode) return {};
  return Error{ErrorKind::Preflight, bitcoind->back() + " is not bitcoind " +
                                         node_version_text(kOldestNode) +
                                         " or later: `roulette setup` fetches one"};
}

}  // namespace roulette::chaos::inline base::regtest

// Where a running bitcoind serves RPC and keeps its cookie, from its command line and its files.
//
// Follows Bitcoin Core's doc/bitcoin-conf.md and doc/files.md: the command line (last value) goes
// before settings.json, the network's section and the top of bitcoin.conf (first value).
// Invariant: no value of the configuration leaves this file except the network, a port and paths,
// and through bitcoin_access() the credentials.
#include <algorithm>
#include <charconv>
#include <map>
#include <optional>
#include <sstream>

#include "chaos/base/process/proc_files.h"
#include "chaos/cli/discover/running_here.h"
#include "chaos/experiment/yaml_input.h"
#include "common/base/whole_number.h"
#include "common/json/json.h"

namespace roulette::chaos::cli {
namespace {

namespace fs = std::filesystem;

constexpr std::uint16_t kRegtestRpcPort = 18443;

// Bitcoin Core reads a boolean as a number: "" and "1" are true, "0" and "true" are false.
bool is_true(std::string_view text) {
  if (text.empty()) return true;
  if (text.starts_with('+')) text.remove_prefix(1);
  int number = 0;
  const auto read = std::from_chars(text.data(), text.data() + text.size(), number);
  return number != 0 || read.ec == std::errc::result_out_of_range;
}

std::string stripped(const std::string& text) {
  const std::size_t begin = std::min(text.find_first_not_of(" \t\r"), text.size());
  return text.substr(begin, text.find_last_not_of(" \t\r") + 1 - begin);
}

// The options of one source. "noNAME" discards the values before it.
using OptionSource = std::map<std::string, std::vector<std::string>>;  // no value: negated

void add_option(OptionSource& source, const std::string& name, const std::string& value) {
  if (!name.starts_with("no"))
    source[name].push_back(value);
  else if (is_true(value))
    source[name.substr(2)].clear();
  else
    source[name.substr(2)].emplace_back("1");  // a double negative
}

struct BitcoindRpc {
  bool regtest = false;  // if not, the other fields are not set
  std::uint16_t port = 0;
  std::string cookie;  // as bitcoind sees the path; empty: it writes none
};

class NodeOptionsReader {
 public:
  NodeOptionsReader(const RunningProcess& process, const std::vector<std::string>& arguments)
      : process_(process) {
    for (const std::string& word : arguments) {
      if (!word.starts_with('-')) continue;
      const std::size_t begin = word.starts_with("--") ? 2 : 1, equals = word.find('=');
      add_option(line_, word.substr(begin, equals - begin),
                 equals == std::string::npos ? "" : word.substr(equals + 1));
    }
  }

  // An error if a file that the node has read cannot be read here: defaults would be a guess.
  Result<BitcoindRpc> rpc() {
    if (const Status read = read_configuration(); !read) return read.error();
    BitcoindRpc out;
    out.regtest = is_regtest();
    if (!out.regtest) return out;
    section_ = "regtest";
    const fs::path data = data_folder() / "regtest";
    read_settings(data);
    const auto port = read_whole_number<std::uint16_t>(rpc_port(), 1);
    if (!port) return Error{ErrorKind::Usage, "its rpcport or rpcbind has no valid port"};
    out.port = *port;
    // With a password the node makes no cookie. A negated one is the password "0".
    const auto cookie = text("rpccookiefile", ".cookie");
    if (cookie && text("rpcpassword", "").value_or("0").empty())
      out.cookie = (data / *cookie).lexically_normal().string();
    return out;
  }

  // After rpc().
  std::string credentials(const BitcoindRpc& found) {
    const std::string password = text("rpcpassword", "").value_or("");
    if (!password.empty()) return text("rpcuser", "").value_or("") + ":" + password;
    if (found.cookie.empty()) return "";
    const Result<std::string> cookie = experiment::read_input_file(here(found.cookie));
    return cookie ? *cookie : "";
  }

 private:
  [[nodiscard]] std::vector<const OptionSource*> sources() {
    if (section_.empty()) return {&line_, &file_[""]};
    return {&line_, &settings_, &file_[section_], &file_[""]};
  }

  // Nothing if the option is negated. `network_only`: the top of the file applies to mainnet only.
  std::optional<std::string> text(const std::string& name, const std::string& otherwise,
                                  bool network_only = false) {
    for (const OptionSource* source : sources()) {
      const auto found = source->find(name);
      if (found == source->end() || (network_only && source == &file_[""])) continue;
      const std::vector<std::string>& values = found->second;
      if (values.empty()) return std::nullopt;
      const std::string& value = source == &line_ ? values.back() : values.front();
      return value.empty() ? otherwise : value;
    }
    return otherwise;
  }

  // For -regtest the last value counts in the file too, and a negation is ignored.
  bool is_regtest() {
    for (const OptionSource* source : {&line_, &file_[""]}) {
      const auto found = source->find("regtest");
      if (found == source->end() || found->second.empty()) continue;
      if (is_true(found->second.back())) return true;
      break;
    }
    return text("chain", "") == "regtest";
  }

  fs::path data_folder() {
    const std::string given = text("datadir", "").value_or("");
    return given.empty() ? fs::path(process_.home) / ".bitcoin" : fs::path(process_.folder) / given;
  }

  // A port in -rpcbind overrides -rpcport. -rpcbind is ignored without -rpcallowip.
  std::string rpc_port() {
    const std::string bind = text("rpcbind", "", true).value_or("");
    const std::size_t colon = bind.rfind(':');
    const bool has_port = colon != std::string::npos && colon > 0 &&
                          (bind[colon - 1] == ']' || bind.find(':') == colon);
    if (has_port && !text("rpcallowip", "").value_or("").empty()) return bind.substr(colon + 1);
    return text("rpcport", std::to_string(kRegtestRpcPort), true).value_or("");
  }

  [[nodiscard]] fs::path here(const fs::path& path) const {
    return process_.root / path.relative_path();
  }

  Status read_file(const fs::path& path) {
    const Result<std::string> content = experiment::read_input_file(here(path));
    if (!content) return Error{ErrorKind::Preflight, path.string() + " cannot be read"};
    std::istringstream lines(*content);
    std::string prefix;
    for (std::string line; std::getline(lines, line);) {
      line = stripped(line.substr(0, line.find('#')));
      const std::size_t equals = line.find('=');
      if (line.starts_with('[') && line.ends_with(']')) {
        prefix = line.substr(1, line.size() - 2) + ".";
      } else if (equals != std::string::npos) {
        const std::string key = prefix + stripped(line.substr(0, equals));
        const std::size_t dot = key.find('.');
        add_option(file_[dot == std::string::npos ? "" : key.substr(0, dot)], key.substr(dot + 1),
                   stripped(line.substr(equals + 1)));
      }
    }
    return {};
  }

  Status read_configuration() {
    const auto name = text("conf", "bitcoin.conf");
    if (!name) return {};
    const fs::path data = data_folder();
    std::error_code error;
    if (!line_.contains("conf") && !fs::exists(here(data / *name), error) && !error) return {};
    if (Status read = read_file(data / *name); !read) return read;
    if (line_.contains("includeconf")) return {};  // only -noincludeconf is allowed there
    // Relative to the data folder from before the file was read, even if the file names another.
    std::vector<std::string> included;
    for (const char* section : {is_regtest() ? "regtest" : "main", ""}) {
      const std::vector<std::string>& values = file_[section]["includeconf"];
      included.insert(included.end(), values.begin(), values.end());
    }
    for (const std::string& one : included) {
      if (Status read = read_file(data / one); !read) return read;
    }
    return {};
  }

  void read_settings(const fs::path& data) {
    const auto name = text("settings", "settings.json");
    if (!name) return;
    const Result<std::string> content = experiment::read_input_file(here(data / *name));
    const auto all = json::parse(content ? *content : "{}", nullptr, false);
    if (!all.is_object()) return;
    for (const auto& [key, value] : all.items()) {
      if (value == false) add_option(settings_, "no" + key, "");
      if (value.is_string()) add_option(settings_, key, value.get<std::string>());
      if (value.is_number()) add_option(settings_, key, value.dump());
    }
  }

  const RunningProcess& process_;
  OptionSource line_, settings_;
  std::map<std::string, OptionSource> file_;  // by section; "" is the top
  std::string section_;                       // empty until the network is known
};

bool is_bitcoind(const std::string& program) {
  const fs::path name = fs::path(program).filename();
  return name == "bitcoind" || name == "bitcoin-qt" || name == "bitcoin-node";
}

// Nothing unless the process runs bitcoind.
std::optional<std::vector<std::string>> bitcoind_arguments(const RunningProcess& process) {
  // Started through the dynamic loader, the program is one of the arguments.
  const bool loader = fs::path(process.executable).filename().string().starts_with("ld-");
  auto program = process.words.begin();
  if (loader) program = std::ranges::find_if(process.words, is_bitcoind);
  if (program == process.words.end()) return std::nullopt;
  if (!is_bitcoind(*program) && !is_bitcoind(process.executable)) return std::nullopt;
  return std::vector(std::next(program), process.words.end());
}

std::optional<BitcoinNode> as_node(const RunningProcess& process) {
  const std::optional<std::vector<std::string>> arguments = bitcoind_arguments(process);
  if (!arguments) return std::nullopt;
  BitcoinNode out;
  out.pid = process.pid;
  const Result<BitcoindRpc> rpc = NodeOptionsReader(process, *arguments).rpc();
  if (!rpc) out.doubt = rpc.error().message;
  if (!rpc || !rpc->regtest) return out;
  const std::string port = ":" + std::to_string(rpc->port);
  const auto place = std::ranges::find_if(
      process.listens, [&](const std::string& one) { return one.ends_with(port); });
  if (place == process.listens.end()) {
    out.doubt =
        "its configuration names a port at which it does not listen (" + port.substr(1) + ")";
    return out;
  }
  out.regtest = true;
  out.rpc = *place;
  out.cookie = rpc->cookie;
  if (!process.container.empty()) out.doubt = "the cookie's path is the one inside its container";
  return out;
}

}  // namespace

std::optional<BitcoinAccess> bitcoin_access(const RunningProcess& process) {
  const std::optional<std::vector<std::string>> arguments = bitcoind_arguments(process);
  if (!arguments) return std::nullopt;
  NodeOptionsReader reader(process, *arguments);
  const Result<BitcoindRpc> rpc = reader.rpc();
  if (!rpc) return BitcoinAccess{false, 0, "", rpc.error().message};
  return BitcoinAccess{rpc->regtest, rpc->port, rpc->regtest ? reader.credentials(*rpc) : "", ""};
}

std::optional<BitcoinAccess> bitcoin_access_of(pid_t pid) {
  const fs::path folder = proc_folder(pid);
  RunningProcess process;
  process.executable = proc_link(folder / "exe");
  process.words = proc_lines(folder / "cmdline", '\0');
  process.folder = proc_link(folder / "cwd");
  process.root = folder / "root";
  process.home = "/";
  for (const std::string& variable : proc_lines(folder / "environ", '\0')) {
    if (variable.starts_with("HOME=")) process.home = variable.substr(variable.find('=') + 1);
  }
  return bitcoin_access(process);
}

std::vector<BitcoinNode> bitcoin_nodes(const RunningHere& here) {
  std::vector<BitcoinNode> out;
  for (const RunningProcess& process : here.listeners) {
    if (const auto node = as_node(process)) out.push_back(*node);
  }
  return out;
}

}  // namespace roulette::chaos::cli

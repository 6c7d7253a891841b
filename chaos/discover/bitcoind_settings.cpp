// See bitcoind_settings.h.
#include "chaos/discover/bitcoind_settings.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <optional>
#include <sstream>

#include <nlohmann/json.hpp>

#include "chaos/experiment/yaml_input.h"
#include "common/base/whole_number.h"

namespace roulette::chaos {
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

class NodeOptionsReader {
 public:
  explicit NodeOptionsReader(const BitcoindStart& start) : start_(start) {
    for (const std::string& word : start.arguments) {
      if (!word.starts_with('-')) continue;
      const std::size_t begin = word.starts_with("--") ? 2 : 1, equals = word.find('=');
      add_option(line_, word.substr(begin, equals - begin),
                 equals == std::string::npos ? "" : word.substr(equals + 1));
    }
  }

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
    return given.empty() ? start_.home / ".bitcoin" : start_.folder / given;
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
    return start_.root / path.relative_path();
  }

  Status read_file(const fs::path& path) {
    const Result<std::string> content = read_input_file(here(path));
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
    const Result<std::string> content = read_input_file(here(data / *name));
    const auto all = nlohmann::json::parse(content ? *content : "{}", nullptr, false);
    if (!all.is_object()) return;
    for (const auto& [key, value] : all.items()) {
      if (value == false) add_option(settings_, "no" + key, "");
      if (value.is_string()) add_option(settings_, key, value.get<std::string>());
      if (value.is_number()) add_option(settings_, key, value.dump());
    }
  }

  const BitcoindStart& start_;
  OptionSource line_, settings_;
  std::map<std::string, OptionSource> file_;  // by section; "" is the top
  std::string section_;                       // empty until the network is known
};

}  // namespace

Result<BitcoindRpc> bitcoind_rpc(const BitcoindStart& start) {
  return NodeOptionsReader(start).rpc();
}

}  // namespace roulette::chaos

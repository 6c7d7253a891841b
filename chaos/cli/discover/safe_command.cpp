// A running process's command line, without anything that could be a secret.
//
// Invariant: no rule recognises every secret (`-p x`, a positional token), so an argument is hidden
// unless it is known to be harmless: a flag's name, a file, an address that the process uses, or
// the value of a flag such as --port.
#include <algorithm>
#include <filesystem>
#include <initializer_list>
#include <utility>

#include "chaos/base/text/secret_text.h"
#include "chaos/cli/discover/running_here.h"

namespace roulette::chaos::cli {
namespace {

constexpr std::size_t kLongestFlagName = 40;
constexpr std::string_view kFlagCharacters = "abcdefghijklmnopqrstuvwxyz-_.";

bool ends_in(const std::string& text, std::initializer_list<std::string_view> endings) {
  return std::ranges::any_of(endings, [&](std::string_view one) { return text.ends_with(one); });
}

// No user, query or list of settings can be in it.
bool is_plain_value(const std::string& value) {
  return value.find_first_of("@=?&;{\"' \t\n") == std::string::npos &&
         value.find("://") == std::string::npos;
}

bool is_flag_name(const std::string& word) {
  if (word.size() == 2) return word[0] == '-';
  return word.starts_with('-') && word.size() <= kLongestFlagName &&
         word.find_first_not_of(kFlagCharacters) == std::string::npos;
}

// "-psesame" cannot be told from a long flag with one dash, unless that flag is well known.
bool may_have_attached_value(const std::string& flag) {
  for (const char* known : {"-jar", "-port", "-host", "-listen", "-bind", "-addr", "-config",
                            "-conf", "-datadir", "-regtest", "-debug", "-verbose"}) {
    if (flag == known) return false;
  }
  return flag.size() > 2 && !flag.starts_with("--");
}

bool is_existing_file(const std::string& value, const RunningProcess& process) {
  std::error_code error;
  const std::filesystem::path path = std::filesystem::path(process.folder) / value;
  return std::filesystem::exists(process.root / path.relative_path(), error);
}

bool is_used_port(const std::string& value, const RunningProcess& process) {
  const std::size_t colon = value.rfind(':');
  const std::string host = colon == std::string::npos ? "" : value.substr(0, colon);
  if (host != "localhost" && host.find_first_not_of("0123456789.:[]") != std::string::npos)
    return false;
  const std::string port = value.substr(colon + 1);
  return std::ranges::any_of(process.listens,
                             [&](const std::string& one) { return one.ends_with(":" + port); }) ||
         std::ranges::any_of(process.talks_to,
                             [&](std::uint16_t one) { return std::to_string(one) == port; });
}

// `flag`: the one that the value belongs to or follows; may be empty.
bool is_harmless(const std::string& flag, const std::string& value, const RunningProcess& process) {
  if (value.empty()) return true;
  if (ends_in(flag, {"file", "dir", "path"}) && is_plain_value(value)) return true;
  if (names_a_secret(flag)) return false;
  if (is_existing_file(value, process)) return true;
  if (!is_plain_value(value)) return false;
  return is_used_port(value, process) ||
         ends_in(flag, {"port", "host", "listen", "bind", "config", "conf", "level", "workers",
                        "threads", "timeout", "network", "chain"}) ||
         ends_in(value, {".conf", ".toml", ".yaml", ".yml", ".json", ".ini", ".py", ".js", ".jar"});
}

}  // namespace

SafeCommand safe_command(const RunningProcess& process) {
  SafeCommand out;
  const auto hide = [&](const std::string& kept) {
    out.words.push_back(kept + std::string(kHidden));
    out.complete = false;
  };
  std::string flag;
  for (const std::string& word : process.words) {
    const std::string name = word.substr(0, word.find('='));
    const std::string before = std::exchange(flag, "");
    if (out.words.empty()) {
      // A process may overwrite its command line with one text.
      if (is_plain_value(word) || is_existing_file(word, process))
        out.words.push_back(word);
      else
        hide("");
    } else if (!is_flag_name(name) || (names_a_secret(before) && name == word)) {
      if (is_harmless(before, word, process))
        out.words.push_back(word);
      else
        hide("");
      if (word.starts_with('-') && name == word) flag = word;
    } else if (name != word) {
      if (is_harmless(name, word.substr(name.size() + 1), process))
        out.words.push_back(word);
      else
        hide(name + "=");
    } else if (may_have_attached_value(word)) {
      hide(word.substr(0, 2));
      flag = word;
    } else {
      out.words.push_back(flag = word);
    }
  }
  return out;
}

}  // namespace roulette::chaos::cli

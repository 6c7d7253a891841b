// See environment_secrets.h.
#include "chaos/base/text/environment_secrets.h"

#include <algorithm>
#include <iterator>
#include <mutex>
#include <set>
#include <string_view>

#include <unistd.h>

#include "chaos/base/text/secret_text.h"
#include "chaos/base/text/words.h"

namespace roulette::chaos::inline base {
namespace {

using SecretLines = std::set<std::string>;

struct RememberedSecrets {
  std::mutex mutex;
  SecretLines lines;
  std::set<std::string> readable;
};

RememberedSecrets& remembered_secrets() {
  static RememberedSecrets all;
  return all;
}

void add_secret_line(std::string_view line, SecretLines& out) {
  constexpr std::string_view kSpace = " \t\r";
  line.remove_prefix(std::min(line.find_first_not_of(kSpace), line.size()));
  line = line.substr(0, line.find_last_not_of(kSpace) + 1);
  if (line.size() >= kShortestSecret) out.emplace(line);
}

// A `.env` file often has a key in one line, with `\n` for each line break.
void add_secret_value(std::string_view value, SecretLines& out) {
  constexpr std::string_view kEscapedBreak = "\\n";
  for (const std::string& line : split_at(value, '\n')) {
    add_secret_line(line, out);
    for (std::size_t at = 0; at < line.size();) {
      const std::size_t end = std::min(line.find(kEscapedBreak, at), line.size());
      add_secret_line(std::string_view(line).substr(at, end - at), out);
      at = end + kEscapedBreak.size();
    }
  }
}

void add_secrets_of_variable(std::string_view variable, SecretLines& out) {
  const std::size_t sign = variable.find('=');
  if (sign == std::string_view::npos) return;
  const std::string_view name = variable.substr(0, sign), value = variable.substr(sign + 1);
  const bool is_private_key = value.find("PRIVATE KEY-----") != std::string_view::npos;
  if (is_private_key || (name != "PWD" && name != "OLDPWD" && names_a_secret(name)))
    add_secret_value(value, out);
  for (const std::string& secret : named_secrets(value)) add_secret_value(secret, out);
}

}  // namespace

void remember_secrets_of(const std::vector<std::string>& environment) {
  RememberedSecrets& all = remembered_secrets();
  const std::scoped_lock lock(all.mutex);
  for (const std::string& variable : environment) add_secrets_of_variable(variable, all.lines);
}

void keep_readable(const std::string& text) {
  RememberedSecrets& all = remembered_secrets();
  const std::scoped_lock lock(all.mutex);
  all.readable.insert(text);
}

bool is_kept_readable(std::string_view text, std::size_t begin, std::size_t end) {
  RememberedSecrets& all = remembered_secrets();
  const std::scoped_lock lock(all.mutex);
  return std::ranges::any_of(all.readable, [&](const std::string& readable) {
    const std::size_t earliest = end - std::min(end, readable.size());
    return text.substr(0, begin + readable.size()).find(readable, earliest) != std::string::npos;
  });
}

std::vector<std::string> with_environment_secrets(std::vector<std::string> known) {
  SecretLines own;
  for (char** variable = environ; *variable != nullptr; ++variable)
    add_secrets_of_variable(*variable, own);
  RememberedSecrets& all = remembered_secrets();
  const std::scoped_lock lock(all.mutex);
  const auto is_hidden = [&all](const std::string& line) {
    return std::ranges::none_of(all.readable, [&line](const std::string& text) {
      return text.find(line) != std::string::npos;
    });
  };
  std::ranges::copy_if(own, std::back_inserter(known), is_hidden);
  std::ranges::copy_if(all.lines, std::back_inserter(known), is_hidden);
  return known;
}

}  // namespace roulette::chaos::inline base

// Quoting users' programs: see quoted_output.h.
#include "chaos/system/quoted_output.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <regex>
#include <sstream>

#include <unistd.h>

#include "common/base/utf8.h"

namespace roulette::system {
namespace {

constexpr std::size_t kMaxQuotedLine = 1024;  // also bounds the recursion of std::regex
constexpr std::size_t kMaxLogTail = 16 * 1024;
constexpr std::size_t kQuotedLogLines = 5;
constexpr std::size_t kShortestSecret = 4;  // a shorter value would match ordinary words

// Group 1 stays, group 2 is the secret.
const std::array<std::regex, 6>& secret_shapes() {
  static const std::string name =
      R"((?:pass(?:word|wd|phrase)?|pwd|secret|token|key|auth|authorization|cookie|credential|)"
      R"(seed|mnemonic|macaroon)s?)";
  static const std::string value = R"(("[^"]*"|'[^']*'|[^\s"']+))";
  constexpr auto kAnyCase = std::regex::icase;
  static const std::array<std::regex, 6> shapes = {
      std::regex(R"((://[^\s/:@]*:)(\S+)(?=@))"),
      std::regex(R"((\b(?:bearer|basic) +)([^\s"']+))", kAnyCase),
      std::regex("(" + name + R"(["']? ?[=:] ?))" + value, kAnyCase),
      std::regex(R"(((?:^| )--?[\w-]*)" + name + " )" + value, kAnyCase),
      std::regex(R"(((?:^| )(?:-u|--user) [^\s:]+:)(\S+))"),
      std::regex(R"(()([A-Za-z0-9+]{40,}))")};  // keys in hex, base58 or base64
  return shapes;
}

// Values that the command or the environment gives under a secret's name.
std::vector<std::string> known_secrets(const std::vector<std::string>& command) {
  std::vector<std::string> sources, out;
  for (std::size_t i = 0; i < command.size(); ++i)
    sources.push_back(command[i] + (i + 1 < command.size() ? " " + command[i + 1] : ""));
  for (char** variable = environ; *variable != nullptr; ++variable) {
    const std::string_view text = *variable;
    if (!text.starts_with("PWD=") && !text.starts_with("OLDPWD=")) sources.emplace_back(text);
  }
  for (std::string& source : sources) {
    source.resize(std::min(source.size(), kMaxQuotedLine));
    for (const std::regex& shape : secret_shapes()) {
      for (std::sregex_iterator i(source.begin(), source.end(), shape), end; i != end; ++i) {
        std::string secret = (*i)[2];
        std::erase_if(secret, [](char c) { return c == '"' || c == '\''; });
        if (secret.size() >= kShortestSecret) out.push_back(std::move(secret));
      }
    }
  }
  return out;
}

std::string without_controls(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const auto first = static_cast<unsigned char>(text.front());
    const std::size_t length = first < 0x80 ? 1 : utf8_sequence_length(text);
    const bool c1 = length == 2 && first == 0xc2 && static_cast<unsigned char>(text[1]) < 0xa0;
    const bool control = length == 0 || first < 0x20 || first == 0x7f || c1;
    out += control ? std::string_view(" ") : text.substr(0, length);
    text.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return out.erase(out.find_last_not_of(' ') + 1);
}

std::string masked(std::string line, const std::vector<std::string>& secrets) {
  for (const std::string& secret : secrets) {
    for (std::size_t at = 0; (at = line.find(secret, at)) != std::string::npos; at += 3)
      line.replace(at, secret.size(), "***");
  }
  if (line.size() > kMaxQuotedLine) {  // at a space: half a secret is not recognised
    const std::size_t space = line.rfind(' ', kMaxQuotedLine);
    line = line.substr(0, space == std::string::npos ? 0 : space) + " [cut]";
  }
  line = without_controls(line);
  for (const std::regex& shape : secret_shapes()) line = std::regex_replace(line, shape, "$1***");
  return line;
}

}  // namespace

std::string quoted_command(const std::vector<std::string>& command) {
  std::string out;
  for (const std::string& word : command) out += (out.empty() ? "" : " ") + word;
  return masked(out, {});
}

std::string quoted_output(const std::string& text, std::size_t lines,
                          const std::vector<std::string>& command) {
  std::vector<std::string> all;
  std::istringstream in(text);
  for (std::string line; std::getline(in, line);) {
    if (line.find_first_not_of(" \t\r") != std::string::npos) all.push_back(line);
  }
  if (all.empty()) return "";
  const std::vector<std::string> secrets = known_secrets(command);
  std::string out;
  for (std::size_t i = all.size() - std::min(lines, all.size()); i < all.size(); ++i)
    out += (out.empty() ? "" : " | ") + masked(all[i], secrets);
  return out;
}

std::string quoted_log(const std::string& log, std::uintmax_t offset,
                       const std::vector<std::string>& command) {
  std::error_code error;
  const std::uintmax_t size = std::filesystem::file_size(log, error);
  if (error || size <= offset) return "";
  const bool cut = size - offset > kMaxLogTail;
  std::string text(cut ? kMaxLogTail : size - offset, '\0');
  std::ifstream in(log, std::ios::binary);
  in.seekg(static_cast<std::streamoff>(size - text.size()));
  in.read(text.data(), static_cast<std::streamsize>(text.size()));
  if (cut) text.erase(0, text.find('\n'));
  return quoted_output(text, kQuotedLogLines, command);
}

}  // namespace roulette::system

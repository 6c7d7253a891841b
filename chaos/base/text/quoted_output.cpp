// Quoting users' programs: see quoted_output.h.
#include "chaos/base/text/quoted_output.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <span>

#include "chaos/base/text/environment_secrets.h"
#include "chaos/base/text/secret_text.h"
#include "chaos/base/text/terminal_text.h"
#include "chaos/base/text/words.h"
#include "common/base/strings.h"

namespace roulette::chaos::inline base {
namespace {

constexpr std::size_t kMaxQuotedLine = 1024;
constexpr std::size_t kMaxLogTail = 16 * 1024;
constexpr std::size_t kQuotedLogLines = 5;
constexpr std::size_t kShortestKey = 40;

// Values that the command or an environment gives under a secret's name.
std::vector<std::string> known_secrets(const std::vector<std::string>& command) {
  std::vector<std::string> out = named_secrets(joined(command, " ") + " ");
  std::erase_if(out, [](const std::string& secret) { return secret.size() < kShortestSecret; });
  return with_environment_secrets(std::move(out));
}

// Keys in hex, base58 or base64.
std::string without_long_words(std::string line) {
  for (std::size_t at = 0; at < line.size();) {
    std::size_t end = at;
    while (end < line.size() && is_word_of(line.substr(end, 1), "+")) ++end;
    if (end - at >= kShortestKey && !is_kept_readable(line, at, end)) {
      line.replace(at, end - at, kHidden);
      end = at;
    }
    at = end + 1;
  }
  return line;
}

std::string without_controls(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const Character c = take_character(text);
    out += !c.valid || c.is_control() ? " " : c.bytes;
  }
  return out.erase(out.find_last_not_of(' ') + 1);
}

std::string masked(std::string line, const std::vector<std::string>& secrets) {
  line = without_secrets(std::move(line), secrets);
  if (line.size() > kMaxQuotedLine) {  // at a space: half a secret is not recognised
    const std::size_t space = line.rfind(' ', kMaxQuotedLine);
    line = line.substr(0, space == std::string::npos ? 0 : space) + " [cut]";
  }
  return without_long_words(safe_message(without_controls(line)));
}

}  // namespace

std::string quoted_command(const std::vector<std::string>& command) {
  return masked(joined(command, " "), {});
}

std::string quoted_output(const std::string& text, std::size_t lines,
                          const std::vector<std::string>& command) {
  std::vector<std::string> all = split_at(text, '\n');
  std::erase_if(all, [](const auto& line) { return line.find_first_not_of(" \t\r") == line.npos; });
  if (all.empty()) return "";
  const std::vector<std::string> secrets = known_secrets(command);
  return joined(std::span(all).last(std::min(lines, all.size())), " | ",
                [&](const std::string& line) { return masked(line, secrets); });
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

}  // namespace roulette::chaos::inline base

// Quoting users' programs: see quoted_output.h.
#include "chaos/base/text/quoted_output.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <span>

#include "chaos/base/text/masks.h"
#include "chaos/base/text/terminal_text.h"
#include "chaos/base/text/words.h"
#include "common/base/strings.h"

namespace roulette::chaos::inline base {
namespace {

constexpr std::size_t kMaxQuotedLine = 1024;
constexpr std::size_t kMaxLogTail = 16 * 1024;
constexpr std::size_t kQuotedLogLines = 5;

std::string without_controls(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const Character c = take_character(text);
    out += !c.valid || c.is_control() ? " " : c.bytes;
  }
  return out.erase(out.find_last_not_of(' ') + 1);
}

std::string short_line(const std::string& line) {
  if (line.size() <= kMaxQuotedLine) return without_controls(line);
  return without_controls(std::string_view(line).substr(0, kMaxQuotedLine)) + " [cut]";
}

}  // namespace

std::string quoted_command(const std::vector<std::string>& command) {
  if (command.empty()) return "";
  const std::string program = short_line(command.front());
  if (command.size() == 1) return program;
  const std::string arguments = short_line(joined(std::span(command).subspan(1), " "));
  const bool is_masked = command.size() == 2 && with_masks_cut(arguments) == "***";
  return program + " " + (is_masked ? arguments : masked(arguments));
}

std::string quoted_output(const std::string& text, std::size_t lines) {
  std::vector<std::string> all = split_at(text, '\n');
  std::erase_if(all, [](const auto& line) { return line.find_first_not_of(" \t\r") == line.npos; });
  return masked(joined(std::span(all).last(std::min(lines, all.size())), " | ", short_line));
}

std::string quoted_log(const std::string& log, std::uintmax_t offset) {
  std::error_code error;
  const std::uintmax_t size = std::filesystem::file_size(log, error);
  if (error || size <= offset) return "";
  const bool cut = size - offset > kMaxLogTail;
  std::string text(cut ? kMaxLogTail : size - offset, '\0');
  std::ifstream in(log, std::ios::binary);
  in.seekg(static_cast<std::streamoff>(size - text.size()));
  in.read(text.data(), static_cast<std::streamsize>(text.size()));
  if (cut) text.erase(0, text.find('\n'));
  return quoted_output(text, kQuotedLogLines);
}

}  // namespace roulette::chaos::inline base

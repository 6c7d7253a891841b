// See cleanup.h.
#include "chaos/base/text/cleanup.h"

#include <algorithm>
#include <iostream>
#include <optional>

#include "chaos/base/text/terminal_text.h"
#include "common/base/strings.h"

namespace roulette::chaos::inline base {
namespace {

std::optional<Cleanup>& cleanup_of_process() {
  static std::optional<Cleanup> noted;
  return noted;
}

struct ClosingLines {
  std::string text;
  int exit_code = 0;
};

ClosingLines& closing_lines_of_process() {
  static ClosingLines noted;
  return noted;
}

}  // namespace

void Cleanup::add(const Cleanup& later) {
  for (const std::string& step : later.undone) {
    if (std::ranges::count(undone, step) == 0) undone.push_back(step);
  }
  for (const auto& [thing, text] : later.left) left[thing] = text;
}

std::vector<std::string> Cleanup::left_texts() const {
  std::vector<std::string> out;
  for (const auto& [thing, text] : left) {
    if (!text.empty()) out.push_back(text);
  }
  return out;
}

std::string Cleanup::line() const {
  const auto listed = [](const std::vector<std::string>& items) {
    return items.empty() ? std::string("nothing") : joined(items, ", ");
  };
  return visible_line("cleanup: undone: " + listed(undone) + "; left: " + listed(left_texts()));
}

void note_cleanup(const Cleanup& cleanup) {
  std::optional<Cleanup>& all = cleanup_of_process();
  (all ? *all : all.emplace()).add(cleanup);
}

void note_closing_lines(const std::string& text, int exit_code) {
  closing_lines_of_process() = {text, exit_code};
}

void print_noted_ending(int exit_code) {
  if (const std::optional<Cleanup>& all = cleanup_of_process())
    std::cerr << all->line() << std::endl;
  const ClosingLines& closing = closing_lines_of_process();
  std::cerr << closing.text << std::flush;
  if (!closing.text.empty() && closing.exit_code != exit_code)
    std::cerr << "but the command ends with exit code " << exit_code << ": see above" << std::endl;
}

}  // namespace roulette::chaos::inline base

// See wrapped_text.h.
#include "chaos/base/text/wrapped_text.h"

#include <sstream>
#include <utility>

#include <sys/ioctl.h>
#include <unistd.h>

namespace roulette::chaos::inline base {

std::string wrapped_text(std::string head, const std::string& text, std::size_t indent,
                         std::size_t columns) {
  std::string out;
  if (!head.empty() && head.size() + 2 > indent) out = std::exchange(head, "") + "\n";
  head.resize(indent, ' ');
  std::istringstream words(text);
  for (std::string word; words >> word;) {
    if (head.size() > indent && head.size() + 1 + word.size() > columns)
      out += std::exchange(head, std::string(indent, ' ')) + "\n";
    head += (head.size() > indent ? " " : "") + word;
  }
  return out + head + "\n";
}

std::optional<std::size_t> stderr_columns() {
  winsize size{};
  if (ioctl(STDERR_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col <= 1) return std::nullopt;
  return size.ws_col;
}

}  // namespace roulette::chaos::inline base

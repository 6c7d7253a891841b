// See strings.h.
#include "common/base/strings.h"

#include <cstdarg>
#include <cstdio>

#include "common/base/assert.h"

namespace roulette {

std::string formatted(const char* format, ...) {
  std::va_list arguments;
  va_start(arguments, format);
  const int size = std::vsnprintf(nullptr, 0, format, arguments);
  va_end(arguments);
  ROULETTE_ASSERT(size >= 0);
  std::string out(static_cast<std::size_t>(size), '\0');
  va_start(arguments, format);
  std::vsnprintf(out.data(), out.size() + 1, format, arguments);
  va_end(arguments);
  return out;
}

std::string counted(std::uint64_t count, const std::string& noun) {
  return std::to_string(count) + " " + noun + (count == 1 ? "" : "s");
}

std::string lower_case(std::string_view text) {
  std::string out(text);
  for (char& c : out) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return out;
}

}  // namespace roulette

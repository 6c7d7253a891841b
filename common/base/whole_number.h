// The one reader of whole numbers that people type: flags, files, variables, headers, addresses.
//
// Invariant: a text is the decimal number that a person reads in it, or an error that names the
// text and its bounds. Leading zeros mean nothing (0050000 is fifty thousand). Deliberately not
// read: signs but a minus where the bounds allow one, blanks, separators, other bases.
#pragma once

#include <charconv>
#include <concepts>
#include <limits>
#include <string>
#include <string_view>

#include "common/base/result.h"

namespace roulette {

template <std::integral T>
[[nodiscard]] Result<T> read_whole_number(std::string_view text,
                                          T least = std::numeric_limits<T>::min(),
                                          T most = std::numeric_limits<T>::max()) {
  T number{};
  const char* end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, number);
  if (read.ec == std::errc() && read.ptr == end && number >= least && number <= most) return number;
  return Error{ErrorKind::Usage, "'" + std::string(text) + "' is not a whole number from " +
                                     std::to_string(least) + " to " + std::to_string(most)};
}

}  // namespace roulette

// An immutable string in four bytes. Its characters are kept once, in scratch space.
//
// Invariant: two texts have the same number exactly if they have the same characters, so equality
// and hashing read no characters. A text is valid as long as the scratch space is (space.h).
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/base/scratch/space.h"

namespace roulette::chaos::inline base::scratch {

class Text {
 public:
  Text() = default;
  explicit Text(std::string_view characters);
  Text(const std::string& characters) : Text(std::string_view(characters)) {}
  Text(const char* characters) : Text(std::string_view(characters)) {}

  [[nodiscard]] std::string_view view() const;
  [[nodiscard]] std::string str() const { return std::string(view()); }
  operator std::string_view() const { return view(); }
  operator std::string() const { return str(); }

  [[nodiscard]] bool empty() const { return number_ == 0; }
  [[nodiscard]] bool starts_with(std::string_view start) const { return view().starts_with(start); }
  [[nodiscard]] bool contains(std::string_view part) const {
    return view().find(part) != std::string_view::npos;
  }

  [[nodiscard]] bool operator==(const Text&) const = default;
  [[nodiscard]] bool operator==(const std::string& other) const { return view() == other; }
  [[nodiscard]] bool operator==(const char* other) const { return view() == other; }
  // By characters, as for std::string.
  [[nodiscard]] std::strong_ordering operator<=>(const Text& other) const {
    return *this == other ? std::strong_ordering::equal : view() <=> other.view();
  }
  friend std::size_t hash_value(Text text) { return text.number_; }

 private:
  friend class Lease;
  static void forget_all();

  std::uint32_t number_ = 0;
};

// As std::sort would, but it reads the characters in the order in which they are stored.
void sort_texts(std::vector<Text>& texts);

[[nodiscard]] inline Stored<Text> stored(const std::vector<std::string>& list) {
  return {list.begin(), list.end()};
}

}  // namespace roulette::chaos::inline base::scratch

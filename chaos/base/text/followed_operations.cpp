// See followed_operations.h.
#include "chaos/base/text/followed_operations.h"

#include <algorithm>
#include <cctype>
#include <optional>
#include <utility>

#include "common/base/base64.h"
#include "common/base/bytes.h"

namespace roulette::chaos::inline base {
namespace {

// Only the end of a mark is searched for. That much stays together when it is written as a UUID.
constexpr std::size_t kSearchedCharacters = 12;
constexpr std::size_t kSearchedBytes = 8;

std::string end_of_mark(const std::string& mark, std::size_t bytes) {
  return mark.substr(mark.size() - std::min(bytes, mark.size()));
}

// The characters that depend on these bytes alone, at each alignment and in both alphabets.
void add_base64_spellings(const std::string& bytes, std::vector<std::string>& out) {
  for (std::size_t before = 0; before < 3; ++before) {
    const std::string shifted = std::string(before, '\0') + bytes;
    std::string text = encode_base64(as_bytes(shifted)).substr(0, shifted.size() * 8 / 6);
    text.erase(0, (before * 8 + 5) / 6);
    out.push_back(text);
    std::ranges::replace(text, '+', '-');
    std::ranges::replace(text, '/', '_');
    if (text != out.back()) out.push_back(std::move(text));
  }
}

void add_spellings(const std::string& mark, std::vector<std::string>& out) {
  std::string text = end_of_mark(mark, kSearchedCharacters);
  out.push_back(text);
  add_base64_spellings(text, out);
  for (char& c : text) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  out.push_back(std::move(text));
  const std::optional<Bytes> bytes = from_hex(end_of_mark(mark, 2 * kSearchedBytes));
  if (!bytes || bytes->size() < kSearchedBytes) return;
  const std::string raw(bytes->begin(), bytes->end());
  out.push_back(raw);
  add_base64_spellings(raw, out);
}

}  // namespace

void FollowedOperations::follow(std::int64_t requested_us, std::span<const std::string> marks) {
  if (operations_.size() == kMostFollowedOperations) operations_.pop_back();
  operations_.push_front({requested_us});
  for (const std::string& mark : marks) add_mark(requested_us, mark);
}

void FollowedOperations::add_mark(std::int64_t requested_us, const std::string& mark) {
  const auto operation = std::ranges::find(operations_, requested_us, &Followed::requested_us);
  if (operation == operations_.end() || mark.size() < kSearchedCharacters ||
      operation->marks.size() == kMostMarks || std::ranges::count(operation->marks, mark) > 0)
    return;
  operation->marks.push_back(mark);
  add_spellings(mark, operation->spellings);
}

std::int64_t FollowedOperations::newest() const {
  return operations_.empty() ? 0 : operations_.front().requested_us;
}

std::int64_t FollowedOperations::newest_in(std::string_view bytes) const {
  const auto is_there = [bytes](const std::string& spelling) {
    return bytes.find(spelling) != std::string_view::npos;
  };
  for (const Followed& operation : operations_) {
    if (std::ranges::any_of(operation.spellings, is_there)) return operation.requested_us;
  }
  return 0;
}

}  // namespace roulette::chaos::inline base

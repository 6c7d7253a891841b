// See message_ids.h.
#include "chaos/base/text/message_ids.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <optional>
#include <string>

#include "chaos/base/text/words.h"
#include "common/base/base64.h"
#include "common/base/bytes.h"
#include "common/base/strings.h"

namespace roulette::chaos::inline base {
namespace {

constexpr std::size_t kShortestId = 16, kLongestId = 140;  // characters: "0x" and 65 bytes fit
constexpr std::size_t kDigestBytes = 32, kSignatureBytes = 64, kDigestBase64 = 43;

bool is_id_character(char c) {
  return is_alphanumeric(c) || c == '+' || c == '/' || c == '_' || c == '-';
}

// A signature is also known by its first half, because a relay may add to it or change s.
void add_id(std::string_view value, std::vector<MessageId>& ids) {
  if (value.size() == kSignatureBytes || value.size() == kSignatureBytes + 1)
    value = value.substr(0, kDigestBytes);
  const MessageId id = std::hash<std::string_view>()(value);
  if (ids.size() < kMostMessageIds && std::ranges::count(ids, id) == 0) ids.push_back(id);
}

std::optional<Bytes> bytes_of_id(std::string_view text) {
  std::string hex = lower_case(text.substr(text.starts_with("0x") ? 2 : 0));
  std::erase(hex, '-');
  if (std::optional<Bytes> bytes = from_hex(hex)) return bytes;
  std::string base64(text);
  std::ranges::replace(base64, '-', '+');
  std::ranges::replace(base64, '_', '/');
  base64.append((4 - base64.size() % 4) % 4, '=');
  return decode_base64(base64);
}

// Of random ids with 16 bytes, 3 % have no digit in base64. Padding tells them from the words of a
// protocol, and so does a mix of cases in which each has more than a quarter of the characters.
bool is_protocol_word(std::string_view text) {
  if (text.size() >= kDigestBase64 || text.find_first_of("0123456789=") != std::string_view::npos)
    return false;
  const auto upper = std::ranges::count_if(text, [](char c) { return c >= 'A' && c <= 'Z'; });
  const auto lower = std::ranges::count_if(text, [](char c) { return c >= 'a' && c <= 'z'; });
  return 4 * std::min(upper, lower) <= std::ssize(text);
}

void add_text_id(std::string_view text, std::vector<MessageId>& ids) {
  if (text.size() < kShortestId || text.size() > kLongestId || is_protocol_word(text)) return;
  const std::optional<Bytes> bytes = bytes_of_id(text);
  add_id(bytes ? std::string(bytes->begin(), bytes->end()) : std::string(text), ids);
}

// A slash is part of base64, or separates the segments of a path.
void add_text_ids(std::string_view run, std::vector<MessageId>& ids) {
  if (run.size() < kShortestId) return;
  add_text_id(run, ids);
  if (!run.starts_with('/')) return;
  for (const std::string& segment : split_at(run, '/')) add_text_id(segment, ids);
}

// A field with a length of one byte: wire type 2 of Protocol Buffers, `bin 8` and `str 8` of
// MessagePack, or a byte string of CBOR.
void add_binary_ids(std::string_view bytes, std::vector<MessageId>& ids) {
  constexpr unsigned kBin8 = 0xc4, kStr8 = 0xd9, kCborBytes = 0x58, kLongestShortLength = 127;
  for (std::size_t at = 0; at + 2 + kShortestId <= bytes.size(); ++at) {
    const unsigned tag = static_cast<unsigned char>(bytes[at]);
    const std::size_t length = static_cast<unsigned char>(bytes[at + 1]);
    const bool is_field = (tag & 0x87U) == 2 || tag == kBin8 || tag == kStr8 || tag == kCborBytes;
    if (!is_field || length > kLongestShortLength || at + 2 + length > bytes.size()) continue;
    const std::string_view value = bytes.substr(at + 2, length);
    if (std::ranges::all_of(value, is_id_character))
      add_text_id(value, ids);
    else if (length == kShortestId || length == kDigestBytes || length == kSignatureBytes)
      add_id(value, ids);
  }
}

}  // namespace

void add_ids_in(std::string_view bytes, std::vector<MessageId>& ids) {
  bool is_binary = false;
  std::size_t from = 0;
  for (std::size_t at = 0; at <= bytes.size() && ids.size() < kMostMessageIds; ++at) {
    if (at < bytes.size() && is_id_character(bytes[at])) continue;
    // A single `=` may follow a name, as in a query.
    const std::size_t padding = bytes.substr(at).starts_with("==") ? 2 : 0;
    add_text_ids(bytes.substr(from, at - from + padding), ids);
    from = at + 1;
    if (at == bytes.size()) break;
    const char c = bytes[at];
    is_binary = is_binary || ((c < ' ' || c > '~') && c != '\n' && c != '\r' && c != '\t');
  }
  if (is_binary) add_binary_ids(bytes, ids);
}

std::string_view json_member_text(std::string_view bytes, std::string_view name) {
  constexpr std::string_view kSpace = " \t\r\n";
  const std::string key = "\"" + std::string(name) + "\"";
  for (std::size_t at = bytes.find(key); at != std::string_view::npos;
       at = bytes.find(key, at + 1)) {
    const std::size_t colon = bytes.find_first_not_of(kSpace, at + key.size());
    if (colon == std::string_view::npos || bytes[colon] != ':') continue;
    const std::size_t from = std::min(bytes.find_first_not_of(kSpace, colon + 1), bytes.size());
    // The value is a nonce, so its strings have no brackets or commas.
    std::size_t end = from;
    for (int depth = 0; end < bytes.size(); ++end) {
      const char c = bytes[end];
      depth += c == '{' || c == '[' ? 1 : c == '}' || c == ']' ? -1 : 0;
      if (depth < 0 || (depth == 0 && c == ',')) break;
    }
    const std::string_view value = bytes.substr(from, end - from);
    // Some encoders write an unset member into every message.
    if (!value.starts_with("null") && std::ranges::any_of(value, is_alphanumeric)) return value;
  }
  return {};
}

}  // namespace roulette::chaos::inline base

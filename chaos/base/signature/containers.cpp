// See containers.h.
#include "chaos/base/signature/containers.h"

#include <algorithm>

#include "common/base/base64.h"

namespace roulette::chaos::inline base::signature {
namespace {

constexpr std::size_t kPemColumns = 64;
constexpr std::uint8_t kLongLength = 0x80;
constexpr std::size_t kMostLengthBytes = 4;

}  // namespace

std::optional<Bytes> from_any_base64(std::string_view text) {
  std::string plain;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (text.substr(i, 2) == "\\n" || text.substr(i, 2) == "\\r")
      ++i;
    else if (c != ' ' && c != '\t' && c != '\r' && c != '\n')
      plain += c == '-' ? '+' : c == '_' ? '/' : c;
  }
  plain.append((4 - plain.size() % 4) % 4, '=');
  return decode_base64(plain);
}

std::vector<PemBlock> pem_blocks(std::string_view text) {
  constexpr std::string_view kBegin = "-----BEGIN ", kDashes = "-----";
  std::vector<PemBlock> out;
  for (std::size_t at = 0; (at = text.find(kBegin)) != std::string_view::npos;) {
    text.remove_prefix(at + kBegin.size());
    PemBlock& block = out.emplace_back();
    block.label = text.substr(0, text.find(kDashes));
    text.remove_prefix(std::min(block.label.size() + kDashes.size(), text.size()));
    const std::size_t end = text.find(kDashes);
    if (end != std::string_view::npos && text.substr(end).starts_with("-----END " + block.label))
      block.content = from_any_base64(text.substr(0, end));
  }
  return out;
}

std::string pem_text(const std::string& label, ByteSpan content) {
  const std::string base64 = encode_base64(content);
  std::string out = "-----BEGIN " + label + "-----\n";
  for (std::size_t at = 0; at < base64.size(); at += kPemColumns)
    out += base64.substr(at, kPemColumns) + "\n";
  return out + "-----END " + label + "-----\n";
}

std::optional<ByteSpan> take_der(ByteSpan& bytes, std::uint8_t tag) {
  if (bytes.size() < 2 || bytes[0] != tag || bytes[1] == kLongLength) return std::nullopt;
  const bool is_long = bytes[1] > kLongLength;
  const std::size_t digits = is_long ? std::size_t{bytes[1]} - kLongLength : 0;
  if (digits > kMostLengthBytes || bytes.size() < 2 + digits) return std::nullopt;
  std::size_t length = is_long ? 0 : bytes[1];
  for (const std::uint8_t digit : bytes.subspan(2, digits)) length = length << 8 | digit;
  const ByteSpan rest = bytes.subspan(2 + digits);
  if (rest.size() < length) return std::nullopt;
  bytes = rest.subspan(length);
  return rest.first(length);
}

Bytes der_element(std::uint8_t tag, ByteSpan content) {
  Bytes out;
  for (std::size_t rest = content.size(); rest > 0 || out.empty(); rest >>= 8)
    out.insert(out.begin(), static_cast<std::uint8_t>(rest));
  if (content.size() >= kLongLength)
    out.insert(out.begin(), static_cast<std::uint8_t>(kLongLength + out.size()));
  out.insert(out.begin(), tag);
  out.insert(out.end(), content.begin(), content.end());
  return out;
}

}  // namespace roulette::chaos::inline base::signature

// See encodings.h.
#include "chaos/base/signature/encodings.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <openssl/bn.h>

#include "common/base/base64.h"
#include "common/base/freed_by.h"
#include "common/base/strings.h"

namespace roulette::chaos::inline base::signature {
namespace {

std::string without_white_space(std::string_view text) {
  if (text.size() > kLongestEncodedText) return {};
  std::string out(text);
  std::erase_if(out, [](char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; });
  return out;
}

std::string_view without_0x(std::string_view text) {
  return text.starts_with("0x") || text.starts_with("0X") ? text.substr(2) : text;
}

// RFC 4648, sections 4 and 5.
std::optional<Bytes> from_any_base64(std::string text) {
  std::ranges::replace(text, '-', '+');
  std::ranges::replace(text, '_', '/');
  text.append((4 - text.size() % 4) % 4, '=');
  return decode_base64(text);
}

std::optional<Bytes> from_decimal(const std::string& text) {
  BIGNUM* parsed = nullptr;
  if (!consists_of(text, "0123456789") || BN_dec2bn(&parsed, text.c_str()) == 0)
    return std::nullopt;
  const std::unique_ptr<BIGNUM, FreedBy<BN_free>> number(parsed);
  Bytes out(static_cast<std::size_t>(BN_num_bytes(number.get())));
  BN_bn2bin(number.get(), out.data());
  return out;
}

std::optional<ByteArray<32>> as_number(ByteSpan bytes) {
  if (bytes.size() == 33 && (bytes[0] == 2 || bytes[0] == 3)) bytes = bytes.subspan(1);
  while (!bytes.empty() && bytes.front() == 0) bytes = bytes.subspan(1);
  ByteArray<32> out{};
  if (bytes.size() > out.size()) return std::nullopt;
  std::ranges::copy_backward(bytes, out.end());
  return out;
}

}  // namespace

std::vector<Bytes> byte_readings(std::string_view text) {
  const std::string bare = without_white_space(text);
  std::vector<Bytes> out;
  if (auto bytes = from_hex(without_0x(bare)); bytes && !bytes->empty())
    out.push_back(std::move(*bytes));
  if (auto bytes = from_any_base64(bare); bytes && !bytes->empty())
    out.push_back(std::move(*bytes));
  return out;
}

std::vector<ByteArray<32>> number_readings(std::string_view text) {
  const std::string bare = without_white_space(text);
  if (without_0x(bare).empty()) return {};
  std::vector<Bytes> readings = byte_readings(bare);
  if (auto bytes = from_hex("0" + std::string(without_0x(bare))))
    readings.insert(readings.begin(), std::move(*bytes));
  if (auto bytes = from_decimal(bare)) readings.push_back(std::move(*bytes));
  std::vector<ByteArray<32>> out;
  for (const Bytes& bytes : readings) {
    if (const auto number = as_number(bytes)) out.push_back(*number);
  }
  return out;
}

}  // namespace roulette::chaos::inline base::signature

// See encodings.h.
#include "chaos/base/signature/encodings.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <openssl/bn.h>

#include "chaos/base/signature/containers.h"
#include "chaos/base/text/words.h"
#include "common/base/freed_by.h"
#include "common/base/strings.h"
#include "common/base/whole_number.h"
#include "common/bitcoin/base58.h"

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

std::optional<Bytes> from_separated_hex(std::string text) {
  for (const std::string_view mark : {"\\x", "0x", ":", "-", ","}) {
    for (std::size_t at = 0; (at = text.find(mark, at)) != std::string::npos;)
      text.erase(at, mark.size());
  }
  return from_hex(text);
}

// "[4, 161]" of Rust and Python, "[4 161]" of Go, and "[4, -95]" of Java.
std::optional<Bytes> from_decimal_list(std::string text) {
  for (const char separator : {'\t', '\r', '\n'}) std::ranges::replace(text, separator, ' ');
  text.erase(0, text.find_first_not_of(' '));
  text.erase(text.find_last_not_of(' ') + 1);
  if (!text.starts_with('[') || !text.ends_with(']')) return std::nullopt;
  std::ranges::replace(text, ',', ' ');
  Bytes out;
  for (const std::string& word : split_at(text.substr(1, text.size() - 2), ' ')) {
    if (word.empty()) continue;
    const Result<int> byte = read_whole_number<int>(word, -128, 255);
    if (!byte) return std::nullopt;
    out.push_back(static_cast<std::uint8_t>(*byte));
  }
  return out;
}

std::optional<Bytes> from_base58(std::string_view text) {
  for (const std::string_view curve : {"ed25519:", "secp256k1:"}) {
    if (text.starts_with(curve)) text.remove_prefix(curve.size());
  }
  return text.empty() ? std::nullopt : bitcoin::decode_base58(text);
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
  if (bytes.size() == 65 && bytes[0] == 4) bytes = bytes.subspan(1, 32);
  return as_32_bytes(bytes);
}

}  // namespace

std::optional<ByteArray<32>> as_32_bytes(ByteSpan number) {
  while (!number.empty() && number.front() == 0) number = number.subspan(1);
  ByteArray<32> out{};
  if (number.size() > out.size()) return std::nullopt;
  std::ranges::copy_backward(number, out.end());
  return out;
}

std::optional<Bytes> inside_der_string(ByteSpan der) {
  std::optional<ByteSpan> content = take_der(der, kDerOctetString);
  if (!content) {
    content = take_der(der, kDerBitString);
    if (!content || content->empty() || content->front() != 0) return std::nullopt;
    content = content->subspan(1);  // that was the number of unused bits
  }
  if (!der.empty() || content->empty()) return std::nullopt;
  return Bytes(content->begin(), content->end());
}

std::vector<Bytes> uncommon_byte_readings(std::string_view text) {
  const std::string bare = without_white_space(text);
  if (bare.empty()) return {};
  const std::vector<PemBlock> blocks = pem_blocks(text);
  std::vector<Bytes> out;
  for (const std::optional<Bytes>& bytes :
       {from_separated_hex(bare), from_decimal_list(std::string(text)), from_base58(bare),
        blocks.size() == 1 ? blocks.front().content : std::nullopt}) {
    if (bytes && !bytes->empty()) out.push_back(*bytes);
  }
  return out;
}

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

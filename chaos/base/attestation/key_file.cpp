// See key_file.h.
#include "chaos/base/attestation/key_file.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "chaos/base/attestation/operator_key.h"
#include "chaos/base/attestation/wipe_on_exit.h"
#include "common/base/base64.h"
#include "common/base/saved_text.h"

namespace roulette::chaos::inline base {
namespace {

constexpr std::string_view kPemBegin = "-----BEGIN PUBLIC KEY-----";
constexpr std::string_view kPemEnd = "-----END PUBLIC KEY-----";

// RFC 8410, 4: the only SubjectPublicKeyInfo of an Ed25519 key.
std::optional<PublicKey> key_in_der(ByteSpan content) {
  constexpr std::string_view kPrefix = "302a300506032b6570032100";
  if (content.size() != kPrefix.size() / 2 + PublicKey().size()) return std::nullopt;
  const std::string hex = to_hex(content);
  return hex.starts_with(kPrefix) ? array_from_hex<32>(hex.substr(kPrefix.size())) : std::nullopt;
}

bool occurs_twice(std::string_view text, std::string_view part) {
  return text.find(part) != text.rfind(part);
}

// Apart from white space, the block must be exactly what OpenSSL writes for its key.
std::optional<PublicKey> key_in_pem_block(std::string_view text) {
  const std::size_t begin = text.find(kPemBegin);
  if (begin == std::string_view::npos) return std::nullopt;
  text.remove_prefix(begin + kPemBegin.size());
  const std::size_t end = text.find(kPemEnd);
  if (end == std::string_view::npos) return std::nullopt;
  std::string base64(text.substr(0, end));
  std::erase_if(base64, [](char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; });
  return key_in_der(decode_base64(base64).value_or(Bytes{}));
}

bool has_other_fingerprint(std::string text, const PublicKey& key) {
  constexpr std::string_view kLabel = "sha256:";
  constexpr std::string_view kWord = "0123456789abcdefghijklmnopqrstuvwxyz_";
  std::ranges::transform(text, text.begin(), [](char c) {
    return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  });
  const std::string digits = fingerprint(key).substr(kLabel.size());
  for (auto at = text.find(kLabel); at != std::string::npos; at = text.find(kLabel, at + 1)) {
    std::string_view rest = std::string_view(text).substr(at + kLabel.size());
    rest.remove_prefix(std::min(rest.find_first_not_of(" \t"), rest.size()));
    if (rest.substr(0, rest.find_first_not_of(kWord)) != digits) return true;
  }
  return false;
}

}  // namespace

Result<std::optional<PublicKey>> public_key_of_file(ByteSpan content) {
  if (const std::optional<PublicKey> key = key_in_der(content)) return key;
  std::string text = text_of_file(content);
  const WipeOnExit wipe(text.data(), text.size());
  if (text.find('\0') != std::string::npos)
    return Error{ErrorKind::Usage, "it has a NUL byte; if this is UTF-16, save the file as UTF-8"};
  if (occurs_twice(text, "-----BEGIN") || occurs_twice(text, "-----END"))
    return Error{ErrorKind::Usage, "it holds more than one key; keep only the one that you mean"};
  const std::optional<PublicKey> key = key_in_pem_block(text);
  if (key && has_other_fingerprint(text, *key))
    return Error{ErrorKind::Usage,
                 "its fingerprint line does not match its key; get the file again"};
  return key;
}

}  // namespace roulette::chaos::inline base

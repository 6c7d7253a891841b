// See key_file.h.
#include "chaos/base/attestation/key_file.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "chaos/base/attestation/operator_key.h"

namespace roulette::chaos::inline base {
namespace {

constexpr std::string_view kPemBegin = "-----BEGIN PUBLIC KEY-----";
constexpr std::string_view kPemEnd = "-----END PUBLIC KEY-----";

// PowerShell's `>` writes UTF-16. Only ASCII matters here, so any other character becomes '?'.
std::string decoded(ByteSpan content) {
  const bool little = content.size() >= 2 && content[0] == 0xFF && content[1] == 0xFE;
  const bool big = content.size() >= 2 && content[0] == 0xFE && content[1] == 0xFF;
  if (!little && !big) return {content.begin(), content.end()};
  std::string text;
  for (std::size_t at = 2; at + 1 < content.size(); at += 2) {
    const std::uint8_t low = content[little ? at : at + 1], high = content[little ? at + 1 : at];
    text += high == 0 && low < 0x80 ? static_cast<char>(low) : '?';
  }
  return text;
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
  const std::string pem =
      std::string(kPemBegin) + "\n" + base64 + "\n" + std::string(kPemEnd) + "\n";
  const Result<PublicKey> key = public_key_from_pem(pem);
  if (!key) return std::nullopt;
  const Result<std::string> written = public_key_pem(*key);
  if (!written || *written != pem) return std::nullopt;
  return *key;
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
  const std::string text = decoded(content);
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

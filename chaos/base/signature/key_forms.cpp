// See key_forms.h.
#include "chaos/base/signature/key_forms.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>

#include <openssl/x509.h>

#include "chaos/base/signature/containers.h"
#include "chaos/base/signature/encodings.h"
#include "chaos/base/text/shallow_json.h"
#include "chaos/base/text/words.h"
#include "common/base/freed_by.h"
#include "common/base/json_text.h"
#include "common/bitcoin/address.h"
#include "common/crypto/hash.h"
#include "common/json/json.h"

namespace roulette::chaos::inline base::signature {
namespace {

// The key of an xpub or xprv (BIP 32, "Serialization format"). A private one begins with 0.
std::optional<Bytes> key_of_extended_key(ByteSpan bytes) {
  constexpr std::size_t kKeyAt = 45, kChecksumAt = 78;
  if (bytes.size() != kChecksumAt + 4) return std::nullopt;
  const Hash32 checksum = crypto::sha256d(bytes.first(kChecksumAt));
  if (!std::ranges::equal(bytes.last(4), ByteSpan(checksum).first(4))) return std::nullopt;
  return Bytes(bytes.begin() + kKeyAt, bytes.begin() + kChecksumAt);
}

std::optional<Bytes> key_of_certificate(ByteSpan der) {
  const unsigned char* next = der.data();
  const std::unique_ptr<X509, FreedBy<X509_free>> certificate(
      d2i_X509(nullptr, &next, static_cast<long>(der.size())));
  unsigned char* key = nullptr;
  const int size = certificate ? i2d_X509_PUBKEY(X509_get_X509_PUBKEY(certificate.get()), &key) : 0;
  if (size <= 0) return std::nullopt;
  Bytes out(key, key + size);
  OPENSSL_free(key);
  return out;
}

// RFC 5656, 3.1 and RFC 8709, 4: strings with their lengths, of which the key is the last.
std::optional<Bytes> key_of_ssh_blob(ByteSpan blob) {
  ByteSpan last;
  while (blob.size() > 4 && blob[0] == 0 && blob[1] == 0 && blob[2] == 0 &&
         blob[3] <= blob.size() - 4) {
    last = blob.subspan(4, blob[3]);
    blob = blob.subspan(4 + last.size());
  }
  return blob.empty() ? std::optional(Bytes(last.begin(), last.end())) : std::nullopt;
}

// Windows' BCRYPT_ECCKEY_BLOB, and the Amino prefixes of Cosmos for secp256k1 and Ed25519.
std::optional<Bytes> key_behind_header(ByteSpan bytes) {
  const std::string hex = to_hex(bytes);
  for (const std::string_view header :
       {"4543533120000000", "4543445020000000", "eb5ae98721", "1624de6420"}) {
    if (hex.starts_with(header)) return from_hex(hex.substr(header.size()));
  }
  return std::nullopt;
}

// RFC 7518, 6.2 and RFC 8037, 2; also under `key`, as Azure Key Vault returns it.
json jwk_in(std::string_view text) {
  const json value = parse_shallow<json>(text);
  return value.contains("key") ? value.at("key") : value;
}

std::optional<Bytes> key_of_jwk(const json& jwk) {
  if (!jwk.contains("kty")) return std::nullopt;
  Bytes out;
  for (const char* name : {"x", "y"}) {
    if (!jwk.contains(name)) continue;
    // Some libraries write a coordinate as a number: without leading zeros, or with one more.
    const Bytes number = from_any_base64(string_member(jwk, name)).value_or(Bytes{});
    const auto coordinate = as_32_bytes(number);
    if (number.empty() || !coordinate) return std::nullopt;
    out.insert(out.end(), coordinate->begin(), coordinate->end());
  }
  return out;
}

// A Taproot address (BIP 350) has the key that signs for it, and so has Nostr's npub (NIP-19).
std::optional<Bytes> key_of_bech32(const std::string& word) {
  const Result<bitcoin::Bech32Text> text = bitcoin::decode_bech32(word);
  if (!text || text->data.empty()) return std::nullopt;
  const bool is_npub = text->hrp == "npub";
  if (!is_npub && (text->variant != bitcoin::Bech32Variant::Bech32m || text->data.front() != 1))
    return std::nullopt;
  Bytes out;
  std::uint32_t bits = 0, count = 0;
  for (const std::uint8_t group : ByteSpan(text->data).subspan(is_npub ? 0 : 1)) {
    bits = bits << 5 | group;
    count += 5;
    if (count < 8) continue;
    count -= 8;
    out.push_back(static_cast<std::uint8_t>(bits >> count));
  }
  return out;
}

// The bytes of the text itself, of its first PEM block, or of the blob in a line of OpenSSH.
std::vector<Bytes> key_containers(std::string_view text) {
  for (const PemBlock& block : pem_blocks(text)) {
    if (block.label != "EC PARAMETERS") return {block.content.value_or(Bytes{})};
  }
  const std::vector<std::string> words = split_at(text, ' ');
  if (words.size() >= 2 && (words[0].starts_with("ssh-") || words[0].starts_with("ecdsa-sha2-")))
    return byte_readings(words[1]);
  std::vector<Bytes> out = byte_readings(text);
  for (Bytes& bytes : uncommon_byte_readings(text)) out.push_back(std::move(bytes));
  return out;
}

std::string first_word(std::string_view text) {
  return std::string(text.substr(0, text.find_first_of(" \r\n")));
}

}  // namespace

std::vector<Bytes> plain_key_readings(std::string_view text) {
  constexpr std::string_view kBegin = "-----BEGIN PUBLIC KEY-----";
  const std::size_t begin = text.find(kBegin);
  if (begin == std::string_view::npos) return byte_readings(text);
  text.remove_prefix(begin + kBegin.size());
  return byte_readings(text.substr(0, text.find("-----END PUBLIC KEY-----")));
}

std::vector<Bytes> wrapped_key_readings(std::string_view text) {
  std::vector<Bytes> out;
  const auto add = [&out](const std::optional<Bytes>& key) {
    if (key) out.push_back(*key);
  };
  add(key_of_jwk(jwk_in(text)));
  add(key_of_bech32(first_word(text)));
  if (!out.empty()) return out;  // either might also be valid base64 or base58
  for (const Bytes& bytes : key_containers(text)) {
    out.push_back(bytes);
    for (const auto unwrap : {inside_der_string, key_of_certificate, key_of_ssh_blob,
                              key_of_extended_key, key_behind_header})
      add(unwrap(bytes));
  }
  return out;
}

Bytes extended_public_key_in(std::string_view text) {
  constexpr std::ptrdiff_t kChainCodeAt = 13;
  for (const Bytes& bytes : uncommon_byte_readings(text)) {
    if (const std::optional<Bytes> key = key_of_extended_key(bytes); key && key->front() != 0)
      return {bytes.begin() + kChainCodeAt, bytes.end() - 4};
  }
  return {};
}

bool is_private_key(std::string_view text) {
  const auto is_extended_private = [](const Bytes& bytes) {
    const std::optional<Bytes> key = key_of_extended_key(bytes);
    return key && key->front() == 0;
  };
  return text.find("PRIVATE KEY") != std::string_view::npos || jwk_in(text).contains("d") ||
         text.starts_with("nsec1") ||
         std::ranges::any_of(uncommon_byte_readings(text), is_extended_private);
}

}  // namespace roulette::chaos::inline base::signature

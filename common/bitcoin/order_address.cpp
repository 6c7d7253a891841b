// See order_address.h. A base58 address is a version, a hash and a checksum (BIP 13).
#include "common/bitcoin/order_address.h"

#include <algorithm>
#include <array>

#include "common/bitcoin/address.h"
#include "common/bitcoin/base58.h"
#include "common/crypto/hash.h"

namespace roulette::bitcoin {
namespace {

constexpr std::uint8_t kRegtestP2pkhVersion = 111, kRegtestP2shVersion = 196;
constexpr std::size_t kLegacyHashBytes = 20, kLegacyChecksumBytes = 4;
constexpr std::array<std::uint8_t, 3> kP2pkhHead{0x76, 0xa9, 20};  // OP_DUP OP_HASH160, a push
constexpr std::array<std::uint8_t, 2> kP2pkhTail{0x88, 0xac};      // OP_EQUALVERIFY OP_CHECKSIG
constexpr std::array<std::uint8_t, 2> kP2shHead{0xa9, 20};         // OP_HASH160, a push
constexpr std::array<std::uint8_t, 1> kP2shTail{0x87};             // OP_EQUAL

Bytes legacy_bytes(ByteSpan head, ByteSpan hash, ByteSpan tail) {
  Bytes out(head.size() + hash.size() + tail.size());
  std::ranges::copy(tail, std::ranges::copy(hash, std::ranges::copy(head, out.begin()).out).out);
  return out;
}

std::string legacy_address(std::uint8_t version, ByteSpan hash) {
  const ByteSpan head(&version, 1);
  const Hash32 check = crypto::sha256d(legacy_bytes(head, hash, {}));
  return encode_base58(legacy_bytes(head, hash, ByteSpan(check).first(kLegacyChecksumBytes)));
}

}  // namespace

Bytes p2pkh_script(const ByteArray<20>& key_hash) {
  return legacy_bytes(kP2pkhHead, key_hash, kP2pkhTail);
}

Bytes p2sh_script(const ByteArray<20>& script_hash) {
  return legacy_bytes(kP2shHead, script_hash, kP2shTail);
}

Result<Bytes> order_script(std::string_view address) {
  Result<Bytes> segwit = script_from_address(address);
  if (segwit || address.size() > kMaxAddressLength) return segwit;
  const Bytes raw = decode_base58(address).value_or(Bytes{});
  if (raw.size() != 1 + kLegacyHashBytes + kLegacyChecksumBytes) return segwit;
  ByteArray<kLegacyHashBytes> hash{};
  std::copy_n(raw.begin() + 1, hash.size(), hash.begin());
  if (address == legacy_address(kRegtestP2pkhVersion, hash)) return p2pkh_script(hash);
  if (address == legacy_address(kRegtestP2shVersion, hash)) return p2sh_script(hash);
  return segwit;
}

Result<std::string> order_address(ByteSpan script) {
  const ScriptType type = classify(script);
  if (type == ScriptType::P2pkh)
    return legacy_address(kRegtestP2pkhVersion,
                          script.subspan(kP2pkhHead.size(), kLegacyHashBytes));
  if (type == ScriptType::P2sh)
    return legacy_address(kRegtestP2shVersion, script.subspan(kP2shHead.size(), kLegacyHashBytes));
  return address_from_script(script);
}

}  // namespace roulette::bitcoin

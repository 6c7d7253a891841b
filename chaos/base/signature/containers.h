// The containers in which keys, certificates and time stamps travel: base64, PEM and DER.
//
// Invariant: nothing here judges what a container holds, and nothing reads beyond its input.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/bytes.h"

namespace roulette::chaos::inline base::signature {

// RFC 4648, sections 4 and 5, with or without padding. White space is ignored, and so are line
// breaks that are still escaped as in a JSON string.
[[nodiscard]] std::optional<Bytes> from_any_base64(std::string_view text);

struct PemBlock {
  std::string label;             // "CERTIFICATE"
  std::optional<Bytes> content;  // nothing if the block is damaged or has no end
};
// RFC 7468, with any line breaks and indentation. Text between the blocks is ignored.
[[nodiscard]] std::vector<PemBlock> pem_blocks(std::string_view text);
[[nodiscard]] std::string pem_text(const std::string& label, ByteSpan content);

inline constexpr std::uint8_t kDerBitString = 0x03, kDerOctetString = 0x04, kDerSequence = 0x30;

// Removes the first element from `bytes` and returns its content, if it has this tag and a
// definite length (X.690, 8.1). Otherwise `bytes` stays as it is.
[[nodiscard]] std::optional<ByteSpan> take_der(ByteSpan& bytes, std::uint8_t tag);
[[nodiscard]] Bytes der_element(std::uint8_t tag, ByteSpan content);

}  // namespace roulette::chaos::inline base::signature

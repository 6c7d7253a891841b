// The values by which the messages of one signing session can be recognised: ids, digests and
// signatures, in the encodings of JSON, URLs, Protocol Buffers, MessagePack and CBOR.
//
// Invariant: the same bytes give the same MessageId, whether they are raw, hex, base64 or a UUID.
// A MessageId may be that of a secret, so it is never stored.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

namespace roulette::chaos::inline base {

using MessageId = std::uint64_t;

inline constexpr std::size_t kMostMessageIds = 64;  // of one message

// Adds those that `ids` lacks.
void add_ids_in(std::string_view bytes, std::vector<MessageId>& ids);

// The text of the first JSON member with this name, at any depth. Empty if there is none.
[[nodiscard]] std::string_view json_member_text(std::string_view bytes, std::string_view name);

}  // namespace roulette::chaos::inline base

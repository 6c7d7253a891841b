// What ties a driver's message to one request: it contains the request's test digest and slot.
//
// Invariant: a driver cannot predict a test digest, so a signature over a message that contains it
// was made after the request. No protocol's message is parsed here.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "chaos/workload/signing/messages/message_plan.h"
#include "common/base/bytes.h"

namespace roulette::chaos::workload::signing {

// The message itself for "none".
[[nodiscard]] Bytes hashed_message(const std::string& hash, ByteSpan message);

// The message, and each of `inner` whose hash is in the message or in an earlier one that counts.
// BIP 143, BIP 341 and EIP-712 sign parts of a message only through such a hash.
[[nodiscard]] std::vector<Bytes> covered_bytes(Bytes message, const std::vector<Bytes>& inner);

// As 32 bytes, or as text in lower-case hex.
[[nodiscard]] bool has_digest(const std::vector<Bytes>& covered, const Hash32& digest);
[[nodiscard]] bool has_slot(const std::vector<Bytes>& covered, const SlotPlace& place,
                            std::int64_t slot);

}  // namespace roulette::chaos::workload::signing

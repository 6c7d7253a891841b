// What signing adds to the lines of history.ndjson (docs/SIGNING.md, "Records").
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "chaos/record/fields.h"

namespace roulette::chaos::workload::signing {

// The cause of a hold (record::OwnDelay): the client sent nothing but conflicts to a restarted
// signer.
inline constexpr std::string_view kHeldRequests = "requests";

struct SigningPayload {
  std::string_view digest = {};
  std::string_view purpose = {};  // empty for the load; "first", "heartbeat", "check", "conflict"
  std::optional<std::int64_t> slot = {};
  std::string_view preimage = {};
  bool in_invoke = false;  // there the judge compares the digest with its key's instead
  void fields(record::FieldVisitor& field) {
    field("digest", &digest, in_invoke ? record::kRequired : record::kRequired.hex(32));
    field("purpose", &purpose, record::kIfSet);
    field("slot", &slot, record::kIfSet);
    field("preimage", &preimage);
  }
};

struct SigningResult {
  std::string signature = {};
  std::optional<std::string> undecodable = {};   // what a success had instead of a signature
  std::optional<std::string> commitments = {};   // hex strings with commas between them
  std::optional<std::int64_t> recovery_id = {};  // as the signer gave it
  void fields(record::FieldVisitor& field) {
    field("signature", &signature, record::kIfSet.hex(64));
    field("undecodable", &undecodable, record::kIfSet);
    field("commitments", &commitments, record::kIfSet);
    field("recovery_id", &recovery_id, record::kIfSet.not_negative());
  }
};

}  // namespace roulette::chaos::workload::signing

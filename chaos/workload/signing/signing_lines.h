// What signing adds to the lines of history.ndjson, and its own record (docs/reference/records.md,
// "Records").
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/record/fields.h"
#include "chaos/record/run_files.h"

namespace roulette::chaos::workload::signing {

// The cause of a hold (record::OwnDelay): the client sent nothing but conflicts to a signer
// that failed them.
inline constexpr std::string_view kHeldRequests = "requests";
// Likewise, at every URL: a fault waited for the requests in flight.
inline constexpr std::string_view kHeldForGap = "gap";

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

// Only with `real_messages`. All is in hex, and a list has commas between its items.
struct SignedMessage {
  std::string bytes = {};
  std::string inner = {};         // what the message covers only through a hash
  std::string cosignatures = {};  // the further signatures of a multisig
  void fields(record::FieldVisitor& field) {
    field("message", &bytes, record::kIfSet.hex());
    field("inner", &inner, record::kIfSet);
    field("cosignatures", &cosignatures, record::kIfSet);
  }
};

struct SigningResult {
  std::string signature = {};
  std::optional<std::string> undecodable = {};   // what a success had instead of a signature
  std::optional<std::string> commitments = {};   // hex strings with commas between them
  std::optional<std::int64_t> recovery_id = {};  // as the signer gave it
  SignedMessage message = {};
  std::string job = {};                           // the last state of a job that was not signed
  std::optional<std::int64_t> load_percent = {};  // to which this 429 lowered the load
  void fields(record::FieldVisitor& field) {
    field("job", &job, record::kIfSet);
    field("load_percent", &load_percent, record::kIfSet.not_negative());
    field("signature", &signature, record::kIfSet.hex(64));
    field("undecodable", &undecodable, record::kIfSet);
    field("commitments", &commitments, record::kIfSet);
    field("recovery_id", &recovery_id, record::kIfSet.not_negative());
    message.fields(field);
  }
};

// Only in a series of runs: the signatures of earlier ones that share a nonce or a slot with this.
inline constexpr record::RecordFile kEarlierSignaturesRecord{"state/earlier-signatures.ndjson",
                                                             "roulette-signatures"};

// A line of that record, and of the files that the series keeps.
struct SeriesSignature {
  static constexpr std::string_view kKind = "signature";
  std::string run = {};  // the name of its folder
  std::string preimage = {}, signature = {}, commitments = {};
  std::optional<std::int64_t> slot = {};
  SignedMessage message = {};
  void fields(record::FieldVisitor& field) {
    field("run", &run);
    field("preimage", &preimage);
    field("signature", &signature, record::kRequired.hex(64));
    field("commitments", &commitments, record::kIfSet);
    field("slot", &slot, record::kIfSet);
    message.fields(field);
  }
};

// Likewise, after the signatures.
struct SeriesTotals {
  static constexpr std::string_view kKind = "totals";
  std::uint64_t compared = 0;                  // signatures of earlier runs
  std::optional<std::int64_t> next_slot = {};  // the lowest that no run has requested
  std::optional<std::int64_t> standbys = {};   // the fewest URLs that did not sign when a run began
  std::vector<std::string> served = {};        // the URLs that have signed in any run
  // The last status of each URL before a run's first fault, while it had never signed. 0: no
  // answer.
  std::vector<std::int64_t> standby_statuses = {};
  void fields(record::FieldVisitor& field) {
    field("compared", &compared);
    field("next_slot", &next_slot, record::kIfSet);
    field("standbys", &standbys, record::kIfSet.not_negative());
    field("served", &served, record::kIfSet);
    field("standby_statuses", &standby_statuses, record::kIfSet);
  }
};

}  // namespace roulette::chaos::workload::signing

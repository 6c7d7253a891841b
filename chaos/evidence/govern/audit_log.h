// The audit log of a governance folder: who did what, each entry signed by who did it and chained
// to the one before.
//
// Invariant: an entry is on the disk before its act takes place, and only acts that the rules allow
// are written (governance_state.h). Whoever removes, adds, moves or alters an entry is found by
// read_log(), which names the line; entries cut off at the end are found by whoever keeps a later
// one: each bundle, and each signature of an approver. A file is read and written whole.

//   {"format":"roulette-audit","version":1}
//   {"entry":{"act","at","facts","number","previous","who"},"signature":"<128 hex>"}
//
// `previous`: SHA-256 of the line before, without its line feed. Signed is kSigned and the text of
// `entry`. Keys are in order, without blanks: an entry has one spelling.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/evidence/govern/actor.h"
#include "chaos/evidence/govern/governance_state.h"
#include "common/base/result.h"
#include "common/crypto/ed25519.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence::govern {

inline constexpr std::string_view kLogHeading = R"({"format":"roulette-audit","version":1})";
inline constexpr std::string_view kSigned = "quorum-roulette/audit\n";
inline constexpr std::size_t kMostLogBytes = std::size_t{64} << 20;
inline constexpr std::size_t kLongestEntry = std::size_t{64} << 10;
inline constexpr std::int64_t kClockSlackS = 300;  // by which two correct clocks may differ

[[nodiscard]] std::string utc_text(std::int64_t unix_s);  // "2026-03-31 09:30:00 UTC"
// SHA-256 in hex; empty where there is no such file.
[[nodiscard]] std::string file_digest(const std::filesystem::path& path);

struct Reading {
  std::vector<AuditEntry> entries;
  GovernanceState state;              // what they add up to, up to the first finding
  std::vector<std::string> findings;  // "audit.ndjson:7: entry 6 is missing"
  // Behind the last line feed: of an entry that a crash cut off, whose act never took place.
  std::size_t torn_bytes = 0;
  // "SHA256:..." of its first entry, which names the people: whose log it is. Empty without one.
  [[nodiscard]] std::string fingerprint() const;
};
[[nodiscard]] Reading read_log(std::string_view text);

struct Written {
  AuditEntry entry;
  std::string log;  // whole, up to this entry
  GovernanceState state;
};
// The facts of an act, given what the log says now. An error of it is the act's refusal.
using MakeFacts = std::function<Result<json>(const GovernanceState& state)>;
[[nodiscard]] MakeFacts fixed_facts(json facts);  // that do not depend on the log
// Preflight, with why, when the rules do not allow it, the log is damaged or cannot be written.
// `then`: the act itself, where nobody else may write before it is done.
[[nodiscard]] Result<Written> write_entry(const Actor& actor, std::string_view act,
                                          const MakeFacts& facts,
                                          const std::function<Status()>& then = {});

// The same for whoever has his key elsewhere: the text of the next entry, to be signed behind
// kSigned, and then added, which is Preflight when another one came between.
[[nodiscard]] Result<std::string> draft_entry(const Actor& actor,
                                              const crypto::Ed25519PublicKey& key,
                                              std::string_view act, const MakeFacts& facts);
[[nodiscard]] Result<Written> add_signed_entry(const Actor& actor, const std::string& text,
                                               ByteSpan signature,
                                               const std::function<Status()>& then = {});

// Whether it would be written.
[[nodiscard]] Status may_write(const Actor& actor, std::string_view act, const MakeFacts& facts);

// As write_entry() leaves it. Preflight for a folder that is none.
[[nodiscard]] Result<std::string> log_text(const std::filesystem::path& folder);
// The same, and Preflight for a log that has a finding.
[[nodiscard]] Result<std::string> intact_log_text(const std::filesystem::path& folder);
// Begins one in a folder without any; its first entry holds the people.
[[nodiscard]] Status create_log(const Actor& actor, const People& people);

// As the log would write it. For those who make one by hand.
[[nodiscard]] Result<std::string> entry_line(const json& entry, const crypto::Ed25519Key& key);

}  // namespace roulette::chaos::evidence::govern

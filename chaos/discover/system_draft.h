// An experiment file on somebody's own system to begin with, out of what is known of that system.
//
// Invariant: whatever is given, the text is a valid file (docs/schemas/system.schema.json): what is
// not known stands there as an example, and `roulette run --dry-run` says that it is not found.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace roulette::chaos {

struct DraftPart {
  std::string name;                // part_name() of anything
  std::vector<std::string> notes;  // comments above it
  std::vector<std::string> lines;  // YAML: "container: payout-db"
};

struct SystemDraft {
  std::string title = "The payout service is killed after a broadcast, before it records it";
  std::vector<std::string> notes;  // comments at the file's head, behind how it is run
  std::string rpc = "127.0.0.1:18443", cookie = "/home/me/.bitcoin/regtest/.cookie";
  std::vector<std::string> chain_notes;
  std::vector<DraftPart> parts;            // none: an example
  std::string service = "127.0.0.1:8080";  // where payments are asked for
  std::vector<std::string> faults;         // YAML, each in one line; none: a kill at a broadcast
  std::uint32_t duration_s = 30;
};

[[nodiscard]] std::string system_file(const SystemDraft& draft);

// What a part may be called, nearest to `text`: "payout_db.1" is payout-db-1.
[[nodiscard]] std::string part_name(std::string_view text);

// The same, with a number appended if a part of `draft` has that name.
[[nodiscard]] std::string unused_part_name(std::string_view text, const SystemDraft& draft);

// Text as a YAML value that means just this text.
[[nodiscard]] std::string yaml_text(const std::string& text);

}  // namespace roulette::chaos

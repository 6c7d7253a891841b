// A first experiment file for a user's own payout service or signer, from what is known about it.
//
// Invariant: whatever is given, the text fits docs/schemas/system.schema.json. What is not known
// appears as an example, which `roulette run --dry-run` reports as missing. A signer's file never
// has a `test_key`: only the user can declare that a key guards nothing of value.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace roulette::chaos::cli {

// Scripts edit a draft by its keys under `extensions`, so the short form must be asked for.
enum class DraftForm : std::uint8_t { Long, Short };

struct DraftPart {
  std::string name;                // part_name() of anything
  std::vector<std::string> notes;  // comments above it
  std::vector<std::string> lines;  // YAML: "container: payout-db"
};

// Of a draft with parts in pods.
struct DraftCluster {
  std::string context;  // empty: there is none
  bool needs_agent = false;
  std::uint32_t most_victims = 1;  // pods that one fault hits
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
  DraftCluster cluster;
};

[[nodiscard]] std::string system_file(const SystemDraft& draft, DraftForm form = DraftForm::Long);

struct SigningDraft {
  std::vector<std::string> notes;      // comments at the head of the file
  std::vector<DraftPart> members;      // none: three examples
  std::vector<std::string> addresses;  // "127.0.0.1:7001", one for each member
  DraftCluster cluster = {};
};

[[nodiscard]] std::string signing_file(SigningDraft draft, DraftForm form = DraftForm::Long);

// What the user must edit in that file before it can run.
inline constexpr std::string_view kSigningEdits =
    "edit the parts, the quorum and the request, and set `test_key`";

// What a part may be called, nearest to `text`: "payout_db.1" is payout-db-1.
[[nodiscard]] std::string part_name(std::string_view text);

// The same, with a number appended if a part of `draft` has that name.
[[nodiscard]] std::string unused_part_name(std::string_view text, const SystemDraft& draft);

// As the schema has the names of pods, containers and namespaces.
[[nodiscard]] bool can_be_kubernetes_name(const std::string& name);
// Why no part can be in this namespace; empty if one can.
[[nodiscard]] std::string namespace_defect(const std::string& name);

// Text as a YAML value that means just this text.
[[nodiscard]] std::string yaml_text(const std::string& text);

}  // namespace roulette::chaos::cli

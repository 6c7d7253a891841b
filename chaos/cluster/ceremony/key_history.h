// The ceremonies of one key, and what they prove (docs/cluster/keys.md).
//
// Invariant: a history holds only parsed public values. No file is copied into it.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/evidence/statement.h"
#include "common/crypto/key_proof.h"
#include "common/runtime/restore_receipt.h"

namespace roulette::chaos::cluster {

inline constexpr std::uint32_t kMaxShareEpoch = 10'000;
inline constexpr std::size_t kMaxKeyHistoryBytes = std::size_t{32} << 20;

struct KeyHistory {
  crypto::PubKey33 key{};
  std::map<std::uint32_t, crypto::KeyProof> ceremonies;  // by share epoch; 1 is the generation
  std::set<runtime::RestoreReceipt> restores;
  std::set<std::uint32_t> configured_epochs;  // of the signers whose configuration was found
};

// From the files below a folder. Preflight if there is no ceremony, or one that does not verify.
[[nodiscard]] Result<KeyHistory> collect_ceremonies(const std::filesystem::path& folder);

[[nodiscard]] std::string key_history_json(const KeyHistory& history);  // ceremonies.json
// Corrupt for any text that key_history_json() does not write; Preflight for a later version.
[[nodiscard]] Result<KeyHistory> read_key_history(std::string_view text);

struct ProvenHistory {
  evidence::TestResults results;   // inconclusive if a share epoch has no ceremony
  std::vector<std::string> lines;  // for people: the key, then each event
  std::size_t renewals = 0;        // that have a ceremony
};
// Checks every signature. Corrupt, with the first ceremony or receipt that does not verify.
[[nodiscard]] Result<ProvenHistory> prove_history(const KeyHistory& history);

}  // namespace roulette::chaos::cluster

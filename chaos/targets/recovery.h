// How the victim of a fault comes back: `recover` in an experiment file.
#pragma once

#include <array>
#include <cstdint>

namespace roulette::chaos::targets {

// Wiped, RolledBack: a signer comes back without its journal, or with the older half of it; what
// the ledger keeps of it then quarantines it for the rest of the run (rule lost-journal). A replica
// comes back without its tables, or with those of when the faults began, and catches up.
// Renewed: a signer's disk is empty. While they keep paying, the others make it a new share of the
// same key and a journal from theirs (docs/cluster/keys.md).
// Restored: a signer's share is gone, with the keys that lead to it, and comes back from a backup
// of its host key and recovery data. Its journal stays.
enum class RecoverHow : std::uint8_t {
  Restart,
  Continue,
  None,
  Wiped,
  RolledBack,
  Renewed,
  Restored
};
inline constexpr std::array kRecoverNames{"restart",     "continue", "none",    "wiped",
                                          "rolled-back", "renewed",  "restored"};

[[nodiscard]] constexpr const char* recover_name(RecoverHow how) {
  return kRecoverNames.at(static_cast<std::size_t>(how));
}

// Whether data is taken from the victim before it is restarted.
[[nodiscard]] constexpr bool takes_records(RecoverHow how) {
  return how == RecoverHow::Wiped || how == RecoverHow::RolledBack || how == RecoverHow::Renewed ||
         how == RecoverHow::Restored;
}

// How Kubernetes is asked to stop a pod, which it then replaces.
enum class PodRemoval : std::uint8_t { Evict, Delete };

struct Recover {
  RecoverHow how = RecoverHow::Restart;
  std::uint32_t after_ms = 500;
  bool keeps_down = false;  // no supervisor may restart the killed victim before the run does
};

}  // namespace roulette::chaos::targets

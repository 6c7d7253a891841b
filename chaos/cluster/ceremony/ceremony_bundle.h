// The key ceremonies of a cluster as one signed file: ceremonies.json under the seal of seal.h.
//
// Invariant: the statement is derived again from the members' own signatures.
#pragma once

#include <optional>
#include <string>

#include "chaos/cluster/ceremony/key_history.h"
#include "chaos/evidence/bundle.h"

namespace roulette::chaos::cluster {

[[nodiscard]] Result<ProvenHistory> make_ceremony_bundle(const std::string& folder,
                                                         const std::filesystem::path& file,
                                                         const OperatorKey& key,
                                                         const evidence::Packing& packing);

[[nodiscard]] bool is_ceremony_bundle(const evidence::UnpackedRecords& bundle);

struct CeremonyVerification {
  evidence::Verification bundle;         // without the members that describe a run
  std::optional<ProvenHistory> history;  // set if the bundle is consistent
};
// An Error for the format of a later release.
[[nodiscard]] Result<CeremonyVerification> verify_ceremony_bundle(
    const evidence::UnpackedRecords& unpacked, const evidence::Requirements& required);

}  // namespace roulette::chaos::cluster

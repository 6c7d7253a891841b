// The variants of an experiment on the cluster: one for each scheme, or those of its `compare:`.
//
// Invariant: what a variant's shape changes is decided in variant_document() and nowhere else.
#pragma once

#include <string>
#include <vector>

#include "chaos/engine/comparison/compare.h"
#include "common/json/json.h"

namespace roulette::chaos::cluster {

// What variant_document() derives from a shape:
//   scheme    any threshold: signers and threshold as in the file (or 5 and 3 where the file's own
//             scheme has none); all signers: as many as the file has, all of them; one signer: 1.
//   faults    timed ones become the moments that the file's own schedule draws; a victim's number
//             counts modulo the processes that the variant has of its role. Faults at points keep
//             their point; a named victim's number counts likewise. A role without processes has
//             no victim: the fault is left out, and `notes` says so.
//   blast radius  the file's, or what the variant can spare if that is more, at most all of a role:
//             the same faults are injected, and a role that does not survive them is the result.
//   expect    `refusal` where the schedule takes more signers for good than the variant can spare.
//   floor     `settled` as in the file where the variant can spare at least what the file's own
//             cluster can, else 1; `kills` at most what is left of the faults.
//   require   without nonce-never-reused where the scheme has no nonces.
//   stop, steady-state-hypothesis, compare  left out: a stall is measured, no reason to stop.
[[nodiscard]] Result<engine::ComparePlan> plan_variants(const experiment::Experiment& file,
                                                        const std::string& text,
                                                        const std::vector<std::string>& schemes);

// See engine::VariantKind.
[[nodiscard]] json fit_benchmark(json& extension);

}  // namespace roulette::chaos::cluster

// The key ceremonies of a cluster as one signed file: ceremonies.json under the seal of seal.h.
//
// Invariant: the statement is derived again from the members' own signatures.
#pragma once

#include "chaos/evidence/bundle_kind.h"

namespace roulette::chaos::cluster {

[[nodiscard]] evidence::BundleKind ceremony_bundle_kind();

}  // namespace roulette::chaos::cluster

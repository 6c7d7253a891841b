// A comparison as one signed file: compare.json, its views, and the ordinary bundle of each run.
// The runs are numbered variant by variant, each one's steps of the rate first.
//
// Invariant: every figure, rank and verdict is derived again from the runs' records, and must equal
// the stated one. Only one run is unpacked at a time.
#pragma once

#include "chaos/evidence/bundle_kind.h"

namespace roulette::chaos::evidence {

[[nodiscard]] BundleKind comparison_bundle_kind();

}  // namespace roulette::chaos::evidence

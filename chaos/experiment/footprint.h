// The footprint of a run: all that it may do differently from the explored file, as bounds that can
// be compared with those of an approved exploration.
//
// Invariant: two files with the same `basis` differ only in the keys that derived_experiment()
// replaces. Signed audit logs contain footprints, so that of a given file must never change.
//
//   {"basis": SHA-256, "parts": [NAME], "kinds": {KIND: longest duration in ms}, "load": {...}}
#pragma once

#include "chaos/experiment/experiment.h"
#include "chaos/experiment/explore_scope.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {

// Null if the experiment cannot be a run of an exploration.
[[nodiscard]] json footprint_of(const Experiment& experiment);

// The bounds of every run that explores this file. `scope` is explore_scope() of it.
[[nodiscard]] json footprint_of(const Experiment& explored, const ExploreScope& scope);

}  // namespace roulette::chaos::experiment

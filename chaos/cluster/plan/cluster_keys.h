// Reads the cluster's keys of an experiment file, and gives them their defaults.
//
// It refuses nothing: the schema comes before it, and cluster_checks.h after it.
#pragma once

#include "chaos/experiment/subject_plan.h"

namespace roulette::chaos::cluster {

[[nodiscard]] experiment::SubjectKind cluster_kind();

}  // namespace roulette::chaos::cluster

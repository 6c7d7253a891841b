// How a file with `system` is read, and SystemPlan as a SubjectPlan. Its cast is in schedule.cpp,
// and its outline in outline.cpp.
#pragma once

#include "chaos/experiment/subject_plan.h"

namespace roulette::chaos::experiment {

[[nodiscard]] const SubjectKind& own_system_kind();

}  // namespace roulette::chaos::experiment

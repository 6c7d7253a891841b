// What the files of this folder give to the registry.
#pragma once

#include "chaos/explore/cell_source.h"
#include "chaos/judge/fault_claims.h"

namespace roulette::chaos::fault::procedure {

void register_procedure_faults(experiment::Registry& registry);
void register_upgrade_faults(experiment::Registry& registry);

// The claims `procedures-complete` and `removed-members-excluded`.
void state_procedure_claims(const judge::RunRecords& records,
                            const judge::FirstSuccess& first_success, judge::Assessment& out);
// The claim `builds-work-together`.
void state_build_claims(const judge::RunRecords& records, const judge::FirstSuccess& first_success,
                        judge::Assessment& out);

[[nodiscard]] explore::CellSource procedure_cells();

}  // namespace roulette::chaos::fault::procedure

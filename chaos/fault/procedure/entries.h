// What the files of this folder give to the registry.
#pragma once

#include "chaos/explore/cell_source.h"
#include "chaos/judge/fault_claims.h"
#include "chaos/judge/quorum_claims.h"

namespace roulette::chaos::fault::procedure {

void register_procedure_faults(experiment::Registry& registry);
void register_upgrade_faults(experiment::Registry& registry);

// The claims `procedures-complete` and `removed-members-excluded`.
void state_procedure_claims(const judge::RunRecords& records,
                            const judge::FirstSuccess& first_success, judge::Assessment& out);
[[nodiscard]] std::vector<judge::Resharing> resharings_in(const judge::RunRecords& records);
// Adds the URLs of removed members, and a probe that needs each member after the last resharing.
void complete_resharings(const experiment::Experiment& written, json& extension);
// The claim `builds-work-together`.
void state_build_claims(const judge::RunRecords& records, const judge::FirstSuccess& first_success,
                        judge::Assessment& out);

[[nodiscard]] explore::CellSource procedure_cells();

}  // namespace roulette::chaos::fault::procedure

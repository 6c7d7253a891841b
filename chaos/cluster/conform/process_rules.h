// The rules that show only when a signer is stopped, restarted, or its disk misbehaves. Their texts
// are in signer_rules.cpp.
#pragma once

#include "chaos/cluster/conform/examiner.h"

namespace roulette::chaos::cluster::conform::rules {

// Must cause the signer's first restart: a later start may sync what the first one did not.
void record_before_share(Examiner& exam);
void bindings_survive(Examiner& exam);
void new_epoch(Examiner& exam);
void drains(Examiner& exam);
void stops_without_journal(Examiner& exam);
// Judges the nonces of all rules before it as well.
void fresh_nonces(Examiner& exam);
// Leaves the signer quarantined. Without a process, only one way to get there is tried.
void quarantine(Examiner& exam);

}  // namespace roulette::chaos::cluster::conform::rules

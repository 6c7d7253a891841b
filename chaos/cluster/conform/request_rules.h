// The rules that show in a signer's answers. Each is tried before and after a restart;
// those that take a shape are tried with every shape. Their texts are in signer_rules.cpp.
#pragma once

#include "chaos/cluster/conform/examiner.h"

namespace roulette::chaos::cluster::conform::rules {

void greeting(Examiner& exam);
void journal_check_first(Examiner& exam);
void coordinators_only(Examiner& exam);
void nonce_pool(Examiner& exam);
void journal_head(Examiner& exam, InputShape shape);
void signs_payments(Examiner& exam, InputShape shape);
void nonce_signs_once(Examiner& exam, InputShape shape);
void nonce_of_connection(Examiner& exam, InputShape shape);
void one_outpoint(Examiner& exam, InputShape shape);
void one_withdrawal(Examiner& exam, InputShape shape);
void own_group(Examiner& exam, InputShape shape);
void well_formed(Examiner& exam, InputShape shape);
void own_limits(Examiner& exam, InputShape shape);
void asked_by_client(Examiner& exam, InputShape shape);

}  // namespace roulette::chaos::cluster::conform::rules

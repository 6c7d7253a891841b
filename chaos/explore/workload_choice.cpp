// Chooses the WorkloadCells of an experiment's workload: see workload_cells.h.
#include "chaos/experiment/system_plan.h"
#include "chaos/explore/workload_cells.h"
#include "chaos/workload/payments/explore/payment_cells.h"
#include "chaos/workload/signing/explore/signing_cells.h"

namespace roulette::chaos::explore {

WorkloadCells workload_cells(const experiment::Experiment& explored) {
  return explored.system->signing ? workload::signing::signing_cells(explored)
                                  : workload::payments::payment_cells(explored);
}

}  // namespace roulette::chaos::explore

// See latency.h.
#include "chaos/judge/latency.h"

#include <algorithm>
#include <utility>

#include "chaos/base/stats/quantile.h"
#include "chaos/fault/fault_kind.h"
#include "chaos/judge/fault_proof.h"

namespace roulette::chaos::judge {
namespace {

void add_recovery(const FaultRecord& fault, std::map<std::string, Recoveries>& out) {
  const fault::FaultKind* kind = fault::find_fault(fault.signal);
  if (!fault.fired || (kind != nullptr && kind->effect == fault::FaultEffect::Workload)) return;
  if (fault.ready_us)
    out[fault.role].ms.push_back(Wait{fault.sent_us, *fault.ready_us}.ms());
  else if (kind != nullptr && kind->ends_victim() && fault.recover != "none")
    ++out[fault.role].away;
}

}  // namespace

PhaseSamples samples_by_phase(const Events& events, const std::vector<Wait>& waits) {
  const Phases phases = phases_of(events);
  PhaseSamples out;
  for (const Wait& wait : waits) {
    if (!phases.baseline || wait.start_us < *phases.baseline) continue;
    if (phases.drain && wait.start_us >= *phases.drain) continue;
    const bool disturbed =
        phases.disturbed && std::max(wait.start_us, wait.end_us) >= *phases.disturbed;
    (disturbed ? out.disturbed : out.undisturbed)
        .push_back({wait.start_us, wait.ms(), wait.unanswered});
  }
  return out;
}

Quantiles quantiles(const std::vector<double>& values) {
  const auto at = [&](double share) { return stats::quantile(values, share); };
  return {values.size(), at(0.50), at(0.95), at(0.99), at(1)};
}

Quantiles quantiles_of(const std::vector<Sample>& samples) {
  std::vector<double> values;
  values.reserve(samples.size());
  for (const Sample& sample : samples) values.push_back(sample.value);
  Quantiles out = quantiles(values);
  for (const Sample& sample : samples) out.unanswered += sample.unanswered ? 1 : 0;
  return out;
}

std::vector<Interval> stalls_between(const std::vector<Interval>& waiting,
                                     const std::vector<std::int64_t>& successes_us) {
  struct Change {
    int clients = 0;
    bool success = false;
  };
  std::map<std::int64_t, Change> changes;
  for (const std::int64_t at_us : successes_us) changes[at_us].success = true;
  for (const Interval& wait : waiting) {
    ++changes[wait.from].clients;
    --changes[wait.to].clients;
  }
  std::vector<Interval> out;
  int clients = 0;
  std::int64_t from_us = 0;
  for (const auto& [at_us, change] : changes) {
    const bool ends = change.success || clients + change.clients <= 0;
    if (clients > 0 && ends) out.push_back({from_us, at_us});
    if (clients <= 0 || ends) from_us = at_us;
    clients += change.clients;
  }
  return out;
}

std::map<std::string, Recoveries> recoveries(const RunRecords& records) {
  std::map<std::string, Recoveries> out;
  for (const FaultRecord& fault : records.faults) add_recovery(fault, out);
  return out;
}

std::map<std::string, Recoveries> recoveries_from_outages(const RunRecords& records) {
  std::map<std::string, Recoveries> out;
  for (const FaultRecord& fault : records.faults) {
    if (!takes_nothing_down(fault)) add_recovery(fault, out);
  }
  return out;
}

}  // namespace roulette::chaos::judge

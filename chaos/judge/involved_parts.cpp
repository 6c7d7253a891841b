// See involved_parts.h.
#include "chaos/judge/involved_parts.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>
#include <vector>

#include "chaos/experiment/client_plan.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/judge/fault_proof.h"
#include "chaos/judge/own_system.h"

namespace roulette::chaos::judge {
namespace {

// A proven fault on a part while no other fault was in effect, so what happened then is its doing.
struct LoneOutage {
  const FaultRecord* fault = nullptr;
  Interval time;  // from the signal until the part was ready, or the load ended

  // In which the part is known not to have run. Empty for a network fault.
  [[nodiscard]] Interval absence() const {
    const std::int64_t from = fault->reaped_us.value_or(time.from);
    return {from, hits_network(*fault) ? from : fault->restarted_us.value_or(from)};
  }
};

class PartEvidence {
 public:
  explicit PartEvidence(const RunRecords& records) : records_(records) { find_lone_outages(); }

  std::set<std::string> involved(const Rows<ClientRequest>& requests) && {
    for (const experiment::PartPlan& part : plan_.parts) {
      if (experiment::is_quorum_member(plan_, part.name) || plan_.workload->is_witness(part))
        out_.insert(part.name);
    }
    add_part_at(plan_.workload->witness_url());
    add_senders();
    for (const experiment::TapPlan& tap : plan_.taps) add_by_tap(tap);
    if (requests) requests([this](const ClientRequest& one) { weigh_request(one); });
    add_servers();
    if (!failed_in_baseline_) out_.merge(failing_);
    std::erase_if(out_, [&](const auto& name) { return part_named(records_, name) == nullptr; });
    return std::move(out_);
  }

 private:
  void find_lone_outages() {
    std::vector<LoneOutage> all;
    for (const FaultRecord& fault : records_.faults) {
      if (!fault.fired) continue;
      const std::int64_t end_us =
          takes_nothing_down(fault) ? fault.sent_us : phases_.drain.value_or(fault.sent_us);
      all.push_back({&fault, {fault.sent_us, fault.ready_us.value_or(end_us)}});
    }
    std::ranges::sort(all, {}, [](const LoneOutage& one) { return one.time.from; });
    std::int64_t busy_until_us = INT64_MIN;
    for (std::size_t i = 0; i < all.size(); ++i) {
      const auto& [fault, time] = all[i];
      const bool alone =
          busy_until_us < time.from && (i + 1 == all.size() || time.to < all[i + 1].time.from);
      if (alone && fault->counts() && !takes_nothing_down(*fault)) outages_.push_back(all[i]);
      busy_until_us = std::max({busy_until_us, time.from, time.to});
    }
    baseline_ = {phases_.baseline.value_or(0), all.empty() ? kForever : all.front().time.from};
  }

  // The last one that began before this time; null if none did.
  [[nodiscard]] const LoneOutage* outage_before(std::int64_t t_us) const {
    const auto next = std::ranges::upper_bound(outages_, t_us, {},
                                               [](const LoneOutage& one) { return one.time.from; });
    return next == outages_.begin() ? nullptr : &*std::prev(next);
  }

  void add_part_at(const std::string& url) {
    if (url.empty()) return;
    if (const experiment::PartPlan* part = experiment::part_at(plan_, url)) out_.insert(part->name);
  }

  // At a system call, a part is its own sender, whatever it was doing.
  void add_senders() {
    for (const FaultRecord& fault : records_.faults) {
      if (!fault.counts() || !experiment::parse_tap_point(fault.point)) continue;
      out_.insert(fault.sender);
      if (fault.role == experiment::kReceiver) out_.insert(fault.victim);
    }
  }

  // Its two ends, and a part without which it fell silent.
  void add_by_tap(const experiment::TapPlan& tap) {
    std::optional<std::int64_t> last_us;
    std::int64_t usual_gap_us = 0;  // the longest before the first fault
    for (const TapSeen& seen : records_.taps) {
      if (seen.tap != tap.name) continue;
      if (last_us && baseline_.contains(*last_us, seen.t_us))
        usual_gap_us = std::max(usual_gap_us, seen.t_us - *last_us);
      else if (last_us && usual_gap_us > 0)
        weigh_silence({*last_us, seen.t_us}, usual_gap_us);
      last_us = std::max(last_us.value_or(seen.t_us), seen.t_us);
    }
    if (!last_us) return;
    add_part_at("http://" + tap.to);
    out_.insert(tap.beside);
  }

  // The silence must end with the part's return, because a hold of blocks can cause one too.
  void weigh_silence(const Interval& silence, std::int64_t usual_gap_us) {
    const LoneOutage* outage = outage_before(silence.to);
    if (outage == nullptr || !outage->fault->ready_us) return;
    const Interval absence = outage->absence();
    if (silence.from <= absence.from && silence.to >= absence.from + 2 * usual_gap_us &&
        silence.to >= absence.to && silence.to <= outage->time.to + usual_gap_us)
      out_.insert(outage->fault->victim);
  }

  void weigh_request(const ClientRequest& request) {
    const bool failed = !request.answered || request.status >= 500 || request.outcome == "unknown";
    if (failed && baseline_.contains(request.invoked_us, request.answered_us))
      failed_in_baseline_ = true;
    const LoneOutage* outage = outage_before(request.answered_us);
    if (outage == nullptr || request.answered_us > outage->time.to) return;
    if (failed)
      failing_.insert(outage->fault->victim);
    else if (outage->absence().contains(request.invoked_us, request.answered_us))
      answered_without_.emplace(request.coordinator.str(), outage->fault->victim);
  }

  // An address that answered while the part did not run is not that part's, whatever `ready` says.
  void add_servers() {
    const experiment::ClientPlan& client = plan_.workload->client_plan();
    const std::vector<std::string> endpoints = experiment::endpoint_names(client);
    for (std::size_t number = 0; number < client.steps(); ++number) {
      const experiment::RequestStep& step = client.step(number);
      if (step.urls.empty() || !step.unix_socket.empty()) continue;
      for (std::size_t i = 0; i < endpoints.size(); ++i) {
        const experiment::PartPlan* part = experiment::part_at(plan_, step.url_at(i));
        if (part != nullptr && !answered_without_.contains({endpoints[i], part->name}))
          out_.insert(part->name);
      }
    }
  }

  const RunRecords& records_;
  const experiment::SystemPlan& plan_ = *records_.experiment.system;
  const Phases phases_ = phases_of(records_.log());
  Interval baseline_;                // from the start of the load until the first fault
  std::vector<LoneOutage> outages_;  // in the order of time
  std::set<std::string> failing_;    // parts during whose outage a request failed
  bool failed_in_baseline_ = false;
  std::set<std::pair<std::string, std::string>> answered_without_;  // an endpoint, and a part
  std::set<std::string> out_;
};

}  // namespace

std::set<std::string> involved_parts(const RunRecords& records,
                                     const Rows<ClientRequest>& requests) {
  return PartEvidence(records).involved(requests);
}

}  // namespace roulette::chaos::judge

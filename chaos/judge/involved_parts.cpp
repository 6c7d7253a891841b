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
#include "chaos/judge/own_delays.h"
#include "chaos/judge/own_system.h"
#include "chaos/record/ready_port.h"

namespace roulette::chaos::judge {
namespace {

constexpr std::int64_t kStartUpUs = 5'000'000;  // that a part may need after it counts as ready
constexpr std::int64_t kUnusual = 3;            // times the longest wait or gap without a fault
constexpr std::size_t kLeastGaps = 8;           // fewer do not show what is usual

// The messages of one name at one tap.
struct MessageFlow {
  std::optional<std::int64_t> last_us;
  std::int64_t usual_gap_us = 0;  // the longest before the first fault
  std::size_t gaps = 0;           // before the first fault
};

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
  PartEvidence(const RunRecords& records, std::int64_t hold_us)
      : records_(records), hold_us_(hold_us) {
    find_lone_outages();
  }

  std::set<std::string> involved(const Rows<ClientRequest>& requests,
                                 const WitnessReplies& witness) && {
    for (const Interval& answer : witness.answers) {
      weigh_witness_answer(answer);
      weigh_witness_wait(answer);
    }
    for (const Interval& silence : witness.silences) weigh_witness_silence(silence);
    for (const experiment::PartPlan& part : plan_.parts) {
      if (experiment::is_quorum_member(plan_, part.name) || runs_witness(part))
        out_.insert(part.name);
    }
    add_part_at(plan_.workload->witness_url());
    add_senders();
    if (requests) requests([this](const ClientRequest& one) { weigh_request(one); });
    for (const experiment::TapPlan& tap : plan_.taps) add_by_tap(tap);
    add_servers();
    add_awaited();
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
      if (fault.counts()) hit_[fault.victim][fault.sent_us] = all.back().time.to;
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

  // By its program. Its address counts in add_part_at(), and only if no other part has it too.
  [[nodiscard]] bool runs_witness(experiment::PartPlan part) const {
    part.ready.clear();
    return plan_.workload->is_witness(part);
  }

  // Only in the first half of an absence: its end is recorded late for a part on another machine.
  void weigh_witness_answer(const Interval& answer) {
    const LoneOutage* outage = outage_before(answer.from);
    if (outage == nullptr) return;
    const Interval absence = outage->absence();
    const bool is_gone = outage->fault->reaped_us && stays_down(*outage->fault);
    const std::int64_t end_us = is_gone ? outage->time.to : absence.to;
    if (answer.from > absence.from && answer.to < absence.from + (end_us - absence.from) / 2)
      not_witness_.insert(outage->fault->victim);
  }

  // A paused or cut-off witness lets a question wait instead of failing.
  void weigh_witness_wait(const Interval& answer) {
    const LoneOutage* outage = outage_before(answer.to);
    if (outage == nullptr) return;
    const Interval& time = outage->time;
    const Interval waited{std::max(answer.from, time.from), std::min(answer.to, time.to)};
    const std::int64_t least_us = std::max(kLeastWaitUs, (time.to - time.from) / 2);
    if (waited.from < waited.to && waited.to - waited.from - delays_.stalled_us(waited) >= least_us)
      silenced_witness_.insert(outage->fault->victim);
  }

  // Its first question may have been under way when the fault came.
  void weigh_witness_silence(const Interval& silence) {
    const LoneOutage* outage = outage_before(std::min(silence.to, silence.from + kLeastWaitUs));
    if (outage != nullptr && silence.from <= outage->time.to)
      silenced_witness_.insert(outage->fault->victim);
  }

  // Any part can name the witness's address as its `ready`. One that no fault hit is believed,
  // since it only adds to the parts that were not tested.
  [[nodiscard]] bool only_names_witness(const experiment::PartPlan& part) const {
    const std::string url = plan_.workload->witness_url();
    if (url.empty() || &part != experiment::part_at(plan_, url)) return false;
    return hit_.contains(part.name) &&
           (not_witness_.contains(part.name) || !silenced_witness_.contains(part.name));
  }

  void add_part_at(const std::string& url) {
    const experiment::PartPlan* part = url.empty() ? nullptr : experiment::part_at(plan_, url);
    if (part != nullptr && !only_names_witness(*part)) out_.insert(part->name);
  }

  // It had the listening socket, or it is a container and the address has its name.
  [[nodiscard]] bool owns_address(const experiment::PartPlan& part) const {
    const std::optional<experiment::HostPort> place = experiment::split_address(part.ready);
    if (part.target.is_container && place && place->host == part.name) return true;
    return std::ranges::any_of(records_.part_events, [&part](const PartEvent& seen) {
      return seen.event == record::kOwnsReadyPort && seen.part == part.name;
    });
  }

  // Any part can name a server's address too. If it was hit, the records must show that the address
  // is its own, or that its fault held a request up. Older records name no owner.
  [[nodiscard]] bool only_names_server(const experiment::PartPlan& part) const {
    if (records_.folder_version < FolderVersion::WithNodeFacts) return false;
    if (!hit_.contains(part.name) || owns_address(part)) return false;
    const auto held_up = held_up_us_.find(part.name);
    return held_up == held_up_us_.end() || held_up->second <= kUnusual * usual_wait_us_.value_or(0);
  }

  // At a system call, a part is its own sender, whatever it was doing.
  void add_senders() {
    for (const FaultRecord& fault : records_.faults) {
      if (!fault.counts() || !experiment::parse_tap_point(fault.point)) continue;
      out_.insert(fault.sender);
      if (fault.role == experiment::kReceiver) out_.insert(fault.victim);
    }
  }

  // Its two ends, and a part without which one of its messages stopped.
  void add_by_tap(const experiment::TapPlan& tap) {
    std::map<std::string, MessageFlow> flows;
    for (const TapSeen& seen : records_.taps) {
      if (seen.tap != tap.name) continue;
      MessageFlow& flow = flows[seen.method.str()];
      if (flow.last_us && baseline_.contains(*flow.last_us, seen.t_us)) {
        flow.usual_gap_us = std::max(flow.usual_gap_us, seen.t_us - *flow.last_us);
        flow.gaps += seen.answer ? 0 : 1;
      } else if (flow.last_us && flow.gaps >= kLeastGaps) {
        weigh_silence({*flow.last_us, seen.t_us}, flow.usual_gap_us);
      }
      flow.last_us = std::max(flow.last_us.value_or(seen.t_us), seen.t_us);
    }
    if (flows.empty()) return;
    const std::string url = "http://" + tap.to;
    const experiment::PartPlan* server = experiment::part_at(plan_, url);
    if (server != nullptr && !only_names_server(*server)) add_part_at(url);
    out_.insert(tap.beside);
  }

  // The messages flowed until the part's death, stayed away although the load went on, and came
  // back with the part. If they came back only after the workload's hold, that may be the cause.
  void weigh_silence(const Interval& silence, std::int64_t usual_gap_us) {
    const LoneOutage* outage = outage_before(silence.to);
    if (outage == nullptr || !outage->fault->ready_us || !first_request_us_.contains(outage))
      return;
    const Interval absence = outage->absence();
    const std::int64_t late_us = silence.to - outage->time.to;
    if (silence.from <= absence.from && silence.from >= outage->time.from - 2 * usual_gap_us &&
        silence.to >= first_request_us_.at(outage) + kUnusual * usual_gap_us &&
        silence.to >= absence.to && late_us <= kStartUpUs + usual_gap_us &&
        (hold_us_ == 0 || late_us < hold_us_ / 2))
      out_.insert(outage->fault->victim);
  }

  // A queue, a retrying proxy or a paused server lets a request wait instead of failing.
  void weigh_wait(const ClientRequest& request) {
    if (baseline_.contains(request.invoked_us, request.answered_us))
      usual_wait_us_ =
          std::max(usual_wait_us_.value_or(0), request.answered_us - request.invoked_us);
    const LoneOutage* outage = outage_before(request.invoked_us);
    if (outage == nullptr || request.invoked_us < outage->absence().from) return;
    first_request_us_.emplace(outage, request.invoked_us);
    const std::int64_t back_us = outage->absence().to;
    if (request.answered_us < back_us) return;
    std::int64_t& waited_us = waited_us_[outage->fault->victim];
    waited_us = std::max(waited_us, back_us - request.invoked_us);
  }

  void add_awaited() {
    for (const auto& [part, waited_us] : waited_us_) {
      if (usual_wait_us_ && waited_us > std::max(kLeastWaitUs, kUnusual * *usual_wait_us_))
        out_.insert(part);
    }
  }

  // Unlike weigh_wait(), also for a network fault, and for a request that was under way.
  void weigh_hold_up(const ClientRequest& request) {
    const LoneOutage* outage = outage_before(request.answered_us);
    if (outage == nullptr) return;
    const Interval waited{std::max(request.invoked_us, outage->time.from),
                          std::min(request.answered_us, outage->time.to)};
    if (waited.to - waited.from < kLeastWaitUs) return;
    const std::int64_t waited_us = waited.to - waited.from - delays_.stalled_us(waited);
    if (waited_us < kLeastWaitUs) return;
    std::int64_t& longest_us = held_up_us_[outage->fault->victim];
    longest_us = std::max(longest_us, waited_us);
  }

  // Also while several parts were down: a closed port is the doing of the one that serves it.
  void weigh_closed_port(const ClientRequest& request) {
    if (!request.not_sent) return;
    for (const auto& [part, ends_us] : hit_) {
      const auto next = ends_us.upper_bound(request.answered_us);
      if (next != ends_us.begin() && request.invoked_us < std::prev(next)->second)
        closed_without_.emplace(request.coordinator.str(), part);
    }
  }

  void weigh_request(const ClientRequest& request) {
    weigh_wait(request);
    weigh_hold_up(request);
    weigh_closed_port(request);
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
        if (part == nullptr || answered_without_.contains({endpoints[i], part->name})) continue;
        if (closed_without_.contains({endpoints[i], part->name}) || !only_names_server(*part))
          add_part_at(step.url_at(i));
      }
    }
  }

  const RunRecords& records_;
  const std::int64_t hold_us_;
  const experiment::SystemPlan& plan_ = *records_.experiment.system;
  const Phases phases_ = phases_of(records_.log());
  const OwnDelays delays_{records_.log()};
  Interval baseline_;                // from the start of the load until the first fault
  std::vector<LoneOutage> outages_;  // in the order of time
  std::set<std::string> failing_;    // parts during whose outage a request failed
  bool failed_in_baseline_ = false;
  std::optional<std::int64_t> usual_wait_us_;  // the longest for a response before the first fault
  std::map<std::string, std::int64_t> waited_us_;               // the longest for a part's restart
  std::map<const LoneOutage*, std::int64_t> first_request_us_;  // after the part was gone
  std::set<std::pair<std::string, std::string>> answered_without_;  // an endpoint, and a part
  std::set<std::pair<std::string, std::string>> closed_without_;    // likewise
  // By victim and time: when each proven fault was over.
  std::map<std::string, std::map<std::int64_t, std::int64_t>> hit_;
  std::map<std::string, std::int64_t> held_up_us_;  // the longest wait within a part's lone outage
  std::set<std::string> not_witness_;               // parts without which the witness answered
  std::set<std::string> silenced_witness_;          // parts during whose outage it did not
  std::set<std::string> out_;
};

}  // namespace

std::set<std::string> involved_parts(const RunRecords& records, const Rows<ClientRequest>& requests,
                                     std::int64_t hold_us, const WitnessReplies& witness) {
  return PartEvidence(records, hold_us).involved(requests, witness);
}

}  // namespace roulette::chaos::judge

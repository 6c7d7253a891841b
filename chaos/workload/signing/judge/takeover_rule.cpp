// Whether a standby that takes over knows which slots are used: see signing_rules.h.
#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "chaos/judge/fault_proof.h"
#include "chaos/workload/signing/judge/signing_rules.h"

namespace roulette::chaos::workload::signing {
namespace {

constexpr int kGatewayTimeout = 504;
constexpr std::int64_t kShortestTimeoutUs = 1'000'000;  // a quicker error is taken as final

// Whether the URL refused that slot or a later one before it signed in this time; nothing if it did
// not sign. A standby may refuse everything, so a refusal of a new slot cancels the earlier ones,
// unless the URL `shares_member` with another that has got that far.
std::optional<bool> refuses_first(const SigningHistory& history, const std::string& endpoint,
                                  const judge::Interval& time, std::int64_t last_slot,
                                  bool shares_member) {
  std::int64_t refused_us = judge::kForever, used_slot = last_slot;
  for (const SignRequest& request : history.sent_in(time)) {
    const Digest& digest = history.digests[request.digest];
    if (request.coordinator.str() != endpoint) {
      if (shares_member && request.valid)
        used_slot = std::max(used_slot, digest.slot.value_or(used_slot));
      continue;
    }
    if (request.valid) return refused_us <= request.invoked_us;
    if (request.outcome != "refused") continue;
    if (digest.purpose == "conflict" && digest.slot >= last_slot)
      refused_us = std::min(refused_us, request.answered_us);
    else if (digest.purpose != "conflict" && digest.slot > used_slot)
      refused_us = judge::kForever;
  }
  return std::nullopt;
}

// A moment after which another member may lead: a fault of members was sent, or they were gone.
struct Handover {
  std::int64_t t_us = 0;
  std::set<std::string> down;  // members
};

// In the order of time.
std::vector<Handover> handovers_of(const SigningHistory& history) {
  std::vector<const judge::FaultRecord*> faults;
  std::map<std::uint64_t, judge::Interval> stops;  // by fault
  for (const judge::FaultRecord& fault : history.faults) {
    if (!takes_part_down(fault) || !is_member(history.plan().quorum, history.part_of(fault.victim)))
      continue;
    faults.push_back(&fault);
    judge::Interval& stop =
        stops.try_emplace(fault.fault_id, judge::Interval{fault.sent_us, 0}).first->second;
    stop.from = std::min(stop.from, fault.sent_us);
    if (!judge::keeps_running(fault)) stop.to = std::max(stop.to, fault.reaped_us.value_or(0));
  }
  std::set<std::int64_t> times_us;
  for (const auto& [id, stop] : stops) times_us.insert({stop.from, std::max(stop.from, stop.to)});
  std::ranges::stable_sort(faults, {}, [&](const auto* one) { return stops[one->fault_id].from; });
  std::vector<Handover> out;
  std::vector<const judge::FaultRecord*> lasting;
  auto next = faults.begin();
  for (const std::int64_t t_us : times_us) {
    for (; next != faults.end() && stops[(*next)->fault_id].from <= t_us; ++next)
      lasting.push_back(*next);
    std::erase_if(lasting, [t_us](const auto* one) { return one->ready_us.value_or(t_us) < t_us; });
    Handover& handover = out.emplace_back(Handover{t_us, {}});
    for (const judge::FaultRecord* one : lasting)
      handover.down.insert(history.part_of(one->victim));
  }
  return out;
}

// The URLs that sign, and that may lead to another member after it. A member may forward requests
// to the leader, so its own URL is among them, unless it is down.
std::vector<std::string> forwarding_urls(const SigningHistory& history, const Handover& handover,
                                         const std::set<std::string>& standbys) {
  const QuorumPlan& quorum = history.plan().quorum;
  if (quorum.parts.size() < handover.down.size() + quorum.threshold) return {};
  const auto is_down = [&](const std::string& member) { return handover.down.contains(member); };
  std::vector<std::string> out;
  for (const auto& [endpoint, times_us] : history.signed_us) {
    const auto own = history.endpoint_members.find(endpoint);
    if (history.has_one_endpoint() || own == history.endpoint_members.end() ||
        (!standbys.contains(endpoint) && std::ranges::none_of(own->second, is_down)))
      out.push_back(endpoint);
  }
  return out;
}

// What the clients knew at a time, which must not decrease.
class SlotSweep {
 public:
  explicit SlotSweep(const SigningHistory& history) : history_(history) {}

  void advance(std::int64_t t_us) {
    for (const SignRequest& request : history_.sent_in({std::exchange(now_us_, t_us), t_us})) {
      if (request.valid || (!request.not_sent && request.outcome != "refused" &&
                            history_.digests[request.digest].purpose != "conflict"))
        open_.push_back(&request);
    }
    for (const SignRequest* request : open_) {
      if (request->valid && request->answered_us < t_us)
        last_slot_ = std::max(last_slot_, history_.digests[request->digest].slot);
    }
    std::erase_if(open_, [&](const SignRequest* request) {
      return history_.digests[request->digest].slot < last_slot_ ||
             (request->answered_us < t_us && !may_be_queued(*request, {t_us, t_us}));
    });
  }

  // The highest that was signed.
  [[nodiscard]] std::optional<std::int64_t> last_slot() const { return last_slot_; }

  // Whether a request for that slot or a later one was in flight or queued there. A standby may
  // have signed it, also if the answer was lost, and then refuses every lower slot.
  [[nodiscard]] bool has_open_request(const std::string& endpoint) const {
    return std::ranges::any_of(
        open_, [&](const SignRequest* one) { return one->coordinator.str() == endpoint; });
  }

 private:
  const SigningHistory& history_;
  std::int64_t now_us_ = 0;
  std::optional<std::int64_t> last_slot_;
  std::vector<const SignRequest*> open_;
};

// The time before each of `faults`, from the start of the one before it.
judge::Interval time_before(const std::vector<judge::Interval>& faults, std::size_t i) {
  return {i == 0 ? 0 : faults[i - 1].from, faults[i].from};
}

judge::Finding no_refusal_at(const std::string& endpoint) {
  return {"standby-did-not-refuse", {{"endpoint", endpoint}}};
}

// A URL that forwards may lead to another standby each time, so it needs a refusal each time.
std::optional<judge::Finding> forwarding_doubt(const SigningHistory& history,
                                               const std::vector<judge::Interval>& faults) {
  const std::vector<Handover> handovers = handovers_of(history);
  SlotSweep sweep(history);
  std::set<std::string> standbys;
  std::size_t begun = 0;  // of `faults`
  for (std::size_t i = 0; i < handovers.size(); ++i) {
    const judge::Interval after{handovers[i].t_us,
                                i + 1 < handovers.size() ? handovers[i + 1].t_us : judge::kForever};
    for (; begun < faults.size() && faults[begun].from <= after.from; ++begun)
      standbys = standbys_in(history, time_before(faults, begun));
    sweep.advance(after.from);
    const std::optional<std::int64_t> last_slot = sweep.last_slot();
    if (!last_slot) continue;
    for (const std::string& endpoint : forwarding_urls(history, handovers[i], standbys)) {
      if (!refuses_first(history, endpoint, after, *last_slot, true).value_or(true))
        return no_refusal_at(endpoint);
      if (sweep.has_open_request(endpoint))
        return judge::Finding("request-crossed-takeover", {{"endpoint", endpoint}});
    }
  }
  return std::nullopt;
}

// One refusal at a standby's own URL is enough, because it may take over after the run has stopped
// waiting.
std::optional<judge::Finding> own_url_doubt(const SigningHistory& history,
                                            const std::vector<judge::Interval>& faults) {
  SlotSweep sweep(history);
  std::map<std::string, bool> has_refused;  // by URL that took over
  for (std::size_t i = 0; i < faults.size(); ++i) {
    const judge::Interval after{faults[i].from,
                                i + 1 < faults.size() ? faults[i + 1].from : judge::kForever};
    sweep.advance(after.from);
    const std::optional<std::int64_t> last_slot = sweep.last_slot();
    if (!last_slot) continue;
    for (const std::string& endpoint : standbys_in(history, time_before(faults, i))) {
      if (const auto refused = refuses_first(history, endpoint, after, *last_slot, false))
        has_refused[endpoint] = has_refused[endpoint] || *refused;
    }
  }
  for (const auto& [endpoint, refused] : has_refused) {
    if (!refused) return no_refusal_at(endpoint);
  }
  return std::nullopt;
}

// The faults at points, by when they reached them.
std::multimap<std::int64_t, std::uint64_t> reached_points(const SigningHistory& history) {
  std::multimap<std::int64_t, std::uint64_t> out;
  for (const judge::FaultRecord& fault : history.faults) {
    if (fault.fired && fault.has_hit)
      out.emplace(fault.reached_us.value_or(fault.sent_us), fault.fault_id);
  }
  return out;
}

// Conflicts go ahead of all requests, so one of them may reach a fault's point first.
std::optional<judge::Finding> point_doubt(const SigningHistory& history) {
  std::int64_t since_us = 0, open_until_us = 0;  // of the conflicts so far
  bool is_conflict = false;                      // the last request
  for (const auto& [reached_us, fault_id] : reached_points(history)) {
    for (const SignRequest& request :
         history.sent_in({std::exchange(since_us, reached_us), reached_us})) {
      if (request.not_sent) continue;
      is_conflict = history.digests[request.digest].purpose == "conflict";
      if (is_conflict) open_until_us = std::max(open_until_us, request.answered_us);
    }
    if (is_conflict || open_until_us >= reached_us)
      return judge::Finding("fault-hit-conflict", {{"fault", fault_id}});
  }
  return std::nullopt;
}

}  // namespace

bool has_separate_quorums(const SigningHistory& history) {
  return history.plan().quorum.threshold <= history.plan().quorum.parts.size() / 2;
}

std::set<std::string> standbys_in(const SigningHistory& history, const judge::Interval& time) {
  std::set<std::string> out, signing;
  for (const SignRequest& request : history.sent_in(time)) {
    if (request.answered) (request.valid ? signing : out).insert(request.coordinator.str());
  }
  std::erase_if(out, [&](const std::string& name) { return signing.contains(name); });
  return out;
}

bool may_be_queued(const SignRequest& request, const judge::Interval& stop) {
  if (request.valid || request.not_sent || request.outcome == "refused") return false;
  const std::int64_t from_us =
      request.answered_us < stop.from ? request.invoked_us : std::max(request.invoked_us, stop.to);
  return request.status == kGatewayTimeout || request.answered_us - from_us >= kShortestTimeoutUs;
}

// If two quorums share no member, nobody refuses for a standby that has not learnt the slots.
void check_takeovers(const SigningHistory& history, judge::Findings& findings) {
  if (!has_separate_quorums(history)) return;
  const std::vector<judge::Interval> faults = fault_times(history);
  std::optional<judge::Finding> doubt = forwarding_doubt(history, faults);
  if (!doubt && !history.has_one_endpoint()) doubt = own_url_doubt(history, faults);
  if (!doubt) doubt = failback_doubt(history);
  if (!doubt) doubt = point_doubt(history);
  if (doubt) findings.inconclusive(*doubt);
}

}  // namespace roulette::chaos::workload::signing

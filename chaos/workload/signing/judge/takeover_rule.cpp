// Whether a standby that takes over knows which slots are used: see signing_rules.h.
#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "chaos/workload/signing/judge/signing_rules.h"

namespace roulette::chaos::workload::signing {
namespace {

// The URLs that answered in this time, and signed nothing.
std::set<std::string> standbys_in(const SigningHistory& history, const judge::Interval& time) {
  std::set<std::string> out, signing;
  for (const SignRequest& request : history.sent_in(time)) {
    if (request.answered) (request.valid ? signing : out).insert(request.coordinator.str());
  }
  std::erase_if(out, [&](const std::string& name) { return signing.contains(name); });
  return out;
}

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

// Whether a request was in flight at the URL when this time ended, and was not refused. A standby
// may have signed it, also if the answer was lost, and then refuses every lower slot.
bool has_crossing_request(const SigningHistory& history, const std::string& endpoint,
                          const judge::Interval& before) {
  return std::ranges::any_of(history.sent_in(before), [&](const SignRequest& request) {
    return request.answered_us >= before.to && !request.not_sent && request.outcome != "refused" &&
           history.digests[request.digest].purpose != "conflict" &&
           request.coordinator.str() == endpoint;
  });
}

// The URLs that sign, and that may lead to another member after the faults that began in this time.
// A member may forward requests to the leader, so its own URL is among them, unless it was hit.
std::vector<std::string> forwarding_urls(const SigningHistory& history, const judge::Interval& time,
                                         const std::set<std::string>& standbys) {
  const QuorumPlan& quorum = history.plan().quorum;
  std::set<std::string> down;
  for (const judge::FaultRecord& fault : history.faults) {
    if (fault.sent_us >= time.from && fault.sent_us < time.to && takes_part_down(fault) &&
        is_member(quorum, history.part_of(fault.victim)))
      down.insert(history.part_of(fault.victim));
  }
  if (down.empty() || down.size() == quorum.parts.size()) return {};
  const auto is_down = [&down](const std::string& member) { return down.contains(member); };
  std::vector<std::string> out;
  for (const auto& [endpoint, times_us] : history.signed_us) {
    const auto own = history.endpoint_members.find(endpoint);
    if (history.has_one_endpoint() || own == history.endpoint_members.end() ||
        (!standbys.contains(endpoint) && std::ranges::none_of(own->second, is_down)))
      out.push_back(endpoint);
  }
  return out;
}

}  // namespace

// With a threshold of 1, no other member refuses for a standby that has not learnt the slots. One
// refusal at its own URL is enough, because it may take over after the run has stopped waiting. A
// URL that forwards may lead to another standby each time, so it needs one after each fault.
void check_takeovers(const SigningHistory& history, judge::Findings& findings) {
  if (history.plan().quorum.threshold > 1 || history.plan().quorum.parts.size() == 1) return;
  const auto doubt = [&findings](const std::string& name) {
    findings.inconclusive({"standby-did-not-refuse", {{"endpoint", name}}});
  };
  const std::vector<judge::Interval> faults = fault_times(history);
  std::optional<std::int64_t> last_slot;
  std::map<std::string, bool> has_refused;  // by URL that took over
  for (std::size_t i = 0; i < faults.size(); ++i) {
    const judge::Interval before{i == 0 ? 0 : faults[i - 1].from, faults[i].from};
    const judge::Interval after{before.to,
                                i + 1 < faults.size() ? faults[i + 1].from : judge::kForever};
    for (const SignRequest& request : history.sent_in(before)) {
      if (request.valid && request.answered_us < before.to)
        last_slot = std::max(last_slot, history.digests[request.digest].slot);
    }
    if (!last_slot) continue;
    const std::set<std::string> standbys = standbys_in(history, before);
    for (const std::string& endpoint : forwarding_urls(history, after, standbys)) {
      if (!refuses_first(history, endpoint, after, *last_slot, true).value_or(true))
        return doubt(endpoint);
      if (has_crossing_request(history, endpoint, before))
        return findings.inconclusive({"request-crossed-takeover", {{"endpoint", endpoint}}});
    }
    if (history.has_one_endpoint()) continue;
    for (const std::string& endpoint : standbys) {
      if (const auto refused = refuses_first(history, endpoint, after, *last_slot, false))
        has_refused[endpoint] = has_refused[endpoint] || *refused;
    }
  }
  for (const auto& [endpoint, refused] : has_refused) {
    if (!refused) return doubt(endpoint);
  }
}

}  // namespace roulette::chaos::workload::signing

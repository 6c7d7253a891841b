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
// not sign. A standby may refuse everything, so a refusal of a new slot cancels the earlier ones.
std::optional<bool> refuses_first(const SigningHistory& history, const std::string& endpoint,
                                  const judge::Interval& time, std::int64_t last_slot) {
  std::int64_t refused_us = judge::kForever;
  for (const SignRequest& request : history.sent_in(time)) {
    if (request.coordinator.str() != endpoint) continue;
    if (request.valid) return refused_us <= request.invoked_us;
    const Digest& digest = history.digests[request.digest];
    if (request.outcome != "refused") continue;
    if (digest.purpose == "conflict" && digest.slot >= last_slot)
      refused_us = std::min(refused_us, request.answered_us);
    else if (digest.purpose != "conflict" && digest.slot > last_slot)
      refused_us = judge::kForever;
  }
  return std::nullopt;
}

// Whether the faults that began in this time took some members down, and left another to take over.
bool leaves_successor(const SigningHistory& history, const judge::Interval& time) {
  const QuorumPlan& quorum = history.plan().quorum;
  std::set<std::string> down;
  for (const judge::FaultRecord& fault : history.faults) {
    if (fault.sent_us >= time.from && fault.sent_us < time.to && takes_part_down(fault) &&
        is_member(quorum, history.part_of(fault.victim)))
      down.insert(history.part_of(fault.victim));
  }
  return !down.empty() && down.size() < quorum.parts.size();
}

}  // namespace

// With a threshold of 1, no other member refuses for a standby that has not learnt the slots. One
// refusal for each URL is enough, because it may take over after the run has stopped waiting. The
// only URL may lead to another standby each time, so it needs one after each fault of a member.
void check_takeovers(const SigningHistory& history, judge::Findings& findings) {
  if (history.plan().quorum.threshold > 1 || history.plan().quorum.parts.size() == 1) return;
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
    if (history.has_one_endpoint()) {
      const std::string endpoint = history.requests[0].coordinator.str();
      if (leaves_successor(history, after) &&
          !refuses_first(history, endpoint, after, *last_slot).value_or(true))
        has_refused[endpoint] = false;
      continue;
    }
    for (const std::string& endpoint : standbys_in(history, before)) {
      if (const std::optional<bool> refused = refuses_first(history, endpoint, after, *last_slot))
        has_refused[endpoint] = has_refused[endpoint] || *refused;
    }
  }
  for (const auto& [endpoint, refused] : has_refused) {
    if (!refused)
      return findings.inconclusive({"standby-did-not-refuse", {{"endpoint", endpoint}}});
  }
}

}  // namespace roulette::chaos::workload::signing

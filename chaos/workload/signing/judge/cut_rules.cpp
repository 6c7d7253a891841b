// What a network cut leaves in doubt about a signer: see signing_rules.h.
//
// Invariant: nothing here is a violation, because the records do not show every path between the
// members.
#include <algorithm>
#include <map>
#include <vector>

#include "chaos/judge/fault_proof.h"
#include "chaos/judge/network_cuts.h"
#include "chaos/judge/own_system.h"
#include "chaos/workload/signing/judge/signing_rules.h"

namespace roulette::chaos::workload::signing {
namespace {

// A proven cut between its victims and all other parts.
struct Split {
  judge::Interval time;
  judge::NameSet victims, peers;
  [[nodiscard]] bool faces(const std::string& name) const {
    return peers.empty() || peers.contains(name);
  }
};
using Splits = std::map<std::uint64_t, Split>;  // by fault

Splits splits_of(const SigningHistory& history) {
  Splits out;
  for (const judge::FaultRecord& fault : history.faults) {
    if (!fault.counts() || !judge::has_effect(fault, fault::FaultEffect::Cuts) ||
        judge::part_named(history, fault.victim) == nullptr)
      continue;
    Split& split = out[fault.fault_id];
    split.time = {fault.sent_us, fault.restarted_us.value_or(0)};
    split.victims.insert(fault.victim);
    for (const std::string& peer : fault.seen.list("peers")) split.peers.insert(peer);
  }
  for (const experiment::PartPlan& part : history.experiment.system->parts) {
    std::erase_if(out, [&](const auto& one) {
      return !one.second.victims.contains(part.name) && !one.second.faces(part.name);
    });
  }
  return out;
}

// The members that could work on the digest, in groups that reached each other and the clients.
std::map<std::vector<bool>, judge::NameSet> groups_for(const SigningJudgement& judged,
                                                       const Splits& splits, const Digest& digest) {
  std::map<std::vector<bool>, judge::NameSet> out;
  for (const std::string& member : judged.history.plan().quorum.parts) {
    bool is_out = std::ranges::any_of(judged.timeline, [&](const Stretch& one) {
      return one.time.from <= digest.sent_us && one.absent.contains(member) &&
             digest.until_us < one.absent.at(member);
    });
    std::vector<bool> sides;
    for (const auto& [id, split] : splits) {
      if (!split.time.contains(digest.sent_us, digest.until_us)) continue;
      sides.push_back(split.victims.contains(member));
      is_out = is_out || (sides.back() && split.faces(experiment::kClient));
    }
    if (!is_out) out[sides].insert(member);
  }
  return out;
}

bool reached_quorum(const SigningJudgement& judged, const Splits& splits, const Digest& digest) {
  const SigningHistory& history = judged.history;
  const auto asked = history.endpoint_members.find(history.requests[*digest.signed_by].coordinator);
  return std::ranges::any_of(groups_for(judged, splits, digest), [&](const auto& group) {
    const auto is_in_group = [&](const std::string& one) { return group.second.contains(one); };
    return group.second.size() >= history.plan().quorum.threshold &&
           (asked == history.endpoint_members.end() ||
            std::ranges::any_of(asked->second, is_in_group));
  });
}

// A member that is cut at one tap, or from some peers, may still be part of a quorum. The tap of a
// member that every signature needs counts like a relay, unless a signature has bypassed it.
bool may_have_left_quorum(const SigningJudgement& judged, const judge::FaultRecord& cut) {
  const QuorumPlan& quorum = judged.history.plan().quorum;
  const auto signed_us = judged.history.next_signature_us(cut.reaped_us.value_or(cut.sent_us));
  const bool is_bypassed = signed_us && *signed_us < cut.restarted_us.value_or(judge::kForever);
  const bool cuts_member_at_tap = judged.history.tap_members.contains(cut.victim) &&
                                  (quorum.threshold < quorum.parts.size() || is_bypassed);
  if (!cuts_member_at_tap && cut.seen.list("peers").empty()) return false;
  return std::ranges::any_of(judged.timeline, [&](const Stretch& stretch) {
    return stretch.time.to > cut.sent_us &&
           stretch.time.from < cut.ready_us.value_or(judge::kForever) &&
           quorum.parts.size() - stretch.down.size() < quorum.threshold;
  });
}

// A tap that counts like a relay may in fact carry the traffic of a single member.
bool may_hide_outage(const SigningJudgement& judged, const judge::FaultRecord& cut) {
  const SigningHistory& history = judged.history;
  const QuorumPlan& quorum = history.plan().quorum;
  if (quorum.threshold == quorum.parts.size() ||
      judge::part_named(history, history.part_of(cut.victim)) != nullptr)
    return false;
  const std::int64_t healed_us = cut.restarted_us.value_or(judge::kForever);
  for (const judge::ServiceOutage& outage : judge::outages_after(judged.outages, cut.sent_us)) {
    if (outage.time.from >= healed_us) break;
    const std::int64_t to_us = std::min(outage.time.to, healed_us);
    if (to_us - std::max(outage.time.from, cut.sent_us) > history.outage_limit_us()) return true;
  }
  return false;
}

}  // namespace

void check_signed_with_quorum(const SigningJudgement& judged, judge::Findings& findings) {
  const SigningHistory& history = judged.history;
  const Splits splits = splits_of(history);
  for (const auto& [id, split] : splits) {
    for (const Digest* digest : history.first_sent_in({split.time.from, judge::kForever})) {
      if (digest->sent_us > split.time.to) break;
      if (!digest->signed_by || !split.time.contains(digest->sent_us, digest->until_us) ||
          reached_quorum(judged, splits, *digest))
        continue;
      return findings.inconclusive(
          {"signed-while-cut-off",
           {{"digest", digest->hex},
            {"fault", id},
            {"at", history.ref(history.requests[*digest->signed_by].answer_at)}}});
    }
  }
}

void check_cuts_are_clear(const SigningJudgement& judged, judge::Findings& findings) {
  for (const judge::FaultRecord& fault : judged.history.faults) {
    if (!fault.fired || !judge::has_effect(fault, fault::FaultEffect::Cuts)) continue;
    if (may_have_left_quorum(judged, fault))
      return findings.inconclusive({"quorum-unclear-in-cut", {{"fault", fault.fault_id}}});
    if (may_hide_outage(judged, fault))
      return findings.inconclusive(
          {"outage-in-tap-cut", {{"fault", fault.fault_id}, {"tap", fault.victim}}});
  }
}

}  // namespace roulette::chaos::workload::signing

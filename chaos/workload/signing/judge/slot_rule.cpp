// The invariant `one-signature-per-slot`: see signing_rules.h.
//
// Invariant: after a restart of enough members to sign by themselves, a refusal counts only if it
// was for the last slot, and came before any new signature. A signer that has forgotten everything
// refuses an old slot too, once it has signed a higher one. Each URL that signs again needs one.
#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "chaos/judge/fault_proof.h"
#include "chaos/judge/own_system.h"
#include "chaos/workload/signing/judge/first_attempts.h"
#include "chaos/workload/signing/judge/signing_rules.h"

namespace roulette::chaos::workload::signing {
namespace {

using SignedSlots = std::map<std::int64_t, const Digest*>;  // the first digest of each

constexpr char kSlotMemoryClaim[] = "slots-kept-by-every-member";

bool kills_member(const SigningHistory& history, const judge::FaultRecord& fault) {
  return fault.counts() && takes_part_down(fault) && !judge::keeps_running(fault) &&
         is_member(history.plan().quorum, fault.victim);
}

bool refused_after_kill(const SigningHistory& history, const Digest& signed_first,
                        const SignRequest& refusal) {
  return std::ranges::any_of(history.faults, [&](const judge::FaultRecord& fault) {
    const std::int64_t gone_us = fault.reaped_us.value_or(judge::kForever);
    const std::int64_t from_us = fault.ready_us.value_or(gone_us);
    return kills_member(history, fault) && signed_first.sent_us <= fault.sent_us &&
           refusal.answered_us >= from_us;
  });
}

void report_slot(SigningJudgement& judged, judge::Findings& findings, std::int64_t slot,
                 std::size_t first, std::size_t second) {
  const SigningHistory& history = judged.history;
  const SignRequest &one = history.requests[first], &other = history.requests[second];
  findings.checked();
  judged.violated(findings, {slot_signed_twice(history, slot, one, other),
                             "slot " + std::to_string(slot),
                             "signed for two different digests",
                             {first, second},
                             between(one, other)});
}

SignedSlots signed_slots(SigningJudgement& judged, judge::Findings& findings) {
  const SigningHistory& history = judged.history;
  SignedSlots out;
  for (const Digest* digest : history.wanted) {
    if (!digest->slot || !digest->signed_by) continue;
    const Digest* first = out.emplace(*digest->slot, digest).first->second;
    if (first != digest)
      report_slot(judged, findings, *digest->slot, *first->signed_by, *digest->signed_by);
    // The retry of a real message can differ from it, for example in a time stamp.
    const Hash32& signed_first = history.requests[*digest->signed_by].signed_hash;
    const auto other = std::ranges::find_if(digest->requests, [&](std::size_t number) {
      return history.requests[number].valid && history.requests[number].signed_hash != signed_first;
    });
    if (other != digest->requests.end())
      report_slot(judged, findings, *digest->slot, *digest->signed_by, *other);
  }
  return out;
}

// The members that one fault killed, or several that overlap, and that came back.
struct MemberRestart {
  std::uint64_t fault_id = 0;  // the last one
  std::set<std::string> members;
  std::int64_t first_sent_us = judge::kForever, first_gone_us = judge::kForever;
  std::int64_t gone_us = 0;                   // all of them
  std::int64_t started_us = judge::kForever;  // the first of them, at the earliest
  std::int64_t ready_us = judge::kForever;    // the first of them
  std::int64_t until_us = judge::kForever;    // a member that signing did not wait for is started
};
using MemberRestarts = std::vector<MemberRestart>;

// In the order of time. A probe is left out, because requests wait at its survivors.
MemberRestarts restarts_by_fault(const SigningHistory& history) {
  std::map<std::uint64_t, MemberRestart> by_id;
  for (const judge::FaultRecord& fault : history.faults) {
    if (!kills_member(history, fault) || !fault.probe.empty() || !fault.ready_us) continue;
    const std::int64_t gone_us = fault.reaped_us.value_or(fault.sent_us);
    const bool is_own = judge::part_named(history, fault.victim)->is_started_by_run();
    MemberRestart& restart = by_id[fault.fault_id];
    restart.fault_id = fault.fault_id;
    restart.members.insert(fault.victim);
    restart.first_sent_us = std::min(restart.first_sent_us, fault.sent_us);
    restart.first_gone_us = std::min(restart.first_gone_us, gone_us);
    restart.gone_us = std::max(restart.gone_us, gone_us);
    restart.started_us =
        std::min(restart.started_us, is_own ? fault.restarted_us.value_or(gone_us) : gone_us);
    restart.ready_us = std::min(restart.ready_us, *fault.ready_us);
  }
  MemberRestarts out;
  for (const auto& [id, restart] : by_id) out.push_back(restart);
  std::ranges::stable_sort(out, {}, &MemberRestart::first_gone_us);
  return out;
}

// Each largest set of several faults whose victims were down at the same time.
std::vector<MemberRestarts> overlapping_restarts(const MemberRestarts& by_fault) {
  std::vector<MemberRestarts> out;
  MemberRestarts down;
  for (const MemberRestart& next : by_fault) {
    const auto is_back = [&](const auto& one) { return one.ready_us <= next.first_gone_us; };
    if (down.size() > 1 && std::ranges::any_of(down, is_back)) out.push_back(down);
    std::erase_if(down, is_back);
    down.push_back(next);
  }
  if (down.size() > 1) out.push_back(down);
  return out;
}

// The requests that got a slot signed, in the order in which they were sent.
class SlotProgress {
 public:
  explicit SlotProgress(const SigningHistory& history) : history_(history) {
    for (const SignRequest& request : history.requests) {
      const std::optional<std::int64_t>& slot = history.digests[request.digest].slot;
      if (!request.valid || !slot) continue;
      const Step before = steps_.empty() ? Step{} : steps_.back();
      steps_.push_back({request.invoked_us, std::max(before.latest_answer_us, request.answered_us),
                        std::max(before.highest_slot, *slot)});
    }
  }

  // Without the members that were started only after signing had resumed: nobody could ask them.
  [[nodiscard]] MemberRestart as_one_restart(const MemberRestarts& overlapping) const {
    MemberRestart out;
    out.fault_id = overlapping.back().fault_id;
    out.started_us =
        std::max(std::ranges::min(overlapping, {}, &MemberRestart::started_us).started_us,
                 overlapping.back().first_gone_us);
    const auto next = std::ranges::lower_bound(steps_, out.started_us, {}, &Step::latest_answer_us);
    for (const MemberRestart& one : overlapping) {
      if (next != steps_.end() && one.started_us > next->latest_answer_us) {
        out.until_us = std::min(out.until_us, one.started_us);
        continue;
      }
      out.members.insert(one.members.begin(), one.members.end());
      out.first_sent_us = std::min(out.first_sent_us, one.first_sent_us);
      out.gone_us = std::max(out.gone_us, one.gone_us);
      out.ready_us = std::min(out.ready_us, one.ready_us);
    }
    return out;
  }

  // A signer that is still starting may refuse everything, and so may a gateway in front of it.
  [[nodiscard]] bool is_remembered_after(const MemberRestart& restart) const {
    const auto next =
        std::ranges::lower_bound(steps_, restart.started_us, {}, &Step::latest_answer_us);
    if (next == steps_.begin()) return false;
    const std::int64_t last_slot = std::prev(next)->highest_slot;
    const std::int64_t moved_on_us = next == steps_.end() ? judge::kForever : next->sent_us;
    std::int64_t from_us = restart.started_us;
    std::map<std::string, std::int64_t> refused_us;  // by endpoint
    for (const SignRequest& request : history_.sent_in({restart.gone_us, moved_on_us})) {
      const Digest& digest = history_.digests[request.digest];
      if (request.outcome != "refused" || request.answered_us > moved_on_us) continue;
      const bool may_be_gateway =
          request.status >= 502 && request.status <= 504 && request.answered_us < restart.ready_us;
      if (digest.slot > last_slot && digest.purpose != "conflict") {
        from_us = std::max(from_us, request.invoked_us);
      } else if (digest.slot == last_slot && digest.purpose == "conflict" && !may_be_gateway) {
        std::int64_t& latest_us = refused_us[request.coordinator.str()];
        latest_us = std::max(latest_us, request.answered_us);
      }
    }
    std::erase_if(refused_us, [&](const auto& one) { return one.second < from_us; });
    return !refused_us.empty() && std::ranges::all_of(history_.signed_us, [&](const auto& one) {
      return refused_us.contains(one.first) || !signs_after(restart, one.first);
    });
  }

  // A request for the last slot or a later one, which a gateway may have kept for the restarted
  // members. One at a member's own URL died with that member. Null if there is none.
  [[nodiscard]] const SignRequest* queued_across(const MemberRestart& restart) const {
    const auto next =
        std::ranges::lower_bound(steps_, restart.started_us, {}, &Step::latest_answer_us);
    if (next == steps_.begin()) return nullptr;
    const std::int64_t last_slot = std::prev(next)->highest_slot;
    const std::int64_t from_us = rising_slots_.lower_bound(last_slot)->second;
    for (const SignRequest& request : history_.sent_in({from_us, restart.gone_us})) {
      const Digest& digest = history_.digests[request.digest];
      if (digest.purpose != "conflict" && digest.slot >= last_slot &&
          !history_.endpoint_members.contains(request.coordinator.str()) &&
          may_be_queued(request, {restart.first_sent_us, restart.gone_us}))
        return &request;
    }
    return nullptr;
  }

 private:
  struct Step {
    std::int64_t sent_us = 0;
    std::int64_t latest_answer_us = 0, highest_slot = INT64_MIN;  // of the steps so far
  };

  // Before the next fault.
  [[nodiscard]] bool signs_after(const MemberRestart& restart, const std::string& endpoint) const {
    const auto next =
        std::ranges::upper_bound(faults_, restart.gone_us, {}, &judge::Interval::from);
    const std::int64_t until_us =
        std::min(restart.until_us, next == faults_.end() ? judge::kForever : next->from);
    return history_.last_signature_at(endpoint, until_us) >= restart.started_us;
  }

  const SigningHistory& history_;
  const std::vector<judge::Interval> faults_ = fault_times(history_);
  const std::map<std::int64_t, std::int64_t> rising_slots_ = rising_slots(history_);
  std::vector<Step> steps_;
};

// Returns how many restarts of all members showed that the slots were kept.
std::uint64_t check_restarts(const SigningHistory& history, judge::Findings& findings) {
  const SlotProgress progress(history);
  const QuorumPlan& quorum = history.plan().quorum;
  MemberRestarts restarts = restarts_by_fault(history);
  for (const MemberRestarts& overlapping : overlapping_restarts(restarts))
    restarts.push_back(progress.as_one_restart(overlapping));
  std::uint64_t of_all = 0;
  for (const MemberRestart& restart : restarts) {
    // Nothing could be signed without these members, and they need no others.
    const std::size_t killed = restart.members.size();
    if (killed < quorum.threshold || quorum.parts.size() - killed >= quorum.threshold) continue;
    if (!progress.is_remembered_after(restart)) {
      findings.inconclusive({"last-slot-not-refused", {{"fault", restart.fault_id}}});
      break;
    }
    if (killed < quorum.parts.size()) continue;
    if (const SignRequest* queued = progress.queued_across(restart)) {
      findings.inconclusive(
          {"request-crossed-takeover", {{"endpoint", queued->coordinator.str()}}});
      break;
    }
    ++of_all;
  }
  return of_all;
}

// The highest slot of the run before must be refused before any new one is sent, and again just
// before the first signature, at its URL. With separate quorums, each URL needs such a refusal.
std::optional<judge::Finding> earlier_slot_doubt(const SigningHistory& history) {
  if (!follows_signed_slot(history)) return std::nullopt;
  std::map<std::string, std::int64_t> refused_us;  // by URL, since its last new slot
  std::set<std::string> retried;  // URLs that get conflicts after a refusal: see EarlierSlot
  bool has_refused = false, has_signed = false;
  for (const SignRequest& request : history.requests) {
    const auto& purpose = history.digests[request.digest].purpose;
    const std::string url = request.coordinator.str();
    if (purpose == "conflict") {
      has_refused = has_refused || request.outcome == "refused";
      if (!retried.contains(url)) refused_us.erase(url);
      if (request.outcome == "refused") refused_us.emplace(url, request.answered_us);
      continue;
    }
    if (purpose != "first" || !has_refused) break;
    const auto before = refused_us.extract(url);
    retried.insert(url);
    if (!request.valid) continue;
    if (!before || before.mapped() > request.invoked_us)
      return judge::Finding("member-did-not-refuse", {{"endpoint", url}});
    has_signed = true;
    if (!has_separate_quorums(history)) break;
  }
  if (has_signed) return std::nullopt;
  return judge::Finding("earlier-slot-not-refused");
}

}  // namespace

judge::Finding slot_signed_twice(const SigningHistory& history, std::int64_t slot,
                                 const SignRequest& first, const SignRequest& again) {
  return {"slot-signed-twice",
          {{"slot", slot},
           {"digest", to_hex(again.signed_hash)},
           {"first_digest", to_hex(first.signed_hash)},
           {"first", history.ref(first.answer_at)},
           {"at", history.ref(again.answer_at)}}};
}

bool follows_signed_slot(const SigningHistory& history) {
  return history.series.compared > 0 && !history.requests.empty() &&
         history.digests[history.requests.front().digest].purpose == "conflict";
}

void one_signature_per_slot(SigningJudgement& judged, judge::Findings& findings) {
  const SigningHistory& history = judged.history;
  const SignedSlots first_signed = signed_slots(judged, findings);
  check_earlier_slots(judged, findings);
  if (!history.plan().conflicting_slots)
    return findings.not_exercised({"slots-not-contested"}, "system.signing.conflicting_slots");
  bool contested = false, across_kill = false;
  for (const SignRequest& request : history.requests) {
    const Digest& digest = history.digests[request.digest];
    if (request.outcome != "refused" || !digest.refused || !digest.slot) continue;
    const auto first = first_signed.find(*digest.slot);
    if (first == first_signed.end()) continue;
    findings.checked();
    contested = true;
    across_kill = across_kill || refused_after_kill(history, *first->second, request);
  }
  const bool killed = std::ranges::any_of(history.faults, [&](const judge::FaultRecord& fault) {
    return kills_member(history, fault);
  });
  if (findings.failed()) return;
  if (!contested) return findings.inconclusive({"no-conflict-refused"});
  if (const auto doubt = earlier_slot_doubt(history)) findings.inconclusive(*doubt);
  check_takeovers(history, findings);
  if (const std::uint64_t shown = check_restarts(history, findings))
    judged.out.state(judge::Claim::shown(kSlotMemoryClaim, shown));
  else if (killed && history.plan().quorum.parts.size() > 1)
    judged.waive(kSlotMemoryClaim, "faults", judge::Finding("slot-memory-shared"));
  if (killed && !across_kill) findings.inconclusive({"no-conflict-across-kill"});
}

}  // namespace roulette::chaos::workload::signing

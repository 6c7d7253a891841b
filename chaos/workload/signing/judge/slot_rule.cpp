// The invariant `one-signature-per-slot`: see signing_rules.h.
//
// Invariant: a signer that has forgotten everything refuses an old slot too, once it has signed a
// higher one. So a fault shows that the slots were kept only if it met no request, and the new
// slots after it waited for a refusal of the last one at their URL (slot_conflicts.h).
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

using SignedSlots = std::map<std::int64_t, const Digest*>;  // the first digest of each

constexpr char kSlotMemoryClaim[] = "slots-kept-by-every-member";
constexpr char kSlotsAcrossFaultsClaim[] = "slots-kept-across-faults";
constexpr int kGatewayTimeout = 504;
constexpr std::int64_t kShortestTimeoutUs = 1'000'000;  // a quicker error is taken as final

// Whether two quorums need not share a member.
bool has_separate_quorums(const SigningHistory& history) {
  return history.plan().quorum.threshold <= history.plan().quorum.parts.size() / 2;
}

// Whether the run began with a conflict for the highest slot of the run before it in a series.
bool follows_signed_slot(const SigningHistory& history) {
  return history.series.compared > 0 && !history.requests.empty() &&
         history.digests[history.requests.front().digest].purpose == "conflict";
}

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

// Faults that overlap, other than probes.
struct Change {
  judge::Interval time;
  std::int64_t next_us = judge::kForever;  // when the next fault came
  std::uint64_t fault_id = 0;
  std::set<std::string> down = {}, restarted = {};  // members
  std::int64_t restarted_us = judge::kForever;      // the first of them
  bool has_procedure = false, is_at_point = false;
};

// Those after which the signer may sign without a member that still knows the slots.
std::vector<Change> changes_of(const SigningHistory& history) {
  const QuorumPlan& quorum = history.plan().quorum;
  std::vector<Change> out;
  for (const judge::Interval& time : fault_times(history)) {
    if (!out.empty()) out.back().next_us = time.from;
    out.push_back({time});
  }
  for (const judge::FaultRecord& fault : history.faults) {
    const auto change = std::ranges::lower_bound(out, fault.sent_us, {},
                                                 [](const Change& one) { return one.time.to; });
    if (!fault.counts() || !fault.probe.empty() || change == out.end()) continue;
    const std::string part = history.part_of(fault.victim);
    change->fault_id = fault.fault_id;
    change->has_procedure = change->has_procedure || fault.signal == "procedure";
    change->is_at_point = change->is_at_point || fault.has_hit;
    if (takes_part_down(fault) && is_member(quorum, part)) change->down.insert(part);
    if (!kills_member(history, fault) || !fault.ready_us) continue;
    change->restarted.insert(part);
    change->restarted_us =
        std::min(change->restarted_us, fault.restarted_us.value_or(*fault.ready_us));
  }
  std::erase_if(out, [&](const Change& one) {
    return !one.has_procedure && one.restarted.size() < quorum.threshold &&
           (one.down.empty() || !has_separate_quorums(history));
  });
  return out;
}

// What the requests show at a time, which must not decrease.
class LastSlot {
 public:
  explicit LastSlot(const SigningHistory& history) : history_(history) {}

  // The highest signed slot. Nothing while a request for it or a later one may still arrive.
  [[nodiscard]] std::optional<std::int64_t> settled_at(std::int64_t t_us) {
    for (const SignRequest& request : history_.sent_in({std::exchange(now_us_, t_us), t_us})) {
      const Digest& digest = history_.digests[request.digest];
      if (request.valid) signed_ = std::max(signed_, digest.slot);
      if (digest.purpose == "conflict" || request.not_sent || request.outcome == "refused")
        continue;
      const bool timed_out =
          !request.valid && (request.status == kGatewayTimeout ||
                             request.answered_us - request.invoked_us >= kShortestTimeoutUs);
      if (timed_out || request.answered_us > t_us) open_ = std::max(open_, digest.slot);
    }
    return open_ < signed_ ? signed_ : std::nullopt;
  }

 private:
  const SigningHistory& history_;
  std::int64_t now_us_ = 0;
  std::optional<std::int64_t> signed_, open_;
};

// Whether each signature that could cover a loss had waited for a refusal at its URL.
bool asked_first(const SigningHistory& history, const Change& change, std::int64_t last_slot) {
  const QuorumPlan& quorum = history.plan().quorum;
  const std::size_t survivors = quorum.parts.size() - change.down.size();
  const auto requests = history.sent_in({change.time.from, change.next_us});
  std::map<std::string, std::set<std::int64_t>> refused_us;  // by URL
  for (const SignRequest& request : requests) {
    const Digest& digest = history.digests[request.digest];
    if (digest.purpose == "conflict" && request.outcome == "refused" && digest.slot >= last_slot)
      refused_us[request.coordinator.str()].insert(request.answered_us);
  }
  std::set<std::string> settled;  // URLs that have signed since the change was over
  for (const SignRequest& request : requests) {
    const std::string url = request.coordinator.str();
    if (!request.valid || request.answered_us >= change.next_us || settled.contains(url)) continue;
    // Too few members get new slots without a conflict, and may keep them for the others.
    if (survivors > 0 && survivors < quorum.threshold && request.invoked_us < change.restarted_us &&
        request.answered_us > change.restarted_us)
      return false;
    const auto refusal = refused_us[url].lower_bound(request.invoked_us);
    if (refusal == refused_us[url].end() || *refusal > request.answered_us) return false;
    if (request.invoked_us > change.time.to && !has_separate_quorums(history)) settled.insert(url);
  }
  return !refused_us.empty() && std::ranges::any_of(requests, &SignRequest::valid);
}

// Returns how many restarts of all members showed that the slots were kept.
std::uint64_t check_changes(const SigningJudgement& judged) {
  const SigningHistory& history = judged.history;
  LastSlot last(history);
  std::uint64_t shown = 0, of_all = 0;
  std::optional<judge::Finding> untested;
  for (const Change& change : changes_of(history)) {
    const std::optional<std::int64_t> slot = last.settled_at(change.time.from);
    if (!slot || change.is_at_point) {
      if (!untested) untested = judge::Finding("fault-met-request", {{"fault", change.fault_id}});
    } else if (!asked_first(history, change, *slot)) {
      if (!untested)
        untested = judge::Finding("last-slot-not-refused", {{"fault", change.fault_id}});
    } else {
      ++shown;
      if (change.restarted.size() == history.plan().quorum.parts.size()) ++of_all;
    }
  }
  if (untested)
    judged.waive(kSlotsAcrossFaultsClaim, "faults", *untested);
  else if (shown > 0)
    judged.out.state(judge::Claim::shown(kSlotsAcrossFaultsClaim, shown));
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
  if (const std::uint64_t shown = check_changes(judged))
    judged.out.state(judge::Claim::shown(kSlotMemoryClaim, shown));
  else if (killed && history.plan().quorum.parts.size() > 1)
    judged.waive(kSlotMemoryClaim, "faults", judge::Finding("slot-memory-shared"));
  if (killed && !across_kill) findings.inconclusive({"no-conflict-across-kill"});
}

}  // namespace roulette::chaos::workload::signing

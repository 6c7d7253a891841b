// See signing_cause.h.
#include "chaos/workload/signing/judge/signing_cause.h"

#include <algorithm>
#include <utility>

#include "chaos/fault/fault_kind.h"
#include "chaos/judge/fault_proof.h"
#include "chaos/workload/signing/judge/quorum_timeline.h"

namespace roulette::chaos::workload::signing {
namespace {

// A plain signal ends a process, and leaves its data and its network alone.
bool only_ends_process(const judge::FaultRecord& hit) {
  const fault::FaultKind* kind = fault::find_fault(hit.signal);
  return kind != nullptr && kind->rule_key == fault::RuleKey::Signal && kind->ends_victim() &&
         !kind->watches_writes && (hit.recover == "restart" || hit.recover == "none");
}

bool drops_held_message(const judge::FaultRecord& hit) {
  const fault::FaultKind* kind = fault::find_fault(hit.signal);
  return kind != nullptr && kind->tap_fate == "lost";
}

bool resets_connections(const judge::FaultRecord& hit) {
  const fault::FaultKind* kind = fault::find_fault(hit.signal);
  return kind != nullptr && kind->network == fault::NetworkAction::Reset;
}

std::string mechanism_after_return(const judge::FaultRecord& fault) {
  if (judge::pauses_victim(fault)) return "member-resumed";
  return only_ends_process(fault) ? "member-restarted" : "";
}

std::string mechanism_during_absence(const judge::FaultRecord& fault) {
  if (judge::pauses_victim(fault)) return "member-silent";
  return only_ends_process(fault) ? "member-dead" : "";
}

// If the members share only one part and one tap, that tap is taken to lead to that part.
std::string shared_part_of(const SigningHistory& history, const std::string& victim) {
  std::vector<std::string> parts;
  for (const experiment::PartPlan& part : history.experiment.system->parts) {
    if (!is_member(history.plan().quorum, part.name)) parts.push_back(part.name);
  }
  const auto is_shared = [&history](const experiment::TapPlan& tap) {
    return !history.tap_members.contains(tap.name);
  };
  const auto taps = std::ranges::count_if(history.experiment.system->taps, is_shared);
  return parts.size() == 1 && taps == 1 ? parts.front() : victim;
}

std::string outage_mechanism(const SigningHistory& history, const judge::FaultRecord& fault,
                             std::int64_t missed_us) {
  const bool hits_member = is_member(history.plan().quorum, history.part_of(fault.victim));
  if (drops_held_message(fault))
    return hits_member ? "message-lost" : "message-lost:" + fault.victim;
  if (hits_member) {
    const bool is_back = fault.ready_us.value_or(judge::kForever) <= missed_us;
    return is_back ? mechanism_after_return(fault) : mechanism_during_absence(fault);
  }
  // The members must connect again after either.
  if (resets_connections(fault) || (only_ends_process(fault) && fault.ready_us))
    return "connections-lost:" + shared_part_of(history, fault.victim);
  return "";
}

}  // namespace

SigningCause outage_cause(const SigningHistory& history, std::int64_t from_us) {
  const std::int64_t missed_us = from_us + history.outage_limit_us();
  const judge::FaultRecord* last = nullptr;
  for (const judge::FaultRecord& fault : history.faults) {
    if (!fault.fired || fault.sent_us > missed_us) continue;
    if (last == nullptr || fault.sent_us >= last->sent_us) last = &fault;
  }
  if (last == nullptr) return {};
  const std::int64_t lead_ms = (from_us - last->sent_us) / 1000;
  const std::string when = lead_ms >= 0 ? std::to_string(lead_ms) + " ms before the outage"
                                        : std::to_string(-lead_ms) + " ms into the outage";
  return {outage_mechanism(history, *last, missed_us),
          last->signal + " hit " + last->victim + " " + when +
              ", and was the last fault before the objective was missed"};
}

// A new process has lost more than one that was only paused or cut off, so a restart comes first.
SigningCause rejoin_cause(const std::vector<const judge::FaultRecord*>& returns) {
  if (returns.empty()) return {};
  const auto rank = [](const judge::FaultRecord* one) {
    return std::pair(!judge::keeps_running(*one), one->sent_us);
  };
  const judge::FaultRecord& fault = **std::ranges::max_element(returns, {}, rank);
  const char* how = judge::keeps_running(fault) ? " returned after " : " was restarted after ";
  return {mechanism_after_return(fault),
          fault.victim + how + fault.signal + ", and nothing was signed when it was needed",
          fault.rule};
}

}  // namespace roulette::chaos::workload::signing

// See fault_proof.h.
#include "chaos/judge/fault_proof.h"

#include <algorithm>
#include <utility>

#include "chaos/experiment/part_plan.h"
#include "chaos/experiment/tap_plan.h"
#include "chaos/judge/time_search.h"
#include "chaos/record/fault_line.h"

namespace roulette::chaos::judge {
namespace {

using fault::FaultKind;

// Whether it was sent at all.
std::optional<Finding> send_defect(const FaultRecord& fault) {
  if (!fault.has_proof) return Finding("no-proof");
  if (fault.send_result != 0) return Finding("signal-not-sent", {{"result", fault.send_result}});
  return std::nullopt;
}

// `child`: its victim is a child of the tool.
std::optional<Finding> kind_defect(const FaultRecord& fault, bool child) {
  const FaultKind* kind = fault::find_fault(fault.signal);
  if (kind == nullptr || !(child ? kind->applies_to_cluster() : kind->applies_to_system()))
    return Finding("signal-unknown", {{"signal", fault.signal}});
  const auto defect = kind->defect(fault, {child, fault.role, fault.recover != "none"});
  if (!defect) return std::nullopt;
  Finding out(defect->code);
  if (!defect->doubt.empty()) out.arguments["doubt"] = defect->doubt;
  return out;
}

// A batch is one message with the names of all its methods.
bool names_method(const std::string& methods, const std::string& wanted) {
  return ("," + methods + ",").find("," + wanted + ",") != std::string::npos;
}

// A tap records when it dropped a message.
bool confirmed_by_tap(const RunRecords& records, const FaultRecord& fault, const FaultKind& kind) {
  return kind.tap_fate.empty() ||
         std::ranges::any_of(records.intercepted, [&](const TapSeen& seen) {
           return seen.fate == kind.tap_fate && seen.tap == fault.victim &&
                  seen.t_us == fault.reaped_us;
         });
}

bool was_held_before(const TapSeen& seen, const experiment::TapPoint& point,
                     const FaultRecord& fault) {
  return seen.fate == "held" && seen.tap == point.tap && seen.answer == point.answer &&
         names_method(seen.method, point.method) && seen.t_us <= fault.sent_us;
}

// A message is held for one fault: as many of them as faults that were struck at this point so far.
bool held_for(const RunRecords& records, const FaultRecord& fault) {
  const auto point = experiment::parse_tap_point(fault.point);
  if (!point) return false;
  const auto held = std::ranges::count_if(records.intercepted, [&](const TapSeen& seen) {
    return was_held_before(seen, *point, fault);
  });
  const auto injected =
      std::count_if(records.faults.begin(), records.faults.end(), [&](const FaultRecord& other) {
        return other.fired && other.point == fault.point && other.sent_us <= fault.sent_us;
      });
  return held >= injected;
}

// Null if none is recorded.
const PartEvent* held_call(const RunRecords& records, const FaultRecord& fault) {
  const auto found = std::ranges::find_if(records.part_events, [&](const PartEvent& seen) {
    return seen.event == "call" && seen.fault_id == fault.fault_id && seen.point == fault.point &&
           seen.sequence == fault.hit_sequence && seen.t_us <= fault.sent_us;
  });
  return found == records.part_events.end() ? nullptr : &*found;
}

// Older records do not say which message was held for the fault. It was not later than the last.
std::optional<Finding> lateness_defect(const RunRecords& records, const FaultRecord& fault) {
  if (takes_nothing_down(fault)) return std::nullopt;
  std::int64_t held_us = 0;
  if (const PartEvent* call = held_call(records, fault)) {
    held_us = call->t_us;
  } else if (const auto point = experiment::parse_tap_point(fault.point)) {
    for (const TapSeen& seen : records.intercepted) {
      if (was_held_before(seen, *point, fault)) held_us = std::max(held_us, seen.t_us);
    }
  }
  const std::int64_t late_us =
      fault.sent_us - std::min(held_us, fault.reached_us.value_or(held_us));
  if (late_us <= fault::kLatestAfterPoint.us) return std::nullopt;
  return Finding("fault-too-late",
                 {{"late_ms", late_us / 1000}, {"limit_ms", fault::kLatestAfterPoint.us / 1000}});
}

// A wipe or a rollback must have changed files while the part was dead. That a rollback found the
// files of its copy unchanged has its own code, because a correct part may write nothing.
std::optional<Finding> disk_defect(const RunRecords& records, const FaultRecord& fault) {
  if (fault.recover != "wiped" && fault.recover != "rolled-back") return std::nullopt;
  const PartEvent *copy = nullptr, *change = nullptr;
  for (const PartEvent& seen : records.part_events) {
    if (seen.part != fault.victim) continue;
    if (seen.event == "copied" && seen.t_us < fault.sent_us) copy = &seen;
    if (seen.event == fault.recover && seen.fault_id == fault.fault_id &&
        seen.t_us >= fault.reaped_us.value_or(kForever) &&
        seen.t_us <= fault.restarted_us.value_or(0) && (change == nullptr || seen.files > 0))
      change = &seen;
  }
  const bool wipes = fault.recover == "wiped";
  if (change != nullptr && change->files > 0 && (wipes || copy != nullptr)) return std::nullopt;
  if (change != nullptr && !wipes && copy != nullptr && copy->files > 0)
    return Finding("nothing-to-roll-back");
  return Finding("data-not-changed", {{"recover", fault.recover}});
}

// The victims of the fault before it must have been down from its start until its end.
std::optional<Finding> restart_defect(const RunRecords& records, const FaultRecord& fault) {
  bool down = false;
  for (const FaultRecord& crash : records.faults) {
    if (crash.fault_id + 1 != fault.fault_id) continue;
    down = crash.fired && crash.sent_us <= fault.sent_us &&
           crash.restarted_us.value_or(kForever) >= fault.ready_us.value_or(kForever);
    if (!down) break;
  }
  if (down) return std::nullopt;
  return Finding("victim-not-down");
}

// What the tool's own log does not tell of it at that time.
std::optional<Finding> unlogged_moment(const RunRecords& records, const FaultRecord& fault,
                                       const FaultKind& kind) {
  constexpr std::int64_t kSlackUs = 250'000;  // between what happened and its line
  const std::pair<std::string, std::optional<std::int64_t>> due[] = {
      {"sent", fault.sent_us},
      {"reaped", fault.reaped_us},
      {"restarted", fault.restarted_us},
      {kind.last_moment, fault.ready_us}};
  for (const auto& moment : due) {
    if (moment.first.empty() || !moment.second) continue;
    // The tap's own record proves when it dropped a message. A busy tool hears of that later.
    const bool may_be_late = !kind.tap_fate.empty() && moment.first == "reaped";
    const auto near = events_between(records.log().moments, *moment.second - kSlackUs,
                                     may_be_late ? kForever : *moment.second + kSlackUs);
    const bool logged = std::ranges::any_of(near, [&](const FaultMoment& e) {
      return e.fault_id == fault.fault_id && e.name == fault.victim && e.moment == moment.first;
    });
    if (!logged) return Finding("moment-not-logged", {{"moment", moment.first}});
  }
  return std::nullopt;
}

// A kill of an idle replica says nothing about the one whose message was held.
std::optional<Finding> sender_defect(const RunRecords& records, const FaultRecord& fault) {
  if (records.folder_version == FolderVersion::First || hits_message(fault)) return std::nullopt;
  const std::string& relation = fault.sender_relation;
  if (relation == "other-program" || (relation == "victim" && fault.sender == fault.victim))
    return std::nullopt;
  if (relation == "other-instance-intended") {
    if (fault.role == experiment::kReceiver || fault.role == experiment::kLeader)
      return std::nullopt;
    const auto& rules = records.experiment.faults;
    if (fault.rule < rules.size() && rules[fault.rule].other_instance) return std::nullopt;
  }
  if (relation == "other-instance" || relation == "other-instance-intended")
    return Finding("hit-other-instance", {{"sender", fault.sender}});
  return Finding("sender-unknown");
}

}  // namespace

bool has_effect(const FaultRecord& fault, fault::FaultEffect effect) {
  const FaultKind* kind = fault::find_fault(fault.signal);
  return kind != nullptr && kind->effect == effect;
}

bool hits_network(const FaultRecord& fault) {
  const FaultKind* kind = fault::find_fault(fault.signal);
  return kind != nullptr && kind->network;
}

std::optional<Finding> proof_defect(const FaultRecord& fault) {
  if (auto defect = send_defect(fault)) return defect;
  if (!record::is_scheduled_timed_point(fault.point) && !fault.has_hit)
    return Finding("point-not-hit");
  if (auto defect = kind_defect(fault, true)) return defect;
  if (!fault.proven) return Finding("not-called-proven");
  return std::nullopt;
}

std::optional<Finding> observed_defect(const RunRecords& records, const FaultRecord& fault) {
  if (auto defect = send_defect(fault)) return defect;
  if (auto defect = kind_defect(fault, false)) return defect;
  const FaultKind& kind = *fault::find_fault(fault.signal);
  if (auto defect = unlogged_moment(records, fault, kind)) return defect;
  if (!confirmed_by_tap(records, fault, kind)) return Finding("loss-not-recorded");
  if (!record::is_timed_point(fault.point)) {
    if (!fault.has_hit) return Finding("point-not-hit");
    if (experiment::parse_call_point(fault.point)) {
      if (held_call(records, fault) == nullptr) return Finding("call-not-recorded");
    } else if (!held_for(records, fault)) {
      return Finding("message-not-recorded");
    }
    if (auto late = lateness_defect(records, fault)) return late;
    if (auto missed = sender_defect(records, fault)) return missed;
  }
  if (auto defect = disk_defect(records, fault)) return defect;
  if (auto defect = kind.precedes_restart ? restart_defect(records, fault) : std::nullopt)
    return defect;
  const auto& rules = records.experiment.faults;
  if (fault.rule < rules.size() && rules[fault.rule].probe != fault.probe)
    return Finding("probe-differs");
  if (!fault.proven) return Finding("not-called-proven");
  return std::nullopt;
}

}  // namespace roulette::chaos::judge

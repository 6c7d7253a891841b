// What the two probes share, and the invariant `member-rejoins`: see signing_rules.h.
//
// Invariant: only a fresh digest is evidence, one that was first sent after the absences were
// proven. The members could have worked on any earlier one before they went.
#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>

#include "chaos/base/stats/quantile.h"
#include "chaos/judge/fault_proof.h"
#include "chaos/workload/signing/judge/signing_rules.h"
#include "common/base/strings.h"

namespace roulette::chaos::workload::signing {
namespace {

// Exactly t members are up, and the others are proven absent: a signature needs each of them.
bool needs_everyone(const QuorumPlan& quorum, const Stretch& stretch) {
  return stretch.others_down.empty() && stretch.absent.size() == stretch.down.size() &&
         quorum.parts.size() - stretch.down.size() == quorum.threshold;
}

bool member_returned(const SigningHistory& history, const judge::FaultRecord& fault) {
  return fault.counts() && takes_part_down(fault) && fault.ready_us &&
         is_member(history.plan().quorum, history.part_of(fault.victim));
}

// The faults from which the members that are up have returned, since each was last started.
std::vector<const judge::FaultRecord*> returns_before(const SigningHistory& history,
                                                      const Stretch& stretch) {
  std::vector<const judge::FaultRecord*> out;
  std::map<std::string, std::int64_t> killed_us;
  for (const judge::FaultRecord& fault : history.faults) {
    if (!member_returned(history, fault) || stretch.down.contains(history.part_of(fault.victim)) ||
        *fault.ready_us > stretch.time.from)
      continue;
    out.push_back(&fault);
    std::int64_t& last_us = killed_us[history.part_of(fault.victim)];
    if (!judge::keeps_running(fault)) last_us = std::max(last_us, fault.sent_us);
  }
  std::erase_if(out, [&](const judge::FaultRecord* one) {
    return one->sent_us < killed_us[history.part_of(one->victim)];
  });
  for (const judge::FaultRecord& fault : history.reshared) {
    if (!stretch.down.contains(fault.victim) && *fault.ready_us <= stretch.time.from)
      out.push_back(&fault);
  }
  return out;
}

// How long fresh digests waited within the stretch, from the first request that reached anybody.
judge::Interval waited_in(const SigningJudgement& judged, const judge::Interval& time) {
  const SigningHistory& history = judged.history;
  judge::Interval out{time.to, time.from};
  for (const Digest* digest : history.first_sent_in(time)) {
    for (const std::size_t number : digest->requests) {
      const SignRequest& request = history.requests[number];
      if (!reached_signer(judged, request, time.to)) continue;
      out.from = std::min(out.from, request.invoked_us);
      out.to = std::max(out.to, std::min(request.answered_us, time.to));
    }
  }
  return out;
}

// Returns whether the stretch showed that a member did not rejoin. In a probe, such a member then
// counts as down, so that the outage which the probe provoked is reported once.
bool blame(SigningJudgement& judged, judge::Findings& findings, Stretch& stretch,
           const std::vector<const judge::FaultRecord*>& returned) {
  const SigningHistory& history = judged.history;
  const judge::Interval waited = waited_in(judged, stretch.time);
  const std::int64_t waited_us = waited.from < waited.to ? judged.tool_time.counted_us(waited) : 0;
  std::vector<std::string> suspects;
  std::vector<const judge::FaultRecord*> unproven;
  std::int64_t since_us = judge::kForever;
  for (const judge::FaultRecord* fault : returned) {
    if (judged.rejoined_us.contains(fault)) continue;
    unproven.push_back(fault);
    if (std::ranges::count(suspects, history.part_of(fault->victim)) == 0)
      suspects.push_back(history.part_of(fault->victim));
    since_us = std::min(since_us, fault->sent_us);
  }
  if (suspects.empty() || waited_us <= history.outage_limit_us()) return false;
  if (const std::optional<judge::Finding> doubt = outage_doubt(judged, waited, waited_us)) {
    findings.inconclusive(*doubt);
    return false;
  }
  const Digest& first = *history.first_sent_in(stretch.time).front();
  findings.checked();
  judged.violated(findings,
                  {judge::Finding("member-did-not-rejoin", {{"members", suspects},
                                                            {"absent", absent_until(stretch, 0)},
                                                            {"waited_ms", waited_us / 1000},
                                                            {"at", history.ref(first.at)}}),
                   joined(suspects, ", "),
                   "ready again, but no signature when it was needed",
                   first.requests,
                   {since_us, stretch.time.to - 1},
                   rejoin_cause(unproven)});
  for (const char* name : {"member-rejoins", "threshold-enforced"}) {
    for (const ProbeRun& probe : fired_probes(history, name)) {
      if (probe.time.contains(stretch.time.from, stretch.time.to))
        stretch.down.insert(suspects.begin(), suspects.end());
    }
  }
  return true;
}

}  // namespace

std::vector<std::string> absent_until(const Stretch& stretch, std::int64_t t_us) {
  std::vector<std::string> out;
  for (const auto& [member, until_us] : stretch.absent) {
    if (until_us >= t_us) out.push_back(member);
  }
  return out;
}

bool any_in(const ProbeRun& probe, const std::vector<std::int64_t>& sorted_us) {
  const auto next = std::ranges::lower_bound(sorted_us, probe.time.from);
  return next != sorted_us.end() && *next <= probe.time.to;
}

void require_evidence(const std::vector<ProbeRun>& probes,
                      const std::vector<std::int64_t>& evidence_us,
                      const std::vector<std::int64_t>& idle_us,
                      const std::function<judge::Finding(const ProbeRun&)>& why,
                      judge::Findings& findings) {
  for (const ProbeRun& probe : probes) {
    const bool rule_showed = std::ranges::any_of(probes, [&](const ProbeRun& step) {
      return step.rule == probe.rule && any_in(step, evidence_us);
    });
    if (findings.failed() || any_in(probe, evidence_us) || (rule_showed && any_in(probe, idle_us)))
      continue;
    findings.inconclusive(
        judge::Finding("probe-without-evidence", {{"fault", probe.fault_id}}).because(why(probe)));
  }
}

bool reached_signer(const SigningJudgement& judged, const SignRequest& request,
                    std::int64_t until_us) {
  if (request.not_sent || request.to_removed || request.get() || request.invoked_us >= until_us)
    return false;
  const auto members = judged.history.endpoint_members.find(request.coordinator);
  const auto stretch = std::ranges::partition_point(
      judged.timeline, [&](const Stretch& one) { return one.time.to <= request.invoked_us; });
  if (members == judged.history.endpoint_members.end() || stretch == judged.timeline.end())
    return true;
  return std::ranges::none_of(
      members->second, [&](const std::string& member) { return stretch->down.contains(member); });
}

std::int64_t time_to_sign_us(const SigningHistory& history) {
  std::vector<std::int64_t> times_us;
  for (const SignRequest& request : history.requests) {
    if (request.valid) times_us.push_back(request.answered_us - request.invoked_us);
  }
  return times_us.empty() ? judge::kForever : 2 * stats::quantile(times_us, 0.5);
}

std::vector<ProbeRun> fired_probes(const judge::RunRecords& records, const std::string& name) {
  std::vector<ProbeRun> out;
  for (const judge::FaultRecord& fault : records.faults) {
    if (!fault.fired || fault.probe != name) continue;
    const judge::Interval time{fault.sent_us, fault.ready_us.value_or(judge::kForever)};
    const auto known = std::ranges::find(out, fault.fault_id, &ProbeRun::fault_id);
    if (known == out.end())
      out.push_back({fault.fault_id, fault.rule, time});
    else
      known->time = {std::min(known->time.from, time.from), std::max(known->time.to, time.to)};
  }
  return out;
}

void member_rejoins(SigningJudgement& judged, judge::Findings& findings) {
  const SigningHistory& history = judged.history;
  std::vector<std::int64_t> evidence_us, idle_us;
  bool is_exercised = false;
  for (Stretch& stretch : judged.timeline) {
    if (!needs_everyone(history.plan().quorum, stretch)) continue;
    const auto returned = returns_before(history, stretch);
    // A member that was only paused need not have connected again, but it can be blamed.
    const bool restarted = std::ranges::any_of(
        returned, [](const judge::FaultRecord* fault) { return !judge::pauses_victim(*fault); });
    const std::int64_t signed_us =
        history.next_signature_us(stretch.time.from).value_or(judge::kForever);
    bool shown = restarted;
    if (signed_us < stretch.time.to) {
      for (const judge::FaultRecord* fault : returned) {
        if (judged.rejoined_us.emplace(fault, signed_us).second) findings.checked();
      }
    } else {
      shown = blame(judged, findings, stretch, returned);
    }
    // In a sequence, a probe tests the fault before it, and that may be a pause.
    const bool ends_pause =
        history.experiment.sequence && !returned.empty() && signed_us < stretch.time.to;
    if (shown || ends_pause) evidence_us.push_back(stretch.time.from);
    is_exercised = is_exercised || shown;
    if (!restarted) idle_us.push_back(stretch.time.from);
  }
  require_evidence(
      fired_probes(history, "member-rejoins"), evidence_us, idle_us,
      [](const ProbeRun&) { return judge::Finding("no-returned-member-needed"); }, findings);
  if (!is_exercised) findings.not_exercised({"rejoin-not-probed"}, "faults");
}

void report_unproven_returns(const SigningJudgement& judged) {
  constexpr char kClaim[] = "every-return-shown";
  std::set<std::string> members, rejoined;
  for (const auto& [fault, signed_us] : judged.rejoined_us) rejoined.insert(fault->victim);
  for (const judge::FaultRecord& fault : judged.history.faults) {
    if (!member_returned(judged.history, fault)) continue;
    // Every probe has victims of its own, so no number of probes could show all of their returns.
    const bool is_excused = !fault.probe.empty() && rejoined.contains(fault.victim);
    if (judged.rejoined_us.contains(&fault))
      judged.out.state(judge::Claim::shown(kClaim, 1));
    else if (!is_excused)
      members.insert(judged.history.part_of(fault.victim));
  }
  for (const judge::FaultRecord& fault : judged.history.reshared) {
    if (!judged.rejoined_us.contains(&fault)) members.insert(fault.victim);
  }
  if (members.empty()) return;
  judged.waive(
      kClaim, "faults",
      judge::Finding("rejoin-not-shown",
                     {{"members", std::vector<std::string>(members.begin(), members.end())}}));
}

}  // namespace roulette::chaos::workload::signing

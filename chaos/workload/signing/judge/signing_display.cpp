// What displays show of a signing run: its labels, details and timelines. See signing_rules.h.
//
// Invariant: no result depends on anything here, and no request body or header appears in it.
#include <algorithm>
#include <utility>

#include "chaos/judge/own_system.h"
#include "chaos/judge/verdict_summary.h"
#include "chaos/judge/wording.h"
#include "chaos/workload/signing/judge/signing_rules.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::workload::signing {
namespace {

using Json = ordered_json;

constexpr std::size_t kMostRequestsShown = 6;  // of one timeline: the first ones, and the last
constexpr std::size_t kMostFaultsShown = 12;

Json invariant_sentences() {
  return {
      {"signature-valid", "Every success returned a valid signature for its digest."},
      {"nonce-unique", "No nonce was used for two different signatures."},
      {"quorum-continuity", "While a quorum was up, no outage was longer than the objective."},
      {"threshold-enforced", "Nothing was signed while too few members were running."},
      {"member-rejoins", "A member that had returned signed again when it was needed."},
      {"one-signature-per-slot", "Of two different requests for one slot, at most one was signed."},
      {"parts-return", "Every part that was killed was ready again in time."}};
}

Json signing_words(const experiment::SystemPlan& system) {
  const SigningPlan& plan = signing_plan(system);
  const std::size_t members = plan.quorum.parts.size();
  const std::string shape = members == 1 ? "A single signer"
                                         : "A " + std::to_string(plan.quorum.threshold) + "-of-" +
                                               std::to_string(members) + " threshold signer";
  return {
      {"operations", "signatures"},
      {"subject",
       shape + " (" + plan.scheme + (plan.protocol.empty() ? "" : ", ") + plan.protocol + ")"},
      {"description", "Its members are " + joined(plan.quorum.parts, ", ") +
                          ". The run asks it to sign fresh test digests, and the judge verifies "
                          "every signature under the test key."},
      {"tables", judge::part_and_tap_tables(system)},
      {"completed", "digests with a valid signature"},
      {"done", "returned"},
      {"done_noun", "signature"},
      {"members",
       {{"what", "members that are up"}, {"all", members}, {"threshold", plan.quorum.threshold}}},
      {"preflight", "No fault is injected before a first signature has verified."},
      {"fault_proof", judge::kOwnSystemFaultProof},
      {"not_claimed",
       {"The verdict covers the signatures that reached this run's clients. It says nothing about "
        "key generation, key storage, biased nonces or side channels.",
        "Members were killed or paused, and none of them was malicious.",
        "A kill happens at a message, a system call or a given time, not at every instruction.",
        "Latencies are those of this machine, which also ran the load generator."}},
      {"invariants", invariant_sentences()}};
}

std::string outcome_of(const SignRequest& request) {
  if (request.valid) return "valid signature";
  if (!request.signature.empty()) return "invalid signature";
  if (request.outcome == "accepted") return "success without a signature";
  if (request.outcome == "refused") return "refusal";
  if (request.answered) return "error";
  return request.not_sent ? "no connection" : "no response";
}

void add_request(const SigningHistory& history, const SignRequest& request,
                 std::vector<judge::TimelineStep>& steps) {
  const Digest& digest = history.digests[request.digest];
  const std::string name = "digest " + judge::short_hash(digest.hex);
  const std::string slot = digest.slot ? " in slot " + std::to_string(*digest.slot) : "";
  steps.push_back(
      {request.invoked_us, "client",
       (request.intent == "retry" ? "retries " : "requests a signature for ") + name + slot,
       history.where(request.at)});
  std::string result = "result for " + name + ": " + outcome_of(request);
  if (!request.signature.empty()) result += " " + judge::short_hash(request.signature);
  const std::string& why = request.answered ? request.problem : request.error;
  if (!why.empty()) result += " (" + why + ")";
  if (request.valid && digest.session)
    result +=
        ", made by " +
        joined(history.sessions[*digest.session].signers(history.plan().quorum.threshold), ", ");
  steps.push_back({request.answered_us, "client", result, history.where(request.answer_at)});
  // A finding about a nonce or a slot names what was signed.
  if (request.valid && history.plan().real_messages)
    steps.back().aside =
        " of a message with digest " + judge::short_hash(to_hex(request.signed_hash));
}

judge::ViolationTimeline timeline_of(const SigningHistory& history,
                                     const SigningViolation& incident) {
  judge::ViolationTimeline out{incident.finding.code,
                               incident.subject,
                               incident.title,
                               {},
                               judge::remedy_of(incident.finding)};
  out.mechanism = incident.cause.mechanism;
  out.decisive_step = incident.cause.decisive_step;
  out.earlier_rule = incident.cause.earlier_rule;
  for (std::size_t i = 0; i < incident.requests.size(); ++i) {
    if (i + 1 < kMostRequestsShown || i + 1 == incident.requests.size())
      add_request(history, history.requests[incident.requests[i]], out.steps);
  }
  std::size_t faults = 0;
  for (const judge::FaultRecord& fault : history.faults) {
    if (fault.fired && fault.sent_us <= incident.faults.to &&
        fault.ready_us.value_or(judge::kForever) >= incident.faults.from &&
        ++faults <= kMostFaultsShown)
      judge::add_fault_steps(fault, history.where(fault.at), out.steps);
  }
  out.steps = judge::readable_timeline(std::move(out.steps));
  return out;
}

std::vector<judge::UnknownOutcome> unknown_outcomes(const SigningHistory& history) {
  std::vector<judge::UnknownOutcome> out;
  for (const Digest* digest : history.wanted) {
    const SignRequest& first = history.requests[digest->requests.front()];
    if (first.answered && first.outcome != "unknown") continue;
    out.push_back({first.key, first.coordinator, first.invoked_us, first.at,
                   first.answered ? std::optional(first.status) : std::nullopt});
    if (!digest->signed_by) continue;
    const SignRequest& success = history.requests[*digest->signed_by];
    out.back().resolved_us = success.answered_us;
    out.back().resolved_at = success.answer_at;
    out.back().resolved_by = success.intent;
    out.back().state = "signed";
  }
  return out;
}

judge::Rows<std::vector<std::string>> request_table(const SigningHistory& history) {
  return [&history](const std::function<void(const std::vector<std::string>&)>& take) {
    take({"op", "intent", "purpose", "key", "endpoint", "intended_us", "invoked_us", "ended_us",
          "outcome", "status", "digest", "slot", "signature", "problem", "members"});
    for (const SignRequest& one : history.requests) {
      const Digest& digest = history.digests[one.digest];
      take({std::to_string(one.op), one.intent, digest.purpose, one.key, one.coordinator,
            std::to_string(one.intended_us), std::to_string(one.invoked_us),
            std::to_string(one.answered_us), outcome_of(one),
            one.answered ? std::to_string(one.status) : "", digest.hex,
            digest.slot ? std::to_string(*digest.slot) : "", one.signature, one.problem,
            digest.session
                ? joined(history.sessions[*digest.session].signers(history.plan().quorum.threshold),
                         " ")
                : ""});
    }
  };
}

// The longest outage that no threshold probe caused. One that lasted to the end never recovered.
judge::Recoveries outages_of(const SigningHistory& history,
                             const std::vector<judge::ServiceOutage>& outages) {
  judge::Recoveries out{{0}, 0, 0};
  const std::vector<ProbeRun> probes = fired_probes(history, "threshold-enforced");
  for (const judge::ServiceOutage& outage : outages) {
    std::int64_t from_us = outage.time.from;
    for (const ProbeRun& probe : probes) {
      if (probe.time.from < outage.time.to && probe.time.to > from_us)
        from_us = std::min(probe.time.to, outage.time.to);
    }
    if (outage.open) out.away = 1;
    out.ms.front() = std::max(out.ms.front(), judge::Wait{from_us, outage.time.to}.ms());
  }
  return out;
}

}  // namespace

judge::Labels signing_labels(const experiment::SystemPlan& system) {
  const SigningPlan& plan = signing_plan(system);
  judge::Labels out = judge::own_system_labels(
      system,
      {{"scheme", plan.scheme}, {"protocol", plan.protocol}, {"threshold", plan.quorum.threshold}});
  out.bounds.push_back({"system.signing.objectives.outage_ms", plan.objectives.outage_ms});
  if (plan.objectives.p99_ms)
    out.bounds.push_back({"system.signing.objectives.p99_ms", *plan.objectives.p99_ms});
  if (plan.objectives.success_percent)
    out.bounds.push_back(
        {"system.signing.objectives.success_percent", *plan.objectives.success_percent, true});
  out.operation = "signature";
  out.operation_latency = "request to signature";
  Json described = judge::parts_and_taps_json(system);
  described["signing"] = Json::parse(signing_terms_json(plan));
  out.plan_json = json_line(Json{{"system", std::move(described)}});
  out.report_json = json_line(signing_words(system));
  return out;
}

std::vector<judge::ViolationTimeline> signing_timelines(const SigningJudgement& judged) {
  std::vector<judge::ViolationTimeline> out;
  for (const SigningViolation& incident : judged.incidents)
    out.push_back(timeline_of(judged.history, incident));
  return out;
}

void describe_signing(const SigningHistory& history, judge::Details& details) {
  details.waits = signing_waits(history);
  details.latencies = judge::samples_by_phase(history.events, details.waits);
  details.prompt = prompt_signatures(details.waits);
  details.unknown = unknown_outcomes(history);
  details.requests = request_table(history);
  details.service_outages = signing_outages(history);
  details.outages["signing"] = outages_of(history, details.service_outages);
  std::vector<const judge::ClientRequest*> successes;
  for (const SignRequest& request : history.requests) {
    if (request.valid) successes.push_back(&request);
  }
  judge::describe_lanes(history, "signature", successes, details);
  for (const Stretch& stretch : quorum_timeline(history)) {
    const std::size_t up = history.plan().quorum.parts.size() - stretch.down.size();
    details.members_up.emplace_back(stretch.time.from, static_cast<int>(up));
  }
}

}  // namespace roulette::chaos::workload::signing

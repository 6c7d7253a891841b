// verdict.json: see verdict.h and docs/reference/records.md.

#include <algorithm>

#include "chaos/judge/verdict.h"
#include "chaos/judge/wording.h"
#include "common/base/json_text.h"
#include "common/json/json.h"

namespace roulette::chaos::judge {
namespace {

using Json = ordered_json;

Json json_of(const Quantiles& q, bool with_p95 = true) {
  Json out{{"n", q.n}, {"p50", q.p50}};
  if (with_p95) out["p95"] = q.p95;
  out["p99"] = q.p99;
  out["max"] = q.max;
  return out;
}

Json json_of(const InvariantResult& result) {
  Json out{{"id", result.id},
           {"status", status_name(result.status)},
           {"checked", result.checked},
           {"violations", result.violations}};
  if (!result.note.empty()) out["note"] = result.note;
  return out;
}

Json json_of(const std::optional<std::int64_t>& value) {
  return value ? Json(*value) : Json();
}

// `out` with the finding's data appended.
Json with_finding(Json out, const Finding& finding) {
  out["code"] = finding.code;
  Json arguments = Json::object(), records = Json::object();
  for (const auto& [name, value] : finding.arguments)
    arguments[name] = std::visit([](const auto& held) { return Json(held); }, value);
  for (const auto& [name, record] : finding.records) records[name] = text_of(record);
  out["arguments"] = std::move(arguments);
  out["records"] = std::move(records);
  for (const Finding& cause : finding.causes)
    out["causes"].push_back(with_finding(Json::object(), cause));
  return out;
}

// Every violation that was kept, the other reasons, then the invariants' notes.
Json findings_json(const Verdict& verdict) {
  Json out = Json::array();
  const auto add = [&](const char* kind, const std::string& invariant, const Finding& finding) {
    Json head{{"kind", kind}};
    if (!invariant.empty()) head["invariant"] = invariant;
    out.push_back(with_finding(std::move(head), finding));
  };
  for (const InvariantResult& result : verdict.invariants) {
    for (const Finding& finding : result.findings) add("violation", result.id, finding);
  }
  for (const Finding& finding : verdict.findings.fail) {
    // It may name a claim that has no row among the invariants.
    if (std::ranges::count(verdict.invariants, finding.invariant, &InvariantResult::id) == 0)
      add("violation", finding.invariant, finding);
  }
  for (const Finding& finding : verdict.findings.inconclusive)
    add("doubt", finding.invariant, finding);
  for (const InvariantResult& result : verdict.invariants) {
    for (const Finding& finding : result.notes) add("note", result.id, finding);
  }
  return out;
}

Json json_of(const ChainConditions& chain) {
  if (!chain.used) return nullptr;
  return {{"block_interval_ms", json_of(chain.block_interval_ms)},
          {"confirmations", chain.confirmations},
          {"holds", chain.holds},
          {"held_ms", chain.held_ms},
          {"hold_blocks_s", chain.hold_blocks_s}};
}

Json json_of(const Claim& claim) {
  Json out{{"id", claim.id}, {"state", claim_state_name(claim.state())}};
  if (!claim.waived_by.empty()) out["waived_by"] = claim.waived_by;
  out["checked"] = claim.checked;
  if (claim.violation_count > 0) out["violation_count"] = claim.violation_count;
  Json findings = Json::array();
  const auto add = [&findings](const char* kind, const std::vector<Finding>& all) {
    for (const Finding& one : all) findings.push_back(with_finding(Json{{"kind", kind}}, one));
  };
  add("violation", claim.violations);
  add("doubt", claim.doubts);
  add("waiver", claim.waivers);
  add("note", claim.notes);
  out["findings"] = std::move(findings);
  return out;
}

Json strength_object(const Strength& strength, const std::string& operation) {
  Json objectives = Json::object();
  for (const Bound& one : strength.objectives)
    objectives[one.key][one.at_least ? "at_least" : "at_most"] = one.value;
  return {{"text", strength_sentence(strength, operation)},
          {"parts", strength.parts},
          {"parts_hit", strength.parts_hit},
          {"other_parts_hit", strength.other_parts_hit},
          {"faults", strength.faults},
          {"not_tried", strength.not_tried},
          {"points_tested", strength.points_tested.size()},
          {"points_seen", strength.points_seen ? Json(strength.points_seen->size()) : Json()},
          {"objectives", std::move(objectives)},
          {"build", strength.build.empty() ? Json() : Json(strength.build)}};
}

Json coverage_json(const Verdict& verdict) {
  const Coverage& coverage = verdict.coverage;
  Json limits = Json::array();
  for (const ClaimLimit& limit : limits_of(verdict)) {
    Json head{{"text", text_of(limit.finding)}, {"claim", limit.claim}};
    if (!limit.waived_by.empty()) head["waived_by"] = limit.waived_by;
    limits.push_back(with_finding(std::move(head), limit.finding));
  }
  return {{"points_observed", coverage.points_observed},
          {"points_tested", coverage.points_tested},
          {"watched_after_last_fault_ms", json_of(coverage.watched_ms)},
          {"chain", json_of(coverage.chain)},
          {"limits", std::move(limits)}};
}

void add_findings_and_metrics(const Verdict& v, Json& out) {
  out["rules"] = kCurrentRules;
  out["wording"] = kWording;
  out["findings"] = findings_json(v);
  out["violation_counts"] = Json::object();
  for (const InvariantResult& result : v.invariants) {
    if (result.violation_count > 0) out["violation_counts"][result.id] = result.violation_count;
  }
  out["coverage"] = coverage_json(v);
  out["outages"] = Json::array();
  for (const Outage& outage : v.outages) {
    out["outages"].push_back({{"fault_id", outage.fault_id},
                              {"part", outage.part},
                              {"returned_ms", json_of(outage.returned_ms)},
                              {"return_proven", outage.return_proven},
                              {"service_outage_ms", json_of(outage.service_outage_ms)}});
    if (outage.signal.empty()) continue;
    out["outages"].back()["signal"] = outage.signal;
    out["outages"].back()["rejoined_ms"] = json_of(outage.rejoined_ms);
  }
  for (const auto& [signal, metrics] : v.by_signal) {
    out["by_signal"][signal] = {{"outage_ms", json_of(metrics.outage, false)},
                                {"rejoin_ms", json_of(metrics.rejoin, false)}};
  }
  for (const auto& [phase, buckets] : v.histograms) out["latency_histogram_us"][phase] = buckets;
  out["unanswered"]["signing"] = {{"undisturbed", v.signing_undisturbed.unanswered},
                                  {"disturbed", v.signing_disturbed.unanswered}};
  out["unanswered"]["withdrawal"] = {{"undisturbed", v.withdrawal_undisturbed.unanswered},
                                     {"disturbed", v.withdrawal_disturbed.unanswered}};
}

}  // namespace

std::string strength_json(const Strength& strength, const std::string& operation) {
  return json_line(strength_object(strength, operation));
}

std::string verdict_json(const Verdict& v) {
  Json out;
  out["verdict"] = verdict_name(v.verdict);
  out["reasons"] = v.reasons;
  out["seed"] = v.seed;
  out["schedule_hash"] = v.schedule_hash;
  out["invariants"] = Json::array();
  for (const InvariantResult& result : v.invariants) out["invariants"].push_back(json_of(result));
  Json by_point = Json::object();
  for (const auto& [point, count] : v.faults_by_point) by_point[point] = count;
  out["faults"] = {{"requested", v.faults_requested},
                   {"fired", v.faults_fired},
                   {"proven", v.faults_proven},
                   {"by_point", by_point}};
  out["load"] = {{"requested", v.load_requested}, {"acknowledged", v.load_acknowledged},
                 {"settled", v.load_settled},     {"rejected", v.load_rejected},
                 {"refused", v.load_refused},     {"indeterminate", v.load_indeterminate}};
  out["latency_ms"]["signing"] = {{"undisturbed", json_of(v.signing_undisturbed)},
                                  {"disturbed", json_of(v.signing_disturbed)}};
  out["latency_ms"]["withdrawal"] = {{"undisturbed", json_of(v.withdrawal_undisturbed)},
                                     {"disturbed", json_of(v.withdrawal_disturbed)}};
  out["recovery_ms"] = Json::object();
  for (const auto& [role, q] : v.recovery_ms) out["recovery_ms"][role] = json_of(q, false);
  out["availability"] = v.availability;
  out["memory_mb"] = Json::object();
  for (const auto& [role, mb] : v.memory_mb) out["memory_mb"][role] = mb;
  if (!v.steady_state.empty()) out["steady_state"] = v.steady_state;
  add_findings_and_metrics(v, out);
  out["claims"] = Json::array();
  for (const Claim& claim : v.claims) out["claims"].push_back(json_of(claim));
  out["strength"] = strength_object(v.strength, v.labels.operation);
  // Reasons quote what others wrote: bytes that are no UTF-8 must not cost the verdict.
  return json_document(out);
}

}  // namespace roulette::chaos::judge

// The programme as JSON: see programme.h.

#include "chaos/evidence/programme/programme.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence::programme {
namespace {

using Json = ordered_json;

Json tests_json(const Programme& p) {
  Json out = Json::array();
  for (const TestRow& test : p.tests)
    out.push_back({{"day", day_text(test.day)},
                   {"service", test.entry.service},
                   {"scenario", test.scenario},
                   {"reason", test.entry.reason},
                   {"tested_by", test.testers()},
                   {"tester_signed", !test.signed_testers.empty()},
                   {"approval", approval_name(test.approval)},
                   {"approved_by", test.approvers},
                   {"date_confirmed", test.date_confirmed},
                   {"counts", test.counts},
                   {"earlier_attempts", test.earlier_attempts},
                   {"tested", test.tested},
                   {"verdict", judge::verdict_name(test.verdict)},
                   {"headline", test.headline},
                   {"strength", test.strength},
                   {"recovery_ms", test.recovery_ms ? Json(*test.recovery_ms) : Json(nullptr)},
                   {"back_when_it_ended", !test.never_back},
                   {"bundle", test.entry.bundle},
                   {"run", test.run},
                   {"sha256", test.sha256},
                   {"signer", test.signer},
                   {"views_checked", test.views_checked}});
  return out;
}

Json services_json(const Programme& p) {
  Json out = Json::array();
  for (const ServiceSummary& s : p.services) {
    const TestRow* last = s.last_test ? &p.tests[*s.last_test] : nullptr;
    out.push_back({{"service", s.name},
                   {"operated_by", s.entry.operated_by},
                   {"recovery_objective_ms", s.entry.recovery_objective_s * 1000},
                   {"worst_recovery_ms", s.worst ? Json(s.worst->ms) : Json(nullptr)},
                   {"worst_recovery_in", s.worst ? Json(s.worst->bundle) : Json(nullptr)},
                   {"tests", s.tests},
                   {"last_test", last ? Json(last->entry.bundle) : Json(nullptr)}});
  }
  return out;
}

Json controls_json(const Programme& p) {
  Json out = Json::array();
  for (const ControlRow& c : p.controls)
    out.push_back({{"framework", c.control.framework},
                   {"reference", c.control.reference},
                   {"subject", c.control.subject},
                   {"source", c.control.source + ", " + c.control.source_version},
                   {"certainty", c.control.certainty},
                   {"evidence", joined(c.evidence, "; ")},
                   {"against", c.against},
                   {"not_shown", c.not_shown},
                   {"limits", c.control.limits},
                   {"services", c.services}});
  return out;
}

Json logs_json(const Programme& p) {
  Json out = Json::array();
  for (const LogRow& log : p.logs)
    out.push_back({{"fingerprint", log.fingerprint},
                   {"source", log.source},
                   {"entries", log.entries},
                   {"head", log.head},
                   {"checkpoint", log.checkpoint}});
  return out;
}

Json logged_runs_json(const Programme& p) {
  Json out = Json::array();
  for (const LoggedRun& run : p.logged_runs)
    out.push_back({{"audit_log", run.log},
                   {"entry", run.entry},
                   {"day", day_text(day_of(run.at))},
                   {"experiment", run.name},
                   {"run_by", run.who},
                   {"approved_by", run.approvers},
                   {"ended", !run.ended.empty()},
                   {"verdict", run.verdict},
                   {"bundle", run.bundle},
                   {"explanation", run.explanation}});
  return out;
}

}  // namespace

std::string programme_json(const Programme& p) {
  Json concerns = Json::array(), findings = Json::array();
  for (const Concern& c : p.concerns)
    concerns.push_back({{"kind", c.gravity == Gravity::Finding ? "finding" : "not-shown"},
                        {"service", c.service},
                        {"what", c.what}});
  for (const FindingRow& f : p.findings)
    findings.push_back({{"id", f.entry.id},
                        {"service", f.entry.service},
                        {"what", f.entry.what},
                        {"owner", f.entry.owner},
                        {"deadline", day_text(f.entry.deadline)},
                        {"found_in", f.entry.found_in},
                        {"retested_in", f.entry.retested_in},
                        {"fix", f.entry.fix},
                        {"changes", f.changes},
                        {"state", state_name(f.state)},
                        {"why_open", f.why_open},
                        {"fix_not_shown", f.fix_not_shown}});
  const Json out = {{"format", "roulette-programme-report"},
                    {"version", 1},
                    {"title", p.title},
                    {"from", day_text(p.from)},
                    {"to", day_text(p.to)},
                    {"as_of", day_text(p.as_of)},
                    {"signers_pinned", p.pinned},
                    {"concerns", std::move(concerns)},
                    {"limits", p.limits},
                    {"services", services_json(p)},
                    {"tests", tests_json(p)},
                    {"findings", std::move(findings)},
                    {"controls", controls_json(p)},
                    {"audit_logs", logs_json(p)},
                    {"logged_runs", logged_runs_json(p)}};
  return json_document(out);
}

}  // namespace roulette::chaos::evidence::programme

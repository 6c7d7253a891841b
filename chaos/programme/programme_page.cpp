// The programme as JSON and as one HTML page: see programme.h.
//
// Invariant: every text is escaped where it is written (cell(), xml_text()): names, reasons and
// titles come from people and from bundles of others. The page loads nothing.

#include <nlohmann/json.hpp>

#include "chaos/judge/wording.h"
#include "chaos/programme/programme.h"
#include "chaos/text/xml_text.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"

namespace roulette::programme {
namespace {

using chaos::xml_text;
using check::seconds_text;
using Json = nlohmann::ordered_json;

constexpr char kHead[] = R"(<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<style>
:root { color-scheme: light dark; }
body { font: 16px/1.5 system-ui, sans-serif; max-width: 72rem; margin: 0 auto; padding: 1rem; }
h1 { line-height: 1.2; }
.wide { overflow-x: auto; }
table { border-collapse: collapse; width: 100%; font-size: 0.9rem; }
caption { text-align: left; padding: 0.3rem 0; }
th, td { text-align: left; vertical-align: top; padding: 0.35rem 0.6rem 0.35rem 0;
  border-bottom: 1px solid color-mix(in srgb, currentColor 25%, transparent);
  overflow-wrap: anywhere; }
thead th { white-space: nowrap; }
.bad { font-weight: 700; }
.bad::before { content: "\26A0\00A0"; }
code { font-size: 0.85em; }
@media print { body { max-width: none; padding: 0; font-size: 10pt; } .wide { overflow: visible; } }
</style>
)";

std::string cell(const std::string& raw, bool bad = false) {
  return (bad ? "<td class=\"bad\">" : "<td>") + xml_text(raw) + "</td>";
}

class Page {
 public:
  explicit Page(const Programme& programme) : p_(programme) {}

  std::string make() {
    out_ = std::string(kHead) + "<title>" + xml_text(p_.title) + "</title>\n</head>\n<body>\n<h1>" +
           xml_text(p_.title) + "</h1>\n<p>" + day_text(p_.from) + " to " + day_text(p_.to) +
           ", as of " + day_text(p_.as_of) + ". " + counted(p_.tests.size(), "verified test") +
           ", " + counted(p_.findings.size(), "finding") + ". " +
           (p_.pinned ? "Each bundle was signed by a key that the programme trusts."
                      : "The programme names no trusted key: each bundle is consistent, but its "
                        "signer was not checked.") +
           "</p>\n";
    concerns();
    services();
    tests();
    findings();
    controls();
    return out_ + "</body>\n</html>\n";
  }

 private:
  void table(const std::string& title, const std::string& caption,
             std::initializer_list<const char*> columns) {
    out_ += "<h2>" + title + "</h2>\n<div class=\"wide\"><table>\n<caption>" + caption +
            "</caption>\n<thead><tr>";
    for (const char* column : columns) out_ += "<th scope=\"col\">" + std::string(column) + "</th>";
    out_ += "</tr></thead>\n<tbody>\n";
  }
  void row(const std::string& heading, const std::string& cells) {
    out_ += "<tr><th scope=\"row\">" + xml_text(heading) + "</th>" + cells + "</tr>\n";
  }
  void end_table() { out_ += "</tbody></table></div>\n"; }

  void concerns() {
    out_ += "<h2>What needs action</h2>\n";
    if (p_.concerns.empty()) {
      out_ += "<p>Nothing: every service was tested in time and met its objective.</p>\n";
      return;
    }
    out_ += "<ul>\n";
    for (const Concern& concern : p_.concerns)
      out_ += "<li><strong>" +
              std::string(concern.gravity == Gravity::Finding ? "Finding" : "Not shown") +
              "</strong> " + (concern.service.empty() ? "" : xml_text(concern.service) + ": ") +
              xml_text(concern.what) + "</li>\n";
    out_ += "</ul>\n";
  }

  void services() {
    table("Services",
          "Recovery is the longest time that a part took to serve again. For a signing system, it "
          "is the longest time in which nothing was signed.",
          {"Service", "Operated by", "Objective", "Worst measured", "Last test", "Scenario",
           "Reason", "Tested by", "Verdict"});
    for (const ServiceRow& service : p_.services) {
      const double objective_ms = service.entry.recovery_objective_s * 1000;
      std::string cells =
          cell(joined(service.entry.operated_by, ", ")) + cell(seconds_text(objective_ms));
      cells += service.worst
                   ? cell(seconds_text(service.worst->ms) + " (" + service.worst->bundle + ")",
                          service.worst->ms > objective_ms)
                   : cell("not measured", true);
      if (service.last_test) {
        const TestRow& last = p_.tests[*service.last_test];
        cells += cell(day_text(last.day)) + cell(last.scenario) + cell(last.entry.reason) +
                 cell(joined(last.entry.tested_by, ", ")) +
                 cell(check::verdict_name(last.verdict), last.verdict != check::VerdictKind::Pass);
      } else {
        cells += cell("none", true) + "<td colspan=\"4\"></td>";
      }
      row(service.name, cells);
    }
    end_table();
  }

  void tests() {
    table("Tests", "Each is an authentic bundle; its verdict was derived again from its records.",
          {"Day", "Service", "Scenario", "Reason", "Tested by", "Verdict", "Recovery", "Bundle"});
    for (const TestRow& test : p_.tests) {
      out_ +=
          "<tr><th scope=\"row\">" + day_text(test.day) + "</th>" + cell(test.entry.service) +
          cell(test.scenario) + cell(test.entry.reason) + cell(joined(test.entry.tested_by, ", ")) +
          cell(std::string(check::verdict_name(test.verdict)) + ": " + test.headline,
               test.verdict != check::VerdictKind::Pass) +
          (test.never_back
               ? cell("not recovered when the run ended", true)
               : cell(test.recovery_ms ? seconds_text(*test.recovery_ms) : "none needed")) +
          "<td>" + xml_text(test.entry.bundle) + "<br><code>" + xml_text(test.sha256) + "</code>" +
          (test.views_checked
               ? ""
               : "<br>its report files are from another build and were not checked") +
          "</td></tr>\n";
    }
    end_table();
  }

  void findings() {
    if (p_.findings.empty()) {
      out_ += "<h2>Findings</h2>\n<p>None was recorded.</p>\n";
      return;
    }
    table("Findings", "A retest is a later run with the same faults that passed.",
          {"Finding", "Service", "What", "Owner", "Deadline", "Found in", "Retested in", "State"});
    for (const FindingRow& finding : p_.findings)
      row(finding.entry.id,
          cell(finding.entry.service) + cell(finding.entry.what) + cell(finding.entry.owner) +
              cell(day_text(finding.entry.deadline)) + cell(finding.entry.found_in) +
              cell(finding.entry.retested_in) +
              cell(state_name(finding.state), finding.state == FindingState::Overdue));
    end_table();
  }

  void controls() {
    table("Requirements",
          "Evidence relevant to a requirement. No line says that one is met: that is for the "
          "organisation and its assessor to judge.",
          {"Requirement", "Subject", "Evidence in the bundles", "Limits", "Tested services",
           "Certainty"});
    for (const ControlRow& control : p_.controls)
      row(control.framework + " " + control.reference,
          cell(control.subject + " (" + control.source + ")") + cell(control.evidence) +
              cell(control.limits) +
              (control.services.empty() ? cell("none in this period")
                                        : cell(joined(control.services, ", "))) +
              cell(control.certainty));
    end_table();
  }

  const Programme& p_;
  std::string out_;
};

Json tests_json(const Programme& p) {
  Json out = Json::array();
  for (const TestRow& test : p.tests)
    out.push_back({{"day", day_text(test.day)},
                   {"service", test.entry.service},
                   {"scenario", test.scenario},
                   {"reason", test.entry.reason},
                   {"tested_by", test.entry.tested_by},
                   {"verdict", check::verdict_name(test.verdict)},
                   {"headline", test.headline},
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
  for (const ServiceRow& s : p.services) {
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

}  // namespace

std::string programme_json(const Programme& p) {
  Json concerns = Json::array(), findings = Json::array(), controls = Json::array();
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
                        {"state", state_name(f.state)},
                        {"why_open", f.why_open}});
  for (const ControlRow& c : p.controls)
    controls.push_back({{"framework", c.framework},
                        {"reference", c.reference},
                        {"subject", c.subject},
                        {"source", c.source},
                        {"certainty", c.certainty},
                        {"evidence", c.evidence},
                        {"limits", c.limits},
                        {"services", c.services}});
  const Json out = {{"format", "roulette-programme-report"},
                    {"version", 1},
                    {"title", p.title},
                    {"from", day_text(p.from)},
                    {"to", day_text(p.to)},
                    {"as_of", day_text(p.as_of)},
                    {"signers_pinned", p.pinned},
                    {"concerns", std::move(concerns)},
                    {"services", services_json(p)},
                    {"tests", tests_json(p)},
                    {"findings", std::move(findings)},
                    {"controls", std::move(controls)}};
  return json_document(out);
}

std::string programme_page(const Programme& programme) {
  return Page(programme).make();
}

}  // namespace roulette::programme

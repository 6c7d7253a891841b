// The programme as one HTML page: see programme.h.
//
// Invariant: every text is escaped where it is written (cell(), xml_text()): names, reasons and
// titles come from people and from bundles of others. The page loads nothing.

#include "chaos/base/text/xml_text.h"
#include "chaos/evidence/programme/programme.h"
#include "chaos/judge/wording.h"
#include "common/base/strings.h"

namespace roulette::chaos::evidence::programme {
namespace {

using judge::seconds_text;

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
caption, .caption { font-size: 0.9rem; margin: 0; text-align: left; padding: 0.3rem 0; }
th, td { text-align: left; vertical-align: top; padding: 0.35rem 0.6rem 0.35rem 0;
  border-bottom: 1px solid color-mix(in srgb, currentColor 25%, transparent);
  overflow-wrap: break-word; }
thead th { white-space: nowrap; }
.bad { font-weight: 700; }
.bad::before { content: "\26A0\00A0"; }
code { font-size: 0.85em; }
code, .long { overflow-wrap: anywhere; }
td.long { width: 55%; }
li, h1 { overflow-wrap: break-word; }
td ul { margin: 0; padding-left: 1rem; }
.day { white-space: nowrap; }
.timeline { table-layout: fixed; min-width: 50rem; }
.timeline th { width: 11rem; vertical-align: middle; padding: 0; }
.timeline td { padding: 0 0.5rem; line-height: 0; }
svg { overflow: visible; fill: currentColor; font-size: 11px; }
.pass { fill: #1a8a4a; }
.fail { fill: #d63030; }
.closed { fill: #888; }
.doubt { fill: Canvas; stroke: #b87400; stroke-width: 2; }
.grid { stroke: #8885; }
.now { stroke: currentColor; stroke-dasharray: 3 3; }
.due { stroke: currentColor; stroke-width: 2; }
@page { size: A4 landscape; margin: 14mm;
  @bottom-right { content: counter(page) " / " counter(pages); font: 8pt sans-serif; } }
@media print {
  :root { color-scheme: light; }
  body { max-width: none; padding: 0; font-size: 10pt; line-height: 1.35; }
  table, caption, .caption { font-size: 8pt; }
  .wide { overflow: visible; }
  h2, caption, .caption { break-after: avoid; }
  tr, li, .timeline { break-inside: avoid; }
}
</style>
)";

// A text with a very long word may be broken anywhere, so that its table fits the paper.
std::string breakable(const std::string& raw) {
  constexpr std::size_t kLongestWord = 20;
  std::size_t length = 0;
  for (const char c : raw) {
    length = c == ' ' ? 0 : length + 1;
    if (length > kLongestWord) return "<span class=\"long\">" + xml_text(raw) + "</span>";
  }
  return xml_text(raw);
}

std::string cell(const std::string& raw, bool bad = false) {
  return (bad ? "<td class=\"bad\">" : "<td>") + breakable(raw) + "</td>";
}

std::string day_cell(Day day) {
  return "<td class=\"day\">" + day_text(day) + "</td>";
}

std::string items(const std::vector<std::string>& lines, const std::string& markup_before = "") {
  std::string out;
  for (const std::string& line : lines) out += "<li>" + markup_before + breakable(line) + "</li>";
  return out;
}

std::string list_cell(const std::vector<std::string>& lines) {
  return "<td><ul>" + items(lines) + "</ul></td>";
}

std::string testers_cell(const TestRow& test) {
  if (test.testers().empty()) return cell("unknown", true);
  return cell(joined(test.testers(), ", ") + (test.signed_testers.empty() ? " (not signed)" : ""));
}

std::string approval_cell(const TestRow& test) {
  if (test.approval == Approval::Approved) return cell(joined(test.approvers, ", "));
  return cell(approval_name(test.approval), test.approval == Approval::Unapproved);
}

std::string verdict_cell(const TestRow& test) {
  std::string text = judge::verdict_name(test.verdict);
  if (!test.counts) text += " (does not count)";
  if (!test.earlier_attempts.empty())
    text += " at attempt " + std::to_string(test.earlier_attempts.size() + 1);
  return cell(text + ": " + test.headline,
              !test.counts || test.verdict != judge::VerdictKind::Pass);
}

std::string changes_cell(const FindingRow& finding) {
  std::vector<std::string> lines = finding.changes;
  if (!finding.entry.fix.empty()) lines.push_back("stated fix: " + finding.entry.fix);
  return list_cell(lines);
}

class Page {
 public:
  explicit Page(const Programme& programme) : p_(programme) {}

  std::string make() {
    out_ = std::string(kHead) + "<title>" + xml_text(p_.title) + "</title>\n</head>\n<body>\n<h1>" +
           xml_text(p_.title) + "</h1>\n<p>" + day_text(p_.from) + " to " + day_text(p_.to) +
           ", as of " + day_text(p_.as_of) + ". " + counted(p_.tests.size(), "verified test") +
           ", " + counted(p_.findings.size(), "recorded finding") + ". " +
           (p_.pinned ? "Each bundle was signed by a key that the programme trusts."
                      : "The programme names no trusted key: each bundle is consistent, but its "
                        "signer was not checked.") +
           "</p>\n";
    concerns();
    if (!p_.limits.empty())
      out_ += "<h2>Limits of this report</h2>\n<ul>" + items(p_.limits) + "</ul>\n";
    out_ += timeline_html(p_);
    services();
    tests();
    findings();
    audit_logs();
    bundles();
    controls();
    return out_ + "</body>\n</html>\n";
  }

 private:
  void table(const std::string& title, const std::string& caption,
             std::initializer_list<const char*> columns) {
    out_ += "<h2>" + title + "</h2>\n<p class=\"caption\">" + caption +
            "</p>\n<div class=\"wide\"><table>\n<thead><tr>";
    for (const char* column : columns) out_ += "<th scope=\"col\">" + std::string(column) + "</th>";
    out_ += "</tr></thead>\n<tbody>\n";
  }
  void row(const std::string& heading, const std::string& cells) {
    out_ += "<tr><th scope=\"row\">" + breakable(heading) + "</th>" + cells + "</tr>\n";
  }
  void end_table() { out_ += "</tbody></table></div>\n"; }

  void concerns() {
    out_ += "<h2>What needs action</h2>\n";
    if (p_.concerns.empty()) {
      out_ += p_.limits.empty()
                  ? "<p>Nothing: every service was tested in time and met its objective.</p>\n"
                  : "<p>Nothing in the bundles that were given, within the limits below.</p>\n";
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
    for (const ServiceSummary& service : p_.services) {
      const double objective_ms = service.entry.recovery_objective_s * 1000;
      std::string cells =
          cell(joined(service.entry.operated_by, ", ")) + cell(seconds_text(objective_ms));
      cells += service.worst
                   ? cell(seconds_text(service.worst->ms) + " (" + service.worst->bundle + ")",
                          service.worst->ms > objective_ms)
                   : cell("not measured", true);
      if (service.last_test) {
        const TestRow& last = p_.tests[*service.last_test];
        cells += day_cell(last.day) + cell(last.scenario) + cell(last.entry.reason) +
                 testers_cell(last) +
                 cell(judge::verdict_name(last.verdict), last.verdict != judge::VerdictKind::Pass);
      } else {
        cells += cell("none", true) + "<td colspan=\"4\"></td>";
      }
      row(service.name, cells);
    }
    end_table();
  }

  void tests() {
    table("Tests", "Each is an authentic bundle; its verdict was derived again from its records.",
          {"Day", "Service", "Scenario", "Reason", "Tested by", "Approved by", "Verdict",
           "Recovery", "Bundle"});
    for (const TestRow& test : p_.tests) {
      out_ += "<tr><th scope=\"row\" class=\"day\">" + day_text(test.day) +
              (test.date_confirmed ? "<br><small>time-stamped</small>" : "") + "</th>" +
              cell(test.entry.service) + cell(test.scenario) + cell(test.entry.reason) +
              testers_cell(test) + approval_cell(test) + verdict_cell(test) +
              (test.never_back
                   ? cell("not recovered when the run ended", true)
                   : cell(test.recovery_ms ? seconds_text(*test.recovery_ms) : "none needed")) +
              cell(test.entry.bundle) + "</tr>\n";
    }
    end_table();
  }

  void bundles() {
    table("What was tested", "The software that each run recorded.",
          {"Bundle", "Software", "SHA-256 of the bundle"});
    for (const TestRow& test : p_.tests)
      row(test.entry.bundle,
          list_cell(test.tested) + "<td><code>" + xml_text(test.sha256) + "</code>" +
              (test.views_checked
                   ? ""
                   : "<br>its report files are from another build and were not checked") +
              "</td>");
    end_table();
  }

  void audit_logs() {
    if (p_.logs.empty()) return;
    table("Audit logs", "Compare the fingerprint with the one that you were given.",
          {"Read from", "Fingerprint", "Entries", "Hash of the last entry", "Last checkpoint"});
    for (const LogRow& log : p_.logs)
      row(log.source, cell(log.fingerprint) + cell(std::to_string(log.entries)) + cell(log.head) +
                          (log.checkpoint.empty() ? cell("none", true) : cell(log.checkpoint)));
    end_table();
    table("Logged runs", "Every run of the period that an audit log records.",
          {"Entry", "Day", "Experiment", "Run by", "Approved by", "Logged verdict", "Bundle"});
    for (const LoggedRun& run : p_.logged_runs)
      row(std::to_string(run.entry),
          day_cell(day_of(run.at)) + cell(run.name) + cell(run.who) +
              cell(run.approvers.empty() ? "not required" : joined(run.approvers, ", ")) +
              cell(run.outcome(), run.verdict != "pass") +
              (run.bundle.empty()
                   ? cell("missing" + (run.explanation.empty() ? "" : ": " + run.explanation), true)
                   : cell(run.bundle)));
    end_table();
  }

  void findings() {
    if (p_.findings.empty()) {
      out_ += "<h2>Findings</h2>\n<p>None was recorded.</p>\n";
      return;
    }
    table("Findings", "A retest is a later run with the same faults that passed.",
          {"Finding", "Service", "What", "Owner", "Deadline", "Found in", "Retested in",
           "What changed", "State"});
    for (const FindingRow& finding : p_.findings)
      row(finding.entry.id,
          cell(finding.entry.service) + cell(finding.entry.what) + cell(finding.entry.owner) +
              day_cell(finding.entry.deadline) + cell(finding.entry.found_in) +
              cell(finding.entry.retested_in) + changes_cell(finding) +
              cell(state_name(finding.state), finding.state == FindingState::Overdue));
    end_table();
  }

  void controls() {
    table("Requirements",
          "Evidence relevant to a requirement. No line says that one is met: that is for the "
          "organisation and its assessor to judge.",
          {"Requirement", "Subject and limits", "What the runs show", "Evidence for", "Certainty"});
    for (const ControlRow& one : p_.controls) {
      const Control& control = one.control;
      row(control.framework + " " + control.reference,
          cell(control.subject + " (" + control.source + ", " + control.source_version + ")" +
               (control.limits.empty() ? "" : ". Limits: " + control.limits)) +
              "<td class=\"long\"><ul>" +
              items(one.against, "<span class=\"bad\">Against:</span> ") + items(one.evidence) +
              items(one.not_shown, "<em>Not shown:</em> ") + "</ul></td>" +
              cell(one.services.empty() ? "no service" : joined(one.services, ", ")) +
              cell(control.certainty));
    }
    end_table();
  }

  const Programme& p_;
  std::string out_;
};

}  // namespace

std::string programme_page(const Programme& programme) {
  return Page(programme).make();
}

}  // namespace roulette::chaos::evidence::programme

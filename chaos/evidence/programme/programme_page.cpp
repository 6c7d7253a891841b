// The programme as one HTML page: see programme.h.
//
// Invariant: every text is escaped where it is written (cell(), xml_text()): names, reasons and
// titles come from people and from bundles of others. The page loads nothing.

#include <algorithm>
#include <set>

#include "chaos/base/html/markup.h"
#include "chaos/base/html/page.h"
#include "chaos/base/text/xml_text.h"
#include "chaos/evidence/programme/programme.h"
#include "chaos/judge/wording.h"
#include "common/base/strings.h"

namespace roulette::chaos::evidence::programme {
namespace {

using judge::seconds_text;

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

// Sets `this` as code. What people wrote in programme.yaml may have several lines.
std::string sentence_html(std::string raw) {
  std::ranges::replace(raw, '\n', ' ');
  return html::prose(raw);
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

std::string strength_of(const Programme& programme) {
  std::set<std::string> services;
  std::size_t counting = 0;
  for (const TestRow& test : programme.tests) {
    if (!test.counts) continue;
    services.insert(test.entry.service);
    ++counting;
  }
  return counted(counting, "verified test") + " of " + std::to_string(services.size()) + " of " +
         counted(programme.services.size(), "service") + ". " +
         (programme.pinned ? "Each bundle was signed by a key that the programme trusts."
                           : "The programme names no trusted key: each bundle is consistent, but "
                             "its signer was not checked.") +
         (programme.limits.empty()
              ? ""
              : " This report has " + counted(programme.limits.size(), "limit") + ".");
}

// "2 recorded findings, of which 1 was retested and closed"
std::string recorded_findings(const Programme& programme) {
  const std::size_t all = programme.findings.size();
  const auto closed = static_cast<std::size_t>(
      std::ranges::count(programme.findings, FindingState::Retested, &FindingRow::state));
  const std::string recorded = counted(all, "recorded finding");
  if (all == 0) return "no recorded finding";
  if (closed == 0) return recorded + (all == 1 ? ", which is" : ", which are") + " still open";
  const auto not_shown = static_cast<std::size_t>(
      std::ranges::count(programme.findings, true, &FindingRow::fix_not_shown));
  return recorded + (closed == all ? ", which" : ", of which " + std::to_string(closed)) +
         (closed == 1 ? " was" : " were") + " retested" +
         (not_shown == 0 ? " and closed"
                         : ", but no record shows the fix of " + counted(not_shown, "finding"));
}

// "Of 3 tests, 1 was inconclusive, 2 passed"
std::string test_results(const Programme& programme) {
  std::vector<std::string> results;
  const auto add = [&](judge::VerdictKind verdict, const char* one, const char* many) {
    const auto count = std::ranges::count(programme.tests, verdict, &TestRow::verdict);
    if (count > 0) results.push_back(std::to_string(count) + " " + (count == 1 ? one : many));
  };
  add(judge::VerdictKind::Fail, "failed", "failed");
  add(judge::VerdictKind::Inconclusive, "was inconclusive", "were inconclusive");
  add(judge::VerdictKind::Pass, "passed", "passed");
  if (results.empty()) return "There is no verified test";
  return "Of " + counted(programme.tests.size(), "test") + ", " + joined(results, ", ");
}

html::FirstScreen first_screen(const Programme& programme) {
  html::FirstScreen out{
      .tone = html::Tone::Pass,
      .result = "no action",
      .happened = test_results(programme) + "; " + recorded_findings(programme) + ".",
      .strength = strength_of(programme),
      .next = programme.limits.empty()
                  ? "Nothing: every service was tested in time and met its objective."
                  : "These tests call for no action. Read the limits below: they say what this "
                    "report could not check."};
  if (programme.concerns.empty()) return out;
  const bool acts = programme.count(Gravity::Finding) > 0;
  const Concern& first =
      acts ? *std::ranges::find(programme.concerns, Gravity::Finding, &Concern::gravity)
           : programme.concerns.front();
  out.tone = acts ? html::Tone::Fail : html::Tone::Open;
  out.result = acts ? "action needed" : "evidence missing";
  out.next = "Resolve " + counted(programme.concerns.size(), "item") +
             ", first: " + (first.service.empty() ? "" : first.service + ": ") + first.what;
  return out;
}

class Page {
 public:
  explicit Page(const Programme& programme) : p_(programme) {}

  std::string make() {
    concerns();
    if (!p_.limits.empty()) {
      begin_section("Limits of this report", false);
      body() += "<ul>";
      for (const std::string& limit : p_.limits) body() += html::tag("li", sentence_html(limit));
      body() += "</ul>\n";
    }
    begin_section("Timeline", false);
    body() += timeline_html(p_);
    services();
    tests();
    findings();
    audit_logs();
    bundles();
    controls();
    return html::page_text({.kind = "programme",
                            .title = p_.title,
                            .note_html = day_text(p_.from) + " to " + day_text(p_.to) + ", as of " +
                                         day_text(p_.as_of) + ".",
                            .first = first_screen(p_),
                            .sections = sections_,
                            .source = "programme.yaml and its bundles"});
  }

 private:
  void begin_section(const std::string& title, bool is_folded = true) {
    sections_.push_back({"section-" + std::to_string(sections_.size() + 1), title, "", is_folded});
  }
  std::string& body() { return sections_.back().html; }

  void table(const std::string& title, const std::string& caption,
             std::initializer_list<const char*> columns) {
    begin_section(title);
    body() += "<p class=\"caption\">" + caption + "</p>\n<div class=\"wide\"><table>\n<thead><tr>";
    for (const char* column : columns)
      body() += "<th scope=\"col\">" + std::string(column) + "</th>";
    body() += "</tr></thead>\n<tbody>\n";
  }
  void row(const std::string& heading, const std::string& cells) {
    body() += "<tr><th scope=\"row\">" + breakable(heading) + "</th>" + cells + "</tr>\n";
  }
  void end_table() { body() += "</tbody></table></div>\n"; }

  void concerns() {
    if (p_.concerns.empty()) return;
    begin_section("What needs action", false);
    body() += "<ul>\n";
    for (const Concern& concern : p_.concerns)
      body() += "<li><strong>" +
                std::string(concern.gravity == Gravity::Finding ? "Finding" : "Not shown") +
                "</strong> " + (concern.service.empty() ? "" : xml_text(concern.service) + ": ") +
                sentence_html(concern.what) + "</li>\n";
    body() += "</ul>\n";
  }

  void services() {
    table("Services",
          "Recovery is the longest time that a part took to serve again. For a signing system, it "
          "is the longest time that a client waited for a signature.",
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
      body() += "<tr><th scope=\"row\" class=\"day\">" + day_text(test.day) +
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
      begin_section("Findings");
      body() += "<p>None was recorded.</p>\n";
      return;
    }
    table("Findings", "A retest is a later run with the same faults that passed.",
          {"Finding", "Service", "What", "Owner", "Deadline", "Found in", "Retested in",
           "What changed", "State"});
    for (const FindingRow& finding : p_.findings)
      row(finding.entry.id, cell(finding.entry.service) + cell(finding.entry.what) +
                                cell(finding.entry.owner) + day_cell(finding.entry.deadline) +
                                cell(finding.entry.found_in) + cell(finding.entry.retested_in) +
                                changes_cell(finding) +
                                cell(finding.state_text(), finding.state == FindingState::Overdue));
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
  std::vector<html::Section> sections_;
};

}  // namespace

std::string programme_page(const Programme& programme) {
  return Page(programme).make();
}

}  // namespace roulette::chaos::evidence::programme

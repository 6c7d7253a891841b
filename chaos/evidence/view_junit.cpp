// JUnit XML: see views.h.
#include <algorithm>

#include "chaos/base/text/xml_text.h"
#include "chaos/evidence/views.h"
#include "chaos/judge/verdict_summary.h"

namespace roulette::chaos::evidence {
namespace {

using judge::InvariantStatus;

enum class CaseResult : std::uint8_t { Passed, Failed, Skipped };
struct Case {
  std::string class_name, name;
  CaseResult result = CaseResult::Passed;
  std::string message;
};

Case case_of(const judge::InvariantResult& invariant) {
  Case out{"invariants", invariant.id, CaseResult::Passed, {}};
  switch (invariant.status) {
    case InvariantStatus::Pass: break;
    case InvariantStatus::Fail:
      out.result = CaseResult::Failed;
      for (const std::string& violation : invariant.violations) out.message += violation + "\n";
      break;
    case InvariantStatus::Inconclusive:
    case InvariantStatus::NotExercised:
      out.result = CaseResult::Skipped;
      out.message = std::string(judge::status_name(invariant.status)) + ": " + invariant.note;
  }
  return out;
}

Case case_of(const judge::FaultRecord& fault) {
  Case out{"faults", "fault " + std::to_string(fault.fault_id) + ": " + fault.signal + " " +
                         fault.victim + " at " + fault.point,
           CaseResult::Passed, {}};
  if (!fault.fired) {
    out.result = CaseResult::Skipped;
    out.message = "did not fire: " + fault.why_not;
  } else if (fault.defect) {
    out.result = CaseResult::Failed;
    out.message = "not proven: " + unproven_text(fault);
  }
  return out;
}

void write(std::string& out, const Case& one) {
  out += "    <testcase classname=\"" + xml_text(one.class_name) + "\" name=\"" +
         xml_text(one.name) + "\"";
  if (one.result == CaseResult::Passed) {
    out += "/>\n";
    return;
  }
  const char* tag = one.result == CaseResult::Failed ? "failure" : "skipped";
  out += std::string(">\n      <") + tag + " message=\"" + xml_text(one.message) + "\"" +
         (one.result == CaseResult::Failed ? " type=\"violation\"" : "") + "/>\n    </testcase>\n";
}

// The rules, and what the verdict rests on.
std::string verdict_properties(const judge::Verdict& verdict) {
  const auto property = [](const char* name, const std::string& value) {
    return std::string("      <property name=\"") + name + "\" value=\"" + xml_text(value) +
           "\"/>\n";
  };
  std::string out = "    <properties>\n" + property("rules", std::to_string(verdict.rules));
  for (const std::string& line : judge::coverage_lines(verdict)) out += property("coverage", line);
  for (const std::string& line : judge::outage_lines(verdict)) out += property("outage", line);
  return out + "    </properties>\n";
}

const Case& case_of(const Case& one) { return one; }

template <class Items>
void write_suite(const std::string& name, const Items& items, const std::string& properties,
                 const files::Sink& out) {
  const auto count = [&](CaseResult result) {
    return std::to_string(std::count_if(items.begin(), items.end(), [&](const auto& item) {
      return case_of(item).result == result;
    }));
  };
  out("  <testsuite name=\"" + xml_text(name) + "\" tests=\"" + std::to_string(items.size()) +
      "\" failures=\"" + count(CaseResult::Failed) + "\" errors=\"0\" skipped=\"" +
      count(CaseResult::Skipped) + "\">\n" + properties);
  for (const auto& item : items) {
    std::string text;
    write(text, case_of(item));
    out(text);
  }
  out("  </testsuite>\n");
}

}  // namespace

void junit_xml(const Facts& facts, const files::Sink& out) {
  std::vector<Case> verdict{{"verdict", "verdict", CaseResult::Passed, {}}};
  if (facts.verdict.verdict != judge::VerdictKind::Pass) {
    verdict[0].result = CaseResult::Failed;  // inconclusive too: it is not green
    verdict[0].message = judge::verdict_name(facts.verdict.verdict);
    for (const std::string& reason : facts.verdict.reasons) verdict[0].message += "\n" + reason;
  }
  if (facts.verdict.other && facts.verdict.other->verdict != judge::VerdictKind::Pass) {
    verdict.push_back({"verdict", "verdict under today's rules", CaseResult::Failed, {}});
    for (const std::string& line : judge::other_result_lines(facts.verdict))
      verdict.back().message += line + "\n";
  }
  out("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites name=\"" + xml_text(facts.run) +
      "\">\n");
  write_suite("verdict", verdict, verdict_properties(facts.verdict), out);
  write_suite("invariants", facts.verdict.invariants, "", out);
  write_suite("faults", facts.records.faults, "", out);
  out("</testsuites>\n");
}

}  // namespace roulette::chaos::evidence

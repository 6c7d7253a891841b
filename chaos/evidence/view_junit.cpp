// JUnit XML: see views.h.
#include "chaos/evidence/views.h"
#include "chaos/judge/verdict_summary.h"

namespace roulette::chaos::evidence {
namespace {

using judge::InvariantStatus;

JunitCase case_of(const judge::InvariantResult& invariant) {
  JunitCase out{invariant.id};
  switch (invariant.status) {
    case InvariantStatus::Pass: break;
    case InvariantStatus::Fail:
      out.result = JunitResult::Failure;
      for (const std::string& violation : invariant.violations) out.message += violation + "\n";
      break;
    case InvariantStatus::Inconclusive:
    case InvariantStatus::NotExercised:
      out.result = JunitResult::Skipped;
      out.message = std::string(judge::status_name(invariant.status)) + ": " + invariant.note;
  }
  return out;
}

JunitCase case_of(const judge::FaultRecord& fault) {
  JunitCase out{"fault " + std::to_string(fault.fault_id) + ": " + fault.signal + " " +
                fault.victim + " at " + fault.point};
  if (!fault.fired) {
    out.result = JunitResult::Skipped;
    out.message = "did not fire: " + fault.why_not;
  } else if (fault.defect) {
    out.result = JunitResult::Failure;
    out.message = "not proven: " + unproven_text(fault);
  }
  return out;
}

// With the rules, and what the verdict rests on.
JunitSuite verdict_suite(const judge::Verdict& verdict) {
  JunitSuite out{"verdict", {{"verdict"}}, {{"rules", std::to_string(judge::kCurrentRules)}}};
  if (verdict.verdict != judge::VerdictKind::Pass) {
    out.cases[0].result = JunitResult::Failure;  // inconclusive too: it is not green
    out.cases[0].message = judge::verdict_name(verdict.verdict);
    for (const std::string& reason : verdict.reasons) out.cases[0].message += "\n" + reason;
  }
  for (const std::string& line : judge::coverage_lines(verdict))
    out.properties.emplace_back("coverage", line);
  for (const std::string& line : judge::outage_lines(verdict))
    out.properties.emplace_back("outage", line);
  return out;
}

}  // namespace

std::vector<JunitSuite> junit_suites(const judge::Verdict& verdict) {
  JunitSuite invariants{"invariants"};
  for (const judge::InvariantResult& one : verdict.invariants)
    invariants.cases.push_back(case_of(one));
  return {verdict_suite(verdict), invariants};
}

void junit_xml(const Facts& facts, const files::Sink& out) {
  std::vector<JunitSuite> suites = junit_suites(facts.verdict);
  suites.push_back({"faults"});
  for (const auto& fault : facts.records.faults) suites.back().cases.push_back(case_of(fault));
  out(junit_text(facts.run, suites));
}

}  // namespace roulette::chaos::evidence

// What a year's tests say about each requirement: see programme.h.
//
// Invariant: every sentence comes from a run and names its bundle. A failure stays on the page, and
// outweighs all evidence for its service until it is retested.
#include <algorithm>
#include <map>
#include <set>

#include "chaos/evidence/programme/programme.h"
#include "common/base/strings.h"

namespace roulette::chaos::evidence::programme {
namespace {

using Sources = std::map<std::string, std::set<std::string>>;  // bundles, by sentence

std::vector<std::string> with_sources(const Sources& sentences) {
  std::vector<std::string> out;
  for (const auto& [sentence, bundles] : sentences)
    out.push_back(sentence + " (" + joined(bundles, ", ") + ")");
  return out;
}

bool is_retested(const Programme& programme, const std::string& bundle) {
  bool any = false;
  for (const FindingRow& finding : programme.findings) {
    if (finding.entry.found_in != bundle) continue;
    if (finding.state != FindingState::Retested) return false;
    any = true;
  }
  return any;
}

// Of all runs of the test together: an exploration has many.
ControlStatement statement_about(const Control& control, const TestRow& test) {
  ControlStatement all{control};
  for (const ControlStatement& one : test.controls) {
    if (one.control.framework != control.framework || one.control.reference != control.reference)
      continue;
    std::ranges::copy(one.evidence, std::back_inserter(all.evidence));
    std::ranges::copy(one.against, std::back_inserter(all.against));
    std::ranges::copy(one.not_shown, std::back_inserter(all.not_shown));
  }
  return all;
}

const ServiceEntry& service_entry_of(const Programme& programme, const TestRow& test) {
  return std::ranges::find(programme.services, test.entry.service, &ServiceSummary::name)->entry;
}

// A run does not know the objective, so it passes without meeting it.
bool missed_objective(const Programme& programme, const TestRow& test) {
  return test.never_back || test.recovery_ms.value_or(0) >
                                service_entry_of(programme, test).recovery_objective_s * 1000;
}

// Those that take part in this test, and that no test of its service has hit in the period.
std::set<std::string> parts_never_hit(const Programme& programme, const TestRow& test) {
  std::set<std::string> out = test.parts;
  for (const TestRow& other : programme.tests) {
    if (other.entry.service != test.entry.service || !other.is_conclusive()) continue;
    for (const std::string& part : other.parts_hit) out.erase(part);
  }
  return out;
}

ControlRow control_row(const Programme& programme, const Control& control) {
  Sources shown, against, not_shown;
  std::set<std::string> supported, contradicted = programme.doubted;
  std::set<std::pair<std::string, std::string>> scenarios;  // only the latest test of each supports
  for (auto latest = programme.tests.rbegin(); latest != programme.tests.rend(); ++latest) {
    const TestRow& test = *latest;
    const std::string& bundle = test.entry.bundle;
    const bool retested = is_retested(programme, bundle);
    const ControlStatement one = statement_about(control, test);
    for (const std::string& sentence : one.against)
      against[sentence].insert(bundle + (retested ? " [retested]" : ""));
    const bool failed = test.verdict == judge::VerdictKind::Fail;
    if ((failed || !one.against.empty()) && !retested) contradicted.insert(test.entry.service);
    if (failed && !retested && one.against.empty())
      not_shown["A failure has not been retested"].insert(bundle);
    if (control.about_recovery && missed_objective(programme, test)) {
      against["The recovery objective was missed"].insert(bundle);
      contradicted.insert(test.entry.service);
    } else if (control.about_recovery &&
               test.recovery_in_doubt(service_entry_of(programme, test))) {
      not_shown["A hold of blocks leaves the recovery time in doubt"].insert(bundle);
      contradicted.insert(test.entry.service);
    }
    // An inconclusive test supports nothing, and leaves the earlier ones in doubt.
    if (!test.is_conclusive() && test.verdict != judge::VerdictKind::Inconclusive) continue;
    if (!scenarios.emplace(test.entry.service, test.scenario).second) continue;
    for (const std::string& sentence : one.not_shown) not_shown[sentence].insert(bundle);
    if (!test.is_conclusive() || one.status() != ControlStatus::Supported) continue;
    for (const std::string& sentence : one.evidence) shown[sentence].insert(bundle);
    supported.insert(test.entry.service);
    if (!control.about_testing) continue;
    if (const std::set<std::string> spared = parts_never_hit(programme, test); !spared.empty()) {
      not_shown["No test of the period hit " + joined(spared, ", ")].insert(bundle);
      contradicted.insert(test.entry.service);
    }
  }
  ControlRow row{control, with_sources(shown), with_sources(against), with_sources(not_shown)};
  std::ranges::set_difference(supported, contradicted, std::back_inserter(row.services));
  // A failed run without a bundle could be of any service, and against any requirement.
  for (const LoggedRun& run : programme.logged_runs) {
    if (run.verdict != "fail" || !run.bundle.empty()) continue;
    row.against.push_back(run.label() + " failed, and its bundle is missing");
  }
  // So could any run that an unlisted bundle or a gap in the audit log hides.
  if (std::ranges::count(programme.concerns, "", &Concern::service) > 0) row.services.clear();
  return row;
}

}  // namespace

std::vector<ControlRow> controls_of(const Programme& programme) {
  std::vector<ControlRow> out;
  for (const Control& control : all_controls()) out.push_back(control_row(programme, control));
  return out;
}

}  // namespace roulette::chaos::evidence::programme

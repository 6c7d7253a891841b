// The facts of a run in other tools' formats: files of a bundle that are functions of its records.
//
// Invariant: the same records and verdict give the same bytes, so verify makes them again and
// compares. Nothing is judged here and nothing is left out that would make a run look better.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "chaos/evidence/attached.h"
#include "chaos/judge/judged_run.h"
#include "chaos/judge/wording.h"

namespace roulette::evidence {

// A bundle says which views it has. Those of an older number are covered by the signature only.
// Raise check::kWording in a release whose views give other bytes for the same records.
inline constexpr std::int64_t kViews = check::kWording;

struct View {
  std::string name;  // within the run's folder
  std::string content;
};

// `environment`, `journal` and `events` are texts of their files.
struct Facts {
  std::string run;
  const check::RunRecords& records;
  const check::Verdict& verdict;
  const check::Details& details;
  std::string_view environment, journal, events;
  AttachedTexts attached;  // they hold: check_attached()
};

[[nodiscard]] std::vector<View> views_of(const Facts& facts);

// Why a fault did not fire, or is not proven; empty for one that counts.
[[nodiscard]] std::string unproven_text(const check::FaultRecord& fault);

// ---- one a file (view_*.cpp) ----
// A case for each invariant and each fault: failed, skipped (not exercised, inconclusive, not
// fired), or passed. Source: the JUnit XML of Ant as Jenkins' xunit schema has it.
[[nodiscard]] std::string junit_xml(const Facts& facts);
// report.json: all that a report shows (`{format: "roulette-report", version: 1, ...}`, one line).
[[nodiscard]] std::string report_json(const Facts& facts);
// operations.csv: a row an operation of the client, RFC 4180, with a heading.
[[nodiscard]] std::string operations_csv(const Facts& facts);
// chaos-toolkit/journal.json: the Chaos Toolkit's "Experiment Journal". `run` has the method's
// activity and one for each fault; `deviated` too when the verdict is `fail`.
[[nodiscard]] std::string chaos_toolkit_journal(const Facts& facts);
// oscal/assessment-plan.json and oscal/assessment-results.json: OSCAL 1.1.2; an objective, an
// observation and a finding for each invariant, an observation for each fault.
[[nodiscard]] std::string oscal_plan(const Facts& facts);
[[nodiscard]] std::string oscal_results(const Facts& facts);

}  // namespace roulette::evidence

// The facts of a run in other tools' formats: files of a bundle that are functions of its records.
//
// Invariant: the same records and verdict give the same bytes, so verify makes them again and
// compares. Nothing is judged here and nothing is left out that would make a run look better.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "chaos/base/files/pieces.h"
#include "chaos/base/html/page.h"
#include "chaos/base/text/junit_text.h"
#include "chaos/evidence/attached.h"
#include "chaos/judge/judged_run.h"
#include "chaos/judge/wording.h"

namespace roulette::chaos::evidence {

// A bundle says which views it has. Those of an older number are covered by the signature only.
// Raise judge::kWording in a release whose views give other bytes for the same records.
inline constexpr std::int64_t kViews = judge::kWording;

// `environment` and `journal` are texts of their files.
struct Facts {
  std::string run;
  const judge::RunRecords& records;
  const judge::Verdict& verdict;
  const judge::Details& details;
  std::string environment, journal;
};

struct View {
  std::string name;  // within the run's folder
  void (*write)(const Facts&, const files::Sink&);
};
// All but report.json. They grow with the run, so they are written in pieces.
[[nodiscard]] std::vector<View> streamed_views();

// Why a fault did not fire, or is not proven; empty for one that counts.
[[nodiscard]] std::string unproven_text(const judge::FaultRecord& fault);

// ---- one a file (view_*.cpp) ----
// A case for each invariant and each fault: failed, skipped (not exercised, inconclusive, not
// fired), or passed.
void junit_xml(const Facts& facts, const files::Sink& out);
// Its suites without that of the faults, which needs the records.
[[nodiscard]] std::vector<JunitSuite> junit_suites(const judge::Verdict& verdict);
// What a report says first, for a reader who does not know the tool.
[[nodiscard]] html::FirstScreen first_screen_of(const judge::Verdict& verdict);
// report.json: all that a report shows (`{format: "roulette-report", version: 1, ...}`, one line).
// A long run is condensed, so that a browser can open it. `attached` has passed check_attached().
[[nodiscard]] Result<std::string> report_json(const Facts& facts, const files::Producer& events,
                                              const AttachedTexts& attached);
// operations.csv: a row an operation of the client, RFC 4180, with a heading.
void operations_csv(const Facts& facts, const files::Sink& out);
// chaos-toolkit/journal.json: the Chaos Toolkit's "Experiment Journal". `run` has the method's
// activity and one for each fault; `deviated` too when the verdict is `fail`.
void chaos_toolkit_journal(const Facts& facts, const files::Sink& out);
// oscal/assessment-plan.json and oscal/assessment-results.json: OSCAL 1.1.2; an objective, an
// observation and a finding for each invariant, an observation for each fault.
void oscal_plan(const Facts& facts, const files::Sink& out);
void oscal_results(const Facts& facts, const files::Sink& out);

}  // namespace roulette::chaos::evidence

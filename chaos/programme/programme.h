// A year of tests on one page: per service its recovery objective beside the worst that was
// measured, the last test, who tested and who operates; findings with the run that retested them.
//
// Invariant: every figure is of an authentic bundle that programme.yaml names. What does not
// verify, is named by nobody, is there twice or lies outside the year is left out by name, and the
// programme is then not whole. Nothing here says that a requirement is met: that is for people to
// judge.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "chaos/programme/evidence_run.h"
#include "chaos/programme/programme_file.h"

namespace roulette::programme {

// Finding: something is not as the programme says it must be (exit code 1). Missing: it cannot be
// judged (2).
enum class Gravity : std::uint8_t { Finding, Missing };
struct Concern {
  Gravity gravity = Gravity::Finding;
  std::string service;  // empty: of the whole programme
  std::string what;     // with what to do
};

struct Worst {
  double ms = 0;
  std::string bundle;
};
struct TestRow {
  TestEntry entry;
  std::string run, sha256, signer, scenario, headline;
  Day day = 0;
  check::VerdictKind verdict = check::VerdictKind::Inconclusive;
  std::optional<double> recovery_ms;  // the worst of that run; none where nobody had to recover
  bool never_back = false;            // or not before the load ended
  bool views_checked = true;
  bool shows_keys = false;  // as evidence/controls.h has it
};
struct ServiceRow {
  std::string name;
  ServiceEntry entry;
  std::optional<Worst> worst;
  std::optional<std::size_t> last_test;  // index of `tests`: the latest with a pass or a fail
  std::size_t tests = 0;
};
enum class FindingState : std::uint8_t { Retested, Open, Overdue };
[[nodiscard]] const char* state_name(FindingState state);  // "retested", "open", "overdue"
struct FindingRow {
  FindingEntry entry;
  FindingState state = FindingState::Open;
  std::string why_open;  // why the run that is named does not retest it; else empty
};
struct ControlRow {
  std::string framework, reference, subject, source, certainty, evidence, limits;
  std::vector<std::string> services;  // whose tests are evidence for it
};

struct Programme {
  std::string title;
  Day from = 0, to = 0, as_of = 0;
  bool pinned = false;  // programme.yaml says whose bundles count
  std::vector<ServiceRow> services;
  std::vector<TestRow> tests;  // by day
  std::vector<FindingRow> findings;
  std::vector<ControlRow> controls;
  std::vector<Concern> concerns;
  [[nodiscard]] std::size_t count(Gravity gravity) const;
};

// A bundle beside programme.yaml: what it shows, or why it shows nothing.
struct FoundBundle {
  std::string name;
  Result<EvidenceRun> run;
};
[[nodiscard]] Programme make_programme(const ProgrammeFile& file,
                                       const std::vector<FoundBundle>& bundles, Day as_of);

[[nodiscard]] std::vector<ControlRow> controls_of(const std::vector<ServiceRow>& services,
                                                  const std::vector<TestRow>& tests);

[[nodiscard]] std::string programme_json(const Programme& programme);
// One page without scripts, fonts or pictures from elsewhere; what people wrote stays text.
[[nodiscard]] std::string programme_page(const Programme& programme);

}  // namespace roulette::programme

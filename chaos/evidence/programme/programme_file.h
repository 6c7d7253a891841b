// programme.yaml: what a year of tests needs to know beside its bundles: who operates what, who
// tested it and why, which findings there are.
//
// Invariant: a ProgrammeFile that was read is complete and refers to nothing that it does not name;
// whatever is wrong was refused with file, line and remedy (ErrorKind::Usage). Whether a bundle is
// there and authentic is programme.h's business.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/base/result.h"

namespace roulette::chaos::evidence::programme {

// Days since 1970-01-01, UTC.
using Day = std::int64_t;
[[nodiscard]] std::optional<Day> read_day(const std::string& text);  // "2026-03-31"
[[nodiscard]] std::string day_text(Day day);
[[nodiscard]] constexpr Day day_of(std::int64_t unix_s) {
  return unix_s / 86'400;
}

struct ServiceEntry {
  std::vector<std::string> operated_by;
  double recovery_objective_s = 0;
  std::optional<Day> test_every_days;
};
struct TestEntry {
  std::string bundle, service, reason;
  std::vector<std::string> tested_by;  // may be empty where a signature names the tester
};
struct FindingEntry {
  std::string id, service, what, owner;
  std::string found_in;     // a bundle of `tests`
  std::string retested_in;  // another one; or empty
  std::string fix;          // what was changed, where the runs' records do not show it
  Day deadline = 0;
};
struct GovernanceEntry {
  std::string folder, fingerprint;
  std::map<std::uint64_t, std::string> explained;  // reasons, by the entry of a run or a plan
};

struct ProgrammeFile {
  std::string title;
  Day from = 0, to = 0;            // both included
  std::vector<std::string> trust;  // fingerprints of who may sign; empty: anybody
  std::vector<GovernanceEntry> governance;
  std::string tsa;                            // a PEM file; empty: time stamps are not required
  std::map<std::string, std::string> people;  // by name in an audit log, or key fingerprint
  std::map<std::string, ServiceEntry> services;
  std::vector<TestEntry> tests;
  std::vector<FindingEntry> findings;
  [[nodiscard]] bool covers(std::int64_t unix_s) const {
    return day_of(unix_s) >= from && day_of(unix_s) <= to;
  }
};

// `name` is how errors call it.
[[nodiscard]] Result<ProgrammeFile> parse_programme(const std::string& text,
                                                    const std::string& name);

}  // namespace roulette::chaos::evidence::programme

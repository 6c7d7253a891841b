// What one run says about each requirement of controls.json (docs/audit/programme.md).
//
// Invariants: a statement about the system is evidence only if the run passed, its invariants held
// and a fault that tests it was proven on a part that takes part in an operation. Nothing here says
// that a requirement is met.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "chaos/judge/run_records.h"
#include "chaos/judge/verdict.h"

namespace roulette::chaos::evidence {

struct Control {
  std::string framework, reference, subject;  // "CCSS", "1.05", "Key Material Usage"
  std::string source, source_version, certainty;
  std::string limits;  // that apply to every run
  bool about_recovery = false, about_testing = false;
};
[[nodiscard]] std::vector<Control> all_controls();

enum class ControlStatus : std::uint8_t { Supported, Contradicted, NotShown };
// "supported", "contradicted", "not-shown"
[[nodiscard]] const char* control_status_name(ControlStatus status);

struct ControlStatement {
  Control control;
  std::vector<std::string> evidence = {}, against = {}, not_shown = {};  // sentences
  [[nodiscard]] ControlStatus status() const;  // one sentence against outweighs all evidence
};
// In the order of all_controls(), without those that this run has no invariant for. The worse of
// the verdict and its `other` result counts.
[[nodiscard]] std::vector<ControlStatement> control_statements(const judge::Verdict& verdict,
                                                               const judge::RunRecords& records);
// The same as `controls` of report.json.
[[nodiscard]] std::string control_mapping_json(const judge::Verdict& verdict,
                                               const judge::RunRecords& records);

}  // namespace roulette::chaos::evidence

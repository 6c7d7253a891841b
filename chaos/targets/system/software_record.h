// `software` of environment.json: what all parts ran at the start and at the end of a run.
//
// Both surveys run the loop, and give up when `cancelled` becomes true.
#pragma once

#include <map>
#include <set>
#include <string>

#include "chaos/targets/system/part_victims.h"

namespace roulette::chaos::targets {

class SoftwareRecord {
 public:
  using ByPart = std::map<std::string, std::set<SoftwareItem>>;
  SoftwareRecord(SystemState& system, const PartVictims& parts, const bool& cancelled)
      : system_(system), parts_(parts), cancelled_(cancelled) {}

  // Fails if a version probe does.
  [[nodiscard]] Status survey_start();
  [[nodiscard]] const ByPart& at_start() const { return at_start_; }
  // Adds what is new to the run's environment.json: a restart may have loaded another build.
  [[nodiscard]] Status survey_end(const Say& say);

 private:
  [[nodiscard]] ByPart survey() const;

  SystemState& system_;
  const PartVictims& parts_;
  const bool& cancelled_;
  ByPart at_start_;
};

}  // namespace roulette::chaos::targets

// A failed run as two drafts in Markdown: a blameless post-mortem and a runbook.
//
// Invariant: what is filled in stands in the run's records; what only people know is a line that
// begins with "Fill in:". Neither names a person, and neither is made of a run that did not fail.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "chaos/evidence/programme/run_timeline.h"

namespace roulette::chaos::evidence::programme {

struct Incident {
  std::string run;  // the folder's name
  experiment::Experiment experiment;
  judge::Verdict verdict;
  std::vector<Moment> timeline;
  std::int64_t start_s = 0;
  std::int64_t wall_from_us = 0;  // Unix time of the clock's zero; 0: no record says
};

// Preflight, with what to do instead, of a run whose verdict is another one.
[[nodiscard]] Result<Incident> read_incident(const std::string& run_dir);
[[nodiscard]] std::string postmortem_markdown(const Incident& incident);
[[nodiscard]] std::string runbook_markdown(const Incident& incident);

}  // namespace roulette::chaos::evidence::programme

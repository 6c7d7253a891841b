// What an exploration may do: `explore` of an experiment file, with its defaults.
//
// Invariant: the planner uses no other part and no other kind of fault, so an approval of the scope
// covers every run.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "chaos/experiment/experiment.h"
#include "chaos/experiment/scope_kind.h"
#include "common/base/result.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {

struct ExploreTerms;

struct ExploreScope {
  std::vector<std::string> parts;                // that may be hit
  std::vector<std::string> kinds;                // names of explore_kinds()
  std::vector<std::string> skipped;              // kinds that the file leaves out
  std::uint32_t pause_ms = 0;                    // of a fault that must outlast a lease
  std::uint32_t absence_ms = 0;                  // of one that must outlast the file's timers
  std::vector<std::string> requested = {};       // kinds under `also`
  std::vector<std::string> unrequested = {};     // kinds that only `also` would add
  std::vector<std::string> spared_parts = {};    // that may not be hit
  std::vector<std::string> untapped = {};        // connections that need no tap: "worker:443"
  std::vector<std::string> procedure_taps = {};  // whose servers no operation uses
  std::vector<std::string> standby_taps = {};    // that operations use only after a failover
  bool has_short_absences = false;               // `absence_ms` is below its default

  [[nodiscard]] bool hits(const std::string& part) const;
  [[nodiscard]] bool allows(const std::string& kind) const;
};

// The registry's kinds with the use that a workload has for them, then the workload's own.
[[nodiscard]] ExploreKinds explore_kinds(const ExploreTerms& terms);

// Usage, with the line, if the file cannot be explored.
[[nodiscard]] Result<ExploreScope> explore_scope(const Experiment& experiment);

// Usage, with the line and the upgrade step, for a key of `explore` that only stored files may
// have.
[[nodiscard]] Status refuse_retired_explore_keys(const Experiment& experiment);

// Removes ExploreTerms::dropped_keys from `system` of the file.
void drop_unexplored_keys(const Experiment& explored, json& system);

// One run of an exploration: the explored file with other values for `title`, `description` and
// `tags`, and in its extension for `seed`, `workload`, `faults`, `sequence`, `observe` and `floor`.
// `explore` is removed, and so are the objectives that many faults in a row would miss.
// `changes` has these keys side by side. The text is JSON.
[[nodiscard]] Result<Experiment> derived_experiment(const Experiment& explored,
                                                    const json& changes);

}  // namespace roulette::chaos::experiment

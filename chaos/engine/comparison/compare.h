// One experiment as many: the same load and the same faults against variants of the system.
//
// Invariant: all variants of a plan have the file's seed, workload and moments of timed faults;
// each is a complete experiment of its own, checked like any file, so that its run is judged by the
// ordinary checkers from its folder alone. Runs nothing.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chaos/experiment/experiment.h"
#include "common/base/bytes.h"

namespace roulette::chaos::engine {

struct Variant {
  std::string name;       // the scheme's, or as the file calls it
  std::string scheme;
  std::string shape;      // "3 of 5 signers, 2 coordinators, 3 ledgers on etcd (3)"
  experiment::Experiment experiment;  // its text is the variant's own file
  std::vector<std::string> notes;
};
struct ComparePlan {
  experiment::Experiment experiment;  // the file
  Hash32 schedule_hash{};  // of the file's own cluster; each variant's run has its own besides
  std::uint32_t late_ms = 1000;
  std::vector<Variant> variants;  // the others are held against the first
};

struct CompareChoice {
  std::vector<std::string> schemes;  // empty: the file's variants, or every scheme of this build
  std::optional<std::uint64_t> seed;
  std::optional<std::uint32_t> duration_s;
};

// The variants of one file, as its VariantKind (variant_kind.h) derives them.
// ErrorKind::Usage with file and line. `name` is the file's, for messages.
[[nodiscard]] Result<ComparePlan> plan_compare(const std::string& text, const std::string& name,
                                               const CompareChoice& choice);

}  // namespace roulette::chaos::engine

// The parts of `roulette bench`: each measures, prints its table to `to` and returns its JSON.
//
// Invariant: what was measured is printed and not judged; a part that could not be measured is an
// error, never an empty table.
#pragma once

#include <cstdint>
#include <cstdio>
#include <string>
#include <vector>

#include "chaos/engine/subject_flags.h"
#include "common/base/result.h"
#include "common/json/json.h"

namespace roulette::chaos::cluster::bench {

struct BenchOptions {
  unsigned repetitions = 9;      // of each step
  std::size_t signatures = 400;  // of each set-up of signers
  std::uint32_t seconds = 10;    // of each row of the service, without its warm-up
  std::vector<std::uint32_t> clients{1, 8, 64, 256};  // with 3-of-5
  std::vector<std::uint16_t> signers{3, 5, 7, 15};    // with 8 clients
  std::string runs_dir = "runs";
  engine::FlagValues subject_flags;
};
[[nodiscard]] Result<json> bench_steps(const BenchOptions& options, std::FILE* to);
[[nodiscard]] Result<json> bench_signing(const BenchOptions& options, std::FILE* to);
[[nodiscard]] Result<json> bench_service(const BenchOptions& options, std::FILE* to);
[[nodiscard]] Result<json> bench_load(const BenchOptions& options, std::FILE* to);

// Signatures a second of the default cluster, with the largest of `clients`.
[[nodiscard]] Result<double> peak_signing_rate(const BenchOptions& options);

}  // namespace roulette::chaos::cluster::bench

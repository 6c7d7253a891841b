// `roulette replay`, which `roulette sim --from-run` also uses.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace roulette::chaos::cluster {

struct ReplayOptions {
  std::string file, out_dir = "sim-failures";
  std::optional<std::uint64_t> seed;
  std::string scheme = "frost";  // for `seed`; a file names its own
  bool all = false, json = false, as_experiment = false, shrink = false;
};
[[nodiscard]] int replay_command(const ReplayOptions& options);

}  // namespace roulette::chaos::cluster

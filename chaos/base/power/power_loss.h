// What a simulated power loss took from a process's files, as its record says
// (docs/reference/records.md).
#pragma once

#include <cstdint>
#include <string>

namespace roulette::chaos::inline base::power {

struct PowerLoss {
  std::uint64_t files = 0, writes = 0, bytes = 0;  // taken back; a changed name counts as a file
  std::uint64_t writes_seen = 0, syncs_seen = 0;   // since the process started, to any file
  std::string doubt;  // why the files may not be what a disk would hold; empty: they are
  friend bool operator==(const PowerLoss&, const PowerLoss&) = default;
};

}  // namespace roulette::chaos::inline base::power

// Notices when the disk of a run is full, and keeps room on it for the records and the verdict.
//
// Invariant: its files have no names, so their space is free again however the process ends.
#pragma once

#include <cstdint>
#include <string>

#include "common/runtime/descriptor.h"

namespace roulette::chaos::engine {

// With less, etcd cannot allocate its next log file.
inline constexpr std::uint64_t kLeastFreeMiB = 64;

class DiskWatch {
 public:
  explicit DiskWatch(std::string run_dir);

  // Looks now. A sentence with the remedy if the disk is full or ever was; otherwise empty.
  const std::string& failure();
  // Gives up most of the room, for the last records.
  void free_for_records() const;
  // Gives up the rest, and looks no more.
  void free_for_verdict();

 private:
  void note_error(int number);

  std::string run_dir_, failure_;
  runtime::Descriptor reserve_, probe_;
};

}  // namespace roulette::chaos::engine

// The disk faults of one part: power loss, wiped and rolled-back (docs/guides/faults.md).
//
// Invariants: the data directory is checked (data_directory.h) before every change, and is changed
// only while the part is down. A wipe or rollback that would take nothing away is an error, so that
// its fault is not proven.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <future>
#include <optional>

#include "chaos/base/power/power_loss.h"
#include "chaos/targets/recovery.h"
#include "chaos/targets/system/data_copy.h"
#include "chaos/targets/system/part.h"

namespace roulette::chaos::targets {

struct SystemState;

class PartDisk {
 public:
  // `meanwhile` is called often while the loop is kept from running.
  PartDisk(SystemState& system, Part& part, DataCopy::Meanwhile meanwhile);

  // While the part does not run.
  [[nodiscard]] Status check() const;
  // Pauses the part and copies its data, for rollbacks. Runs the loop.
  [[nodiscard]] Status keep_copy();
  // The part has ended. Looks for other users of its directory on another thread, because the loop
  // also sends the load. `checked`, if given, is called from the loop when that is done.
  void ended(std::function<void()> checked);
  // The part has been killed.
  [[nodiscard]] power::PowerLoss lose_power();
  // The part has ended. `how` is Wiped or RolledBack.
  [[nodiscard]] Status take_data(RecoverHow how, std::uint32_t fault_id);
  // The part is started again.
  void restarts() { before_power_loss_.reset(); }

 private:
  void await_check();

  SystemState& system_;
  Part& part_;
  DataCopy::Meanwhile meanwhile_;
  std::filesystem::path dir_;
  std::shared_future<Status> unused_;  // since the part last ended
  std::function<void()> checked_;
  runtime::Timer timer_;
  DataCopy copy_;
  // What the part had done is measured before a power loss undoes some of it.
  struct Changes {
    Result<DataExtent> since_empty, since_copy;
  };
  std::optional<Changes> before_power_loss_;
};

}  // namespace roulette::chaos::targets

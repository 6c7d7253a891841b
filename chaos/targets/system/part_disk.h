// The disk faults of one part: power loss, wiped, rolled-back and fill-disk
// (docs/guides/faults.md).
//
// Invariants: the data directory is checked (data_directory.h, data_volumes.h) before every change,
// and its files are changed only while the part is down. A wipe of an empty directory is an error,
// and so is a rollback if the directory and its copy are both empty, so that no fault is proven.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <future>
#include <optional>

#include "chaos/base/power/power_loss.h"
#include "chaos/targets/recovery.h"
#include "chaos/targets/system/data_copy.h"
#include "chaos/targets/system/data_volumes.h"
#include "chaos/targets/system/part.h"

namespace roulette::chaos::targets {

struct SystemState;

class PartDisk {
 public:
  // `meanwhile` is called often while the loop is kept from running.
  PartDisk(SystemState& system, Part& part, DataCopy::Meanwhile meanwhile);

  // While the part does not run.
  [[nodiscard]] Status check() const;
  // Once the part serves: checks its volumes, and copies its data for rollbacks. Runs the loop.
  [[nodiscard]] Status prepare();
  // A container's volumes can be found only while it runs.
  void before_kill();
  // Returns how many bytes it took.
  [[nodiscard]] Result<std::uint64_t> fill();
  // Undoes that.
  [[nodiscard]] Status release();
  // The part has ended. Looks for other users of its directory on another thread, because the loop
  // also sends the load. `checked`, if given, is called from the loop when that is done.
  void ended(std::function<void()> checked);
  // The part has been killed.
  [[nodiscard]] power::PowerLoss lose_power();
  // The part has ended. `how` is Wiped or RolledBack. Returns what has changed, which a rollback
  // records even if that is nothing: a correct part may write nothing while it works.
  [[nodiscard]] Result<DataExtent> take_data(RecoverHow how, std::uint32_t fault_id);
  // The part is started again.
  void restarts();

 private:
  void await_check();
  [[nodiscard]] Status keep_copy();
  [[nodiscard]] Result<DataExtent> copy_data();
  [[nodiscard]] Result<DataExtent> replace_data(RecoverHow how);
  // A step of DataVolumes, in the part's agent or here. Blocks.
  [[nodiscard]] Result<DataExtent> on_volumes(std::string step);
  [[nodiscard]] Result<DataExtent> open_for(const std::string& step);

  SystemState& system_;
  Part& part_;
  DataCopy::Meanwhile meanwhile_;
  std::filesystem::path dir_;
  std::shared_future<Status> unused_;  // since the part last ended
  std::function<void()> checked_;
  runtime::Timer timer_;
  DataCopy copy_;  // of a local part
  std::uint64_t copied_files_ = 0;
  HasVolumes* remote_ = part_.control().as<HasVolumes>();  // may be null
  DataVolumes local_;
  std::optional<Status> opened_;  // by before_kill()
  // What the part had done is measured before a power loss undoes some of it.
  struct Changes {
    Result<DataExtent> since_empty, since_copy;
  };
  std::optional<Changes> before_power_loss_;
};

}  // namespace roulette::chaos::targets

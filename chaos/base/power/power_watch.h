// Tracks a process's unsynced writes across its restarts, so that a power loss can drop them.
//
// Invariant: after lose() the files of its folder are what a disk may hold after a power cut
// (unsynced_file.h, durable_names.h). A sync counts only if it succeeded, which is known because
// the watch performs it for the process. Whatever could not be followed, in any incarnation since
// the last power loss, is reported in `doubt`. Memory that is mapped for writing is not followed;
// SQLite's -shm is the one kind that needs no care.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "chaos/base/power/call_listener.h"
#include "chaos/base/power/power_loss.h"
#include "common/base/result.h"

namespace roulette::chaos::inline base::power {

class SyncGate;

// The disk of a process: everything in its folder but what is spared.
struct DiskScope {
  std::string folder;               // absolute
  std::vector<std::string> spared;  // files, by their paths in it
  // A name is durable only after an fsync of its folder. False: at once.
  bool loses_names = false;
  // An unsynced write outside the folder is a doubt: it could be the data that matters.
  bool confined = false;
  // Called on the watcher's threads before each sync and each O_SYNC write, and may block. Returns
  // 0, or -errno to make that call fail.
  std::function<int()> before_sync = {};
  // With `loses_names`: keeps the names that Linux's journaling file systems keep, on which most
  // programs rely (durable_names.h). Renames must be watched.
  bool journaled = false;
  // `writes_seen` and `syncs_seen` count what happened in the folder, over all incarnations.
  bool counts_folder = false;
};

class PowerWatch {
 public:
  // Like system_sync().
  using Sync = std::function<int(long call, int fd)>;

  explicit PowerWatch(DiskScope scope, Sync sync = system_sync);
  ~PowerWatch();
  PowerWatch(const PowerWatch&) = delete;
  PowerWatch& operator=(const PowerWatch&) = delete;

  // An incarnation starts under install_write_filter(). This takes its listener, and closes it.
  void begin(int listener);
  // Instead of begin(): the handler for a listener that the caller keeps.
  [[nodiscard]] CallAnswer answer(SystemCall& call);
  // Before a call that may be held, and then never reaches answer().
  void expect(const SystemCall& call);
  // lose() and settle() open it again.
  [[nodiscard]] SyncGate& gate();
  // Its process ended and was reaped without a power loss: unsynced data stays, still unsynced.
  void end();
  // Its process ended and was reaped, and the power went.
  [[nodiscard]] PowerLoss lose();
  // Between incarnations: the files' present contents count as synced, since another program wrote
  // them.
  void settle();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace roulette::chaos::inline base::power

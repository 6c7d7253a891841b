// The examined signer as a process that is started here, is killed, and loses its power, and whose
// disk can be slow, fail, or be restored from a copy.
//
// Invariant: it is gone when this is. Where loses_power() is false, cut_power() is a SIGKILL and
// no sync is held or failed.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "chaos/cluster/conform/conform_files.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::cluster::conform {

class SignerProcess {
 public:
  using Done = std::function<bool()>;
  enum class Copy : std::uint8_t { BeforeFirstStart, Latest };

  [[nodiscard]] static Result<std::unique_ptr<SignerProcess>> create(runtime::EventLoop& loop,
                                                                     const Files& files,
                                                                     const std::string& command);
  ~SignerProcess();

  [[nodiscard]] Status start();
  [[nodiscard]] bool runs() const;
  // At once; until_gone() waits for its end.
  void cut_power();
  void kill();
  void terminate();
  [[nodiscard]] bool until_gone(Duration limit);
  [[nodiscard]] std::optional<int> exit_code() const;  // of its last end, if it had one
  [[nodiscard]] bool loses_power() const;              // false: a plain kill
  // Why its files may not be what a disk would hold after the last cut_power(); empty: they are.
  [[nodiscard]] const std::string& doubt() const;

  // From now on each sync waits, or fails with EIO, until allow_syncs() or the next start.
  void hold_syncs();
  void fail_syncs();
  void allow_syncs();
  [[nodiscard]] bool met_sync() const;  // since hold_syncs() or fail_syncs()
  // Runs the loop until a sync waits, or `done`.
  void until_sync(const Done& done);
  // Runs the loop for as long as the signer needs to send what does not wait for a held sync.
  void linger(const Done& done);
  // Lingers at each held sync before it lets that one through, until `done`.
  void release_syncs_slowly(const Done& done);

  // Of its folder, while it does not run.
  [[nodiscard]] Status save_folder(Copy copy);
  [[nodiscard]] Status restore_folder(Copy copy);

 private:
  struct State;
  explicit SignerProcess(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace roulette::chaos::cluster::conform

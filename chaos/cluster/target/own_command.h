// A short-lived command of one of our own programs: a ceremony, a renewal, a signature.
//
// Invariant: it is killed, if it still runs, and reaped with this object; it dies with the tool.
#pragma once

#include <filesystem>
#include <memory>
#include <string>

#include "chaos/base/process/spawner.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::cluster {

class OwnCommand {
 public:
  // `request` needs no environment. `controlled`: adds `--control-fd 3`, the peer of control().
  [[nodiscard]] static Result<std::unique_ptr<OwnCommand>> start(Spawner& spawner,
                                                                 SpawnRequest request,
                                                                 bool controlled);
  ~OwnCommand();

  // Readable once it has exited.
  [[nodiscard]] int pidfd() const { return pidfd_.get(); }
  [[nodiscard]] int control() const { return control_.get(); }
  [[nodiscard]] bool has_exited() const;
  // Reaps it, and so blocks while it runs.
  [[nodiscard]] bool exited_with_zero();
  [[nodiscard]] std::string last_output_line() const;

 private:
  pid_t pid_ = -1;
  runtime::Descriptor pidfd_, control_;
  std::filesystem::path output_;
};

}  // namespace roulette::chaos::cluster

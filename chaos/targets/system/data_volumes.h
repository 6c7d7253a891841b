// The data directories of one process, as it sees them: copied, replaced or filled.
//
// Invariants: a directory is reached through the process's root, without a symbolic link, is on a
// writable mount other than that root, and contains no mount. It stays open after the process has
// died. Only a small file system that is mounted exactly there is filled, with a file that has no
// name, so the kernel frees the space if this process is killed.
#pragma once

#include <future>
#include <map>
#include <string>
#include <vector>

#include <sys/types.h>

#include "chaos/targets/system/data_copy.h"
#include "common/json/json.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::targets {

inline constexpr std::uint64_t kMaxFilledBytes = 1ULL << 30;  // the size of the file system

class DataVolumes {
 public:
  // `request` is {step, dirs}. The steps:
  //   open       finds `dirs` in process `pid`. Each of the next five needs it anew
  //   copy       the process is paused
  //   wiped, rolled-back   the process is dead. Nothing is done if no file would change
  //   can_fill, fill
  //   leave      undoes `open`
  //   close      also frees what was filled
  //   wait       for the step before
  // Replies {files, bytes} of what was copied, changed or filled; or {busy}, and then `wait` must
  // follow.
  [[nodiscard]] Result<json> carry_out(const json& request, pid_t pid);
  // Blocks until no file is being changed.
  void finish() const {
    if (work_.valid()) work_.wait();
  }

 private:
  struct Directory {
    runtime::Descriptor opened;
    bool is_file_system = false;
  };
  [[nodiscard]] Status open(const std::vector<std::string>& dirs, pid_t pid);
  [[nodiscard]] Result<DataExtent> apply(const std::string& step, const std::string& name,
                                         const Directory& dir);
  [[nodiscard]] Result<json> run(const json& request, pid_t pid);

  std::map<std::string, Directory> dirs_;
  std::map<std::string, DataCopy> copies_;
  std::vector<runtime::Descriptor> fillers_;
  std::future<Result<json>> work_;  // the members above are its own while it is valid
};

}  // namespace roulette::chaos::targets

// A file or folder that is removed with its owner.
//
// Invariant: it is also removed when a signal such as SIGINT ends a program that has no handler of
// its own for it. Only SIGKILL or a crash leaves it behind.
#pragma once

#include <filesystem>
#include <memory>
#include <string>

#include "common/base/result.h"

namespace roulette::chaos::inline base::files {

class TemporaryPath {
 public:
  explicit TemporaryPath(std::filesystem::path path);
  TemporaryPath(const TemporaryPath&) = delete;
  TemporaryPath& operator=(const TemporaryPath&) = delete;
  ~TemporaryPath();
  [[nodiscard]] const std::filesystem::path& path() const { return path_; }

 private:
  std::filesystem::path path_;
};

// TMPDIR, by default /var/tmp.
[[nodiscard]] std::filesystem::path folder_for_large_files();
// A new folder there that only this user can enter.
[[nodiscard]] Result<std::unique_ptr<TemporaryPath>> make_temporary_folder(
    const std::string& prefix);

}  // namespace roulette::chaos::inline base::files

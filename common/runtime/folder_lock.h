// One process at a time in a folder: an exclusive flock on `<folder>/lock`.
//
// Invariant: held from take() until the object or the process goes, however it ends; it never
// waits. It protects from a second start by mistake, not from a program that does not ask.
#pragma once

#include <filesystem>

#include "common/base/result.h"
#include "common/runtime/descriptor.h"

namespace roulette::runtime {

class FolderLock {
 public:
  // The folder must exist. Held by another process: ErrorKind::Preflight, naming the folder.
  [[nodiscard]] static Result<FolderLock> take(const std::filesystem::path& folder);

 private:
  explicit FolderLock(int fd) : fd_(fd) {}
  Descriptor fd_;
};

}  // namespace roulette::runtime

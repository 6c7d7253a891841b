// flock(2) on a file of its own: see folder_lock.h.
#include "common/runtime/folder_lock.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>

#include <string>

namespace roulette::runtime {

Result<FolderLock> FolderLock::take(const std::filesystem::path& folder) {
  const std::filesystem::path file = folder / "lock";
  const int fd = ::open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (fd < 0) return Error{ErrorKind::Preflight, file.string() + ": " + ::strerror(errno)};
  FolderLock lock(fd);
  if (::flock(fd, LOCK_EX | LOCK_NB) == 0) return lock;
  const std::string why = errno == EWOULDBLOCK
                              ? "another process is using this folder: stop it first"
                              : ::strerror(errno);
  return Error{ErrorKind::Preflight, folder.string() + ": " + why};
}

}  // namespace roulette::runtime

// See disk_watch.h. statvfs(3) does not know a user's quota, so a write is tried too.
#include "chaos/engine/folder/disk_watch.h"

#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <utility>

#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

namespace roulette::chaos::engine {
namespace {

constexpr off_t kReserveBytes = 16 << 20, kVerdictReserveBytes = 4 << 20;
constexpr std::array<char, 4096> kProbeBlock{};

// Not O_TMPFILE, which NFS lacks.
runtime::Descriptor unnamed_file(const std::string& run_dir) {
  std::string name = run_dir + "/work/reserve-XXXXXX";
  runtime::Descriptor file(::mkostemp(name.data(), O_CLOEXEC));
  if (file) ::unlink(name.c_str());
  return file;
}

std::string full_disk_text(const std::string& cause) {
  return "the test machine failed: the disk is full under the run's folder (" + cause +
         "). Free some space, or name another folder with --runs";
}

}  // namespace

DiskWatch::DiskWatch(std::string run_dir)
    : run_dir_(std::move(run_dir)),
      reserve_(unnamed_file(run_dir_)),
      probe_(unnamed_file(run_dir_)) {
  note_error(probe_ ? ::posix_fallocate(reserve_.get(), 0, kReserveBytes) : errno);
}

void DiskWatch::note_error(int number) {
  if (number == ENOSPC || number == EDQUOT) failure_ = full_disk_text(std::strerror(number));
}

const std::string& DiskWatch::failure() {
  if (!failure_.empty() || !probe_) return failure_;
  if (::pwrite(probe_.get(), kProbeBlock.data(), kProbeBlock.size(), 0) < 0 ||
      ::ftruncate(probe_.get(), 0) != 0)
    note_error(errno);
  struct statvfs disk {};
  if (!failure_.empty() || ::fstatvfs(probe_.get(), &disk) != 0) return failure_;
  if (disk.f_files > 0 && disk.f_favail == 0) failure_ = full_disk_text("no inode is free");
  if (disk.f_bavail * disk.f_frsize < kLeastFreeMiB << 20U)
    failure_ = full_disk_text("less than " + std::to_string(kLeastFreeMiB) + " MiB are free");
  return failure_;
}

void DiskWatch::free_for_records() const {
  [[maybe_unused]] const int freed = ::ftruncate(reserve_.get(), kVerdictReserveBytes);
}

void DiskWatch::free_for_verdict() {
  reserve_ = runtime::Descriptor();
  probe_ = runtime::Descriptor();
}

}  // namespace roulette::chaos::engine

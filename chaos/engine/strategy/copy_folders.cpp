// See copy_folders.h.
#include "chaos/engine/strategy/copy_folders.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <string>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace roulette::chaos::engine {
namespace {

namespace fs = std::filesystem;

constexpr std::array kTemporaryFolders{"/tmp", "/var/tmp", "/dev/shm"};

Status copy_step(const fs::path& path, const std::error_code& error) {
  if (!error) return {};
  return Error{ErrorKind::Preflight, "cannot copy " + path.string() + ": " + error.message()};
}

// As `cp -a`, without sockets, pipes and devices, and without what the shared folders hold.
class TreeCopier {
 public:
  explicit TreeCopier(const CopyPlan& plan) : plan_(plan) {}

  Status copy(const fs::path& from, const fs::path& to) {
    struct stat facts {};
    if (::lstat(from.c_str(), &facts) != 0) return failed(from);
    bytes_ += S_ISREG(facts.st_mode) ? static_cast<std::uint64_t>(facts.st_size) : 0;
    if (++files_ > kMostCopiedFiles || bytes_ > kMostCopiedGiB << 30)
      return Error{ErrorKind::Usage, "with " + from.string() + ", a copy has more than " +
                                         std::to_string(kMostCopiedFiles) + " files or " +
                                         std::to_string(kMostCopiedGiB) +
                                         " GiB: name only the folders that the parts write"};
    std::error_code error;
    if (S_ISDIR(facts.st_mode)) {
      if (Status filled = copy_folder(from, to); !filled) return filled;
    } else if (S_ISLNK(facts.st_mode)) {
      fs::copy_symlink(from, to, error);
    } else if (S_ISREG(facts.st_mode)) {
      fs::copy_file(from, to, error);
    } else {
      return {};
    }
    if (error) return copy_step(from, error);
    return take_attributes(to, facts) ? Status{} : failed(from);
  }

 private:
  static Status failed(const fs::path& path) {
    return copy_step(path, std::error_code(errno, std::generic_category()));
  }

  Status copy_folder(const fs::path& from, const fs::path& to) {
    std::error_code error;
    fs::create_directories(to, error);
    if (error || std::ranges::count(plan_.shared, from) > 0) return copy_step(from, error);
    for (fs::directory_iterator i(from, error), end; !error && i != end; i.increment(error)) {
      if (Status copied = copy(i->path(), to / i->path().filename()); !copied) return copied;
    }
    return copy_step(from, error);
  }

  // Only root can give a file away, and only root's parts can run as another user.
  static bool take_attributes(const fs::path& path, const struct stat& facts) {
    const std::array times{facts.st_atim, facts.st_mtim};
    return (::geteuid() != 0 || ::lchown(path.c_str(), facts.st_uid, facts.st_gid) == 0) &&
           (S_ISLNK(facts.st_mode) || ::chmod(path.c_str(), facts.st_mode & 07777) == 0) &&
           ::utimensat(AT_FDCWD, path.c_str(), times.data(), AT_SYMLINK_NOFOLLOW) == 0;
  }

  const CopyPlan& plan_;
  std::uint64_t files_ = 0, bytes_ = 0;
};

SystemCopy copy_in(const CopyPlan& plan, const fs::path& folder) {
  SystemCopy out{folder / "series", {}};
  for (const char* name : kTemporaryFolders) {
    std::error_code missing;
    const fs::path target = fs::canonical(name, missing);
    if (!missing && std::ranges::count(out.view.temporary, target, &ViewFolder::target) == 0)
      out.view.temporary.push_back({folder / "temporary" / target.relative_path(), target});
  }
  for (const fs::path& target : plan.written)
    out.view.writable.push_back({folder / "data" / target.relative_path(), target});
  for (const fs::path& target : plan.shared) out.view.writable.push_back({target, target});
  return out;
}

Status check_still_there(const SystemCopy& copy) {
  for (const ViewFolder& folder : copy.view.writable) {
    if (std::error_code missing; !fs::is_directory(folder.source, missing))
      return Error{ErrorKind::Preflight, "the copy of " + folder.target.string() + " is not in " +
                                             folder.source.string() + ": start anew with --fresh"};
  }
  return {};
}

Status fill_copy(const CopyPlan& plan, const SystemCopy& copy) {
  TreeCopier copier(plan);
  for (std::size_t i = 0; i < plan.written.size(); ++i) {
    if (Status copied = copier.copy(plan.written[i], copy.view.writable[i].source); !copied)
      return copied;
  }
  std::error_code error;
  for (const ViewFolder& folder : copy.view.temporary) {
    if (!error) fs::create_directories(folder.source, error);
    if (!error) fs::permissions(folder.source, fs::perms::all | fs::perms::sticky_bit, error);
  }
  return copy_step(plan.home, error);
}

Status make_copy(const CopyPlan& plan, const fs::path& folder) {
  std::error_code error;
  fs::create_directories(plan.home, error);
  if (!error) fs::permissions(plan.home, fs::perms::owner_all, error);  // it may hold keys
  if (!error) fs::remove_all(folder, error);
  return error ? copy_step(plan.home, error) : fill_copy(plan, copy_in(plan, folder));
}

}  // namespace

Result<std::vector<SystemCopy>> make_copies(const CopyPlan& plan) {
  std::vector<SystemCopy> out;
  for (std::uint32_t number = 1; number <= plan.count; ++number) {
    const fs::path folder = plan.home / std::to_string(number);
    const SystemCopy& copy = out.emplace_back(copy_in(plan, folder));
    const Status ready = number <= plan.used ? check_still_there(copy) : make_copy(plan, folder);
    if (!ready) return ready.error();
  }
  return out;
}

}  // namespace roulette::chaos::engine

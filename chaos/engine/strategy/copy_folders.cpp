// See copy_folders.h.
#include "chaos/engine/strategy/copy_folders.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <string>

#include <fcntl.h>
#include <linux/limits.h>
#include <mntent.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "chaos/targets/system/data_directory.h"
#include "common/runtime/environment.h"

namespace roulette::chaos::engine {
namespace {

namespace fs = std::filesystem;
using targets::is_within;

constexpr std::array kTemporaryFolders{"/tmp", "/var/tmp", "/dev/shm"};
constexpr std::array kKernelFolders{"/dev", "/proc", "/sys"};
constexpr std::ptrdiff_t kLayerSearchDepth = 3;  // reaches /var/lib/service

Status copy_step(const fs::path& path, const std::error_code& error) {
  if (!error) return {};
  return Error{ErrorKind::Preflight, "cannot copy " + path.string() + ": " + error.message()};
}

Status copy_call(const fs::path& path, bool done) {
  return copy_step(path, std::error_code(done ? 0 : errno, std::generic_category()));
}

// Read at once, because the caller may add some. An error leaves those that were read.
std::vector<fs::path> entries_of(const fs::path& folder, std::error_code& error) {
  std::vector<fs::path> out;
  for (fs::directory_iterator i(folder, error), end; !error && i != end; i.increment(error))
    out.push_back(i->path());
  return out;
}

// Only root can give a file away, and only root's parts can run as another user. The root of a user
// namespace cannot name every owner.
bool take_attributes(const fs::path& path, const struct stat& facts) {
  const std::array times{facts.st_atim, facts.st_mtim};
  return (::geteuid() != 0 || ::lchown(path.c_str(), facts.st_uid, facts.st_gid) == 0 ||
          errno == EINVAL) &&
         (S_ISLNK(facts.st_mode) || ::chmod(path.c_str(), facts.st_mode & 07777) == 0) &&
         ::utimensat(AT_FDCWD, path.c_str(), times.data(), AT_SYMLINK_NOFOLLOW) == 0;
}

class TreeCopier {
 public:
  Status copy(const fs::path& from, const fs::path& to) {
    struct stat facts {};
    if (::lstat(from.c_str(), &facts) != 0) return copy_call(from, false);
    bytes_ += S_ISREG(facts.st_mode) ? static_cast<std::uint64_t>(facts.st_size) : 0;
    if (++files_ > kMostCopiedFiles || bytes_ > kMostCopiedGiB << 30)
      return Error{ErrorKind::Usage, "with " + from.string() + ", a copy has more than " +
                                         std::to_string(kMostCopiedFiles) + " files or " +
                                         std::to_string(kMostCopiedGiB) + " GiB of its own"};
    if (Status made = copy_content(from, to, facts); !made) return made;
    return copy_call(from, take_extended_attributes(from, to) && take_attributes(to, facts));
  }

 private:
  // An overlay marks a deleted file with a device, which every user may make.
  Status copy_content(const fs::path& from, const fs::path& to, const struct stat& facts) {
    std::error_code error;
    if (S_ISLNK(facts.st_mode)) {
      fs::copy_symlink(from, to, error);
    } else if (S_ISREG(facts.st_mode)) {
      if (fs::copy_file(from, to, error)) fs::permissions(to, fs::perms::owner_all, error);
    } else if (!S_ISDIR(facts.st_mode)) {
      return copy_call(from, ::mknod(to.c_str(), facts.st_mode, facts.st_rdev) == 0);
    } else if (fs::create_directory(to, error)) {
      for (const fs::path& entry : entries_of(from, error)) {
        if (Status copied = copy(entry, to / entry.filename()); !copied) return copied;
      }
    }
    return copy_step(from, error);
  }

  // An overlay marks a replaced or renamed folder with them. Security labels are the kernel's.
  bool take_extended_attributes(const fs::path& from, const fs::path& to) {
    const ssize_t size = ::llistxattr(from.c_str(), names_.data(), names_.size());
    for (const char* name = names_.data(); name - names_.data() < size;
         name += std::strlen(name) + 1) {
      if (std::string_view(name).starts_with("security.")) continue;
      const ssize_t got = ::lgetxattr(from.c_str(), name, value_.data(), value_.size());
      if (got < 0 ||
          ::lsetxattr(to.c_str(), name, value_.data(), static_cast<std::size_t>(got), 0) != 0)
        return false;
    }
    return size >= 0 || errno == ENOTSUP;
  }

  std::vector<char> names_ = std::vector<char>(XATTR_LIST_MAX);
  std::vector<char> value_ = std::vector<char>(XATTR_SIZE_MAX);
  std::uint64_t files_ = 0, bytes_ = 0;
};

std::vector<fs::path> mount_points() {
  std::vector<fs::path> out;
  FILE* table = ::setmntent("/proc/self/mounts", "re");
  if (table == nullptr) return out;
  while (const mntent* entry = ::getmntent(table)) out.emplace_back(entry->mnt_dir);
  ::endmntent(table);
  return out;
}

class LayerSearch {
 public:
  LayerSearch(const std::vector<fs::path>& needed, PrivateView& view)
      : needed_(needed), view_(view) {}

  void visit_entries(const fs::path& folder) {
    std::error_code unreadable;  // what this user cannot list stays read-only
    std::vector<fs::path> entries = entries_of(folder, unreadable);
    std::ranges::sort(entries);
    for (const fs::path& entry : entries) {
      if (fs::is_directory(fs::symlink_status(entry, unreadable))) visit(entry);
    }
  }

 private:
  void visit(const fs::path& folder) {
    const auto is_below = [&](const fs::path& path) {
      return path != folder && is_within(path, folder);
    };
    const auto is_around = [&](const fs::path& path) { return is_within(folder, path); };
    const auto is_inside = [&](const fs::path& path) { return is_within(path, folder); };
    if (std::ranges::any_of(view_.shared, is_around)) return;
    const bool has_mounts = std::ranges::any_of(mounts_, is_below);
    const bool is_needed = std::ranges::any_of(needed_, is_inside);
    const bool is_kernels = std::ranges::any_of(kKernelFolders, is_around) && !is_needed;
    const bool may_enter = is_needed || std::ranges::distance(folder) <= kLayerSearchDepth ||
                           (has_mounts && std::ranges::any_of(needed_, is_around));
    if (is_kernels || (has_mounts && !may_enter)) return;
    if (folder != "/dev" && ::access(folder.c_str(), W_OK | X_OK) == 0) {
      const std::string name = std::to_string(view_.layers.size()) + "-" +
                               folder.filename().string().substr(0, NAME_MAX / 2);
      view_.layers.push_back({folder, name, has_mounts, is_needed});
      if (!has_mounts) return;
    }
    if (may_enter) visit_entries(folder);
  }

  const std::vector<fs::path> mounts_ = mount_points();
  const std::vector<fs::path>& needed_;
  PrivateView& view_;
};

// Makes the layer's folder of changes, and in it the folders that lead to `inner`. An overlay would
// make them at the first write, but for an ordinary user it refuses those of another owner.
Status make_way(const fs::path& changes, const ViewLayer& layer, const fs::path& inner) {
  if (inner != layer.target) {
    if (Status made = make_way(changes, layer, inner.parent_path()); !made) return made;
  }
  struct stat facts {};
  if (::stat(inner.c_str(), &facts) != 0 || !S_ISDIR(facts.st_mode)) return {};
  const fs::path path = changes / layer.name / inner.lexically_relative(layer.target);
  std::error_code error;
  fs::create_directories(path.lexically_normal(), error);
  facts.st_mode |= S_IRWXU;
  return error ? copy_step(inner, error) : copy_call(inner, take_attributes(path, facts));
}

}  // namespace

Result<PrivateView> make_view(const fs::path& home, const std::vector<fs::path>& data,
                              const std::vector<fs::path>& shared) {
  std::vector<fs::path> needed = data;
  needed.push_back(targets::resolved_path("."));
  for (const fs::path& folder : needed) {
    // Inside a data directory, detach_from_original() would delete the files of a shared folder.
    const bool is_data = std::ranges::count(data, folder) > 0;
    for (const fs::path& other : shared) {
      if (is_within(folder, other) || (is_data && is_within(other, folder)))
        return Error{ErrorKind::Usage, folder.string() + " cannot be copied, because all copies " +
                                           "write to " + other.string() + ": move one of them"};
    }
  }
  for (const char* name : kTemporaryFolders) needed.push_back(targets::resolved_path(name));
  if (const auto own = runtime::environment_folder("HOME"))
    needed.push_back(targets::resolved_path(*own));
  PrivateView out{.home = home, .shared = shared};
  LayerSearch(needed, out).visit_entries("/");
  if (out.layers.size() > kMostViewMounts)
    return Error{ErrorKind::Preflight,
                 "a copy would need more than " + std::to_string(kMostViewMounts) + " mounts"};
  for (const ViewLayer& layer : out.layers) {
    for (const fs::path& inner : needed) {
      const bool leads_there = !layer.has_mounts && is_within(inner, layer.target);
      const Status made = make_way(home / kViewChanges, layer, leads_there ? inner : layer.target);
      if (!made) return made.error();
    }
  }
  return out;
}

Status renew_scratch(const PrivateView& view) {
  if (Status removed = remove_tree(view.home / kViewScratch); !removed) return removed;
  std::error_code error;
  for (const ViewLayer& layer : view.layers) {
    if (!error) fs::create_directories(view.home / kViewScratch / layer.name, error);
  }
  return copy_step(view.home, error);
}

Status detach_from_original(const fs::path& folder) {
  const fs::path spare = folder / ".roulette-copy";
  std::error_code error;
  if (!fs::is_directory(folder, error)) return {};
  TreeCopier copier;
  for (const fs::path& entry : entries_of(folder, error)) {
    Status done = copier.copy(entry, spare);
    if (done) done = remove_tree(entry);
    if (done) done = copy_call(entry, ::rename(spare.c_str(), entry.c_str()) == 0);
    if (!done) return done;
  }
  return copy_step(folder, error);
}

Status copy_tree(const fs::path& from, const fs::path& to) {
  return TreeCopier().copy(from, to);
}

Status remove_tree(const fs::path& path) {
  if (::unlink(path.c_str()) == 0 || errno == ENOENT) return {};
  if (errno == EISDIR) {
    ::chmod(path.c_str(), S_IRWXU);
    std::error_code unreadable;  // rmdir(2) then fails
    for (const fs::path& entry : entries_of(path, unreadable)) {
      if (Status removed = remove_tree(entry); !removed) return removed;
    }
    if (::rmdir(path.c_str()) == 0) return {};
  }
  return Error{ErrorKind::Preflight,
               "cannot remove " + path.string() + ": " + std::strerror(errno)};
}

}  // namespace roulette::chaos::engine

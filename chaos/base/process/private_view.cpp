// See private_view.h. The calls are those of open_tree(2), move_mount(2) and mount_setattr(2), for
// which glibc has no wrappers before 2.36.
#include "chaos/base/process/private_view.h"

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <set>
#include <utility>

#include <fcntl.h>
#include <linux/mount.h>
#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "chaos/base/process/proc_files.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::inline base {
namespace {

namespace fs = std::filesystem;

constexpr char kViewRuntimeFolder[] = "/tmp/roulette-runtime";  // short, for the paths of sockets

std::set<fs::path>& view_folders() {
  static std::set<fs::path> folders;
  return folders;
}

Status view_step(bool done, const std::string& what) {
  if (done) return {};
  return Error{ErrorKind::Preflight, what + ": " + std::strerror(errno)};
}

Status write_own_setting(const std::string& name, const std::string& text) {
  const std::string path = "/proc/self/" + name;
  const runtime::Descriptor file(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
  return view_step(file && ::write(file.get(), text.data(), text.size()) == std::ssize(text), path);
}

Status keep_own_ids(uid_t user, gid_t group) {
  const auto itself = [](unsigned id) {
    return std::to_string(id) + " " + std::to_string(id) + " 1";
  };
  Status done = write_own_setting("setgroups", "deny");
  if (done) done = write_own_setting("uid_map", itself(user));
  return done ? write_own_setting("gid_map", itself(group)) : done;
}

Status start_loopback() {
  const runtime::Descriptor any(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  ifreq device{};
  std::memcpy(device.ifr_name, "lo", sizeof "lo");
  device.ifr_flags = IFF_UP;
  return view_step(any && ::ioctl(any.get(), SIOCSIFFLAGS, &device) == 0, "starting loopback");
}

Status mount_new(const char* type, const char* target, unsigned long flags, const char* options) {
  return view_step(::syscall(SYS_mount, type, target, type, flags, options) == 0,
                   std::string("mounting ") + target);
}

// It is writable if the original is so now.
runtime::Descriptor clone_tree(int folder, const fs::path& path) {
  constexpr unsigned kFlags = OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE;
  return runtime::Descriptor(
      static_cast<int>(::syscall(SYS_open_tree, folder, path.c_str(), kFlags)));
}

bool attach_tree(const runtime::Descriptor& tree, const fs::path& target) {
  return tree && ::syscall(SYS_move_mount, tree.get(), "", AT_FDCWD, target.c_str(),
                           MOVE_MOUNT_F_EMPTY_PATH) == 0;
}

Status set_read_only(const fs::path& path, bool is_read_only, unsigned flags) {
  mount_attr change{};
  (is_read_only ? change.attr_set : change.attr_clr) = MOUNT_ATTR_RDONLY;
  return view_step(
      ::syscall(SYS_mount_setattr, AT_FDCWD, path.c_str(), flags, &change, sizeof change) == 0,
      "making " + path.string() + (is_read_only ? " read-only" : " writable"));
}

runtime::Descriptor open_place(const fs::path& path) {
  return runtime::Descriptor(::open(path.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
}

// A read-only mount does not keep anybody from connecting.
Status cover_sockets(const std::vector<std::string>& sockets) {
  for (const std::string& path : sockets) {
    std::error_code unreachable;
    if (!fs::is_socket(fs::symlink_status(path, unreachable))) continue;
    if (!attach_tree(clone_tree(AT_FDCWD, "/dev/null"), path) && errno != ENOENT)
      return view_step(false, "hiding the socket " + path);
  }
  return {};
}

// Under the name `path`, unless the changes have something there. Other programs remove their
// entries at any time, so one that is gone is no error.
Status show_entry(const runtime::Descriptor& original, const fs::path& path) {
  const fs::path hidden = fs::path(original.link()) / path.filename();
  std::error_code error;
  const fs::file_type type = fs::symlink_status(hidden, error).type();
  if (type == fs::file_type::symlink) fs::copy_symlink(hidden, path, error);
  if (type != fs::file_type::directory && type != fs::file_type::regular) return {};
  if (type == fs::file_type::directory)
    ::mkdir(path.c_str(), 0755);
  else
    ::mknod(path.c_str(), S_IFREG | 0644, 0);
  if (fs::symlink_status(path, error).type() != type || !fs::is_empty(path, error)) return {};
  if (attach_tree(clone_tree(original.get(), path.filename()), path) || errno == ENOENT) return {};
  return view_step(false, "mounting " + path.string());
}

Status mount_around_mounts(const fs::path& target, const fs::path& changes) {
  const runtime::Descriptor original = open_place(target);
  if (!original) return view_step(false, "opening " + target.string());
  std::vector<fs::path> entries;
  std::error_code error;
  for (fs::directory_iterator i(target, error), end; !error && i != end; i.increment(error))
    entries.push_back(i->path());
  if (error) return Error{ErrorKind::Preflight, target.string() + ": " + error.message()};
  if (entries.size() > kMostViewMounts)
    return Error{ErrorKind::Preflight, target.string() + " has a mount below it, and more than " +
                                           std::to_string(kMostViewMounts) + " entries"};
  Status done =
      view_step(attach_tree(clone_tree(AT_FDCWD, changes), target), "mounting " + target.string());
  for (const fs::path& path : entries) done = done ? show_entry(original, path) : done;
  return done;
}

bool has_all_ids() {
  const std::vector<std::string> ranges = proc_lines("/proc/self/uid_map");
  return !ranges.empty() && ranges.front().ends_with(" 4294967295");
}

// Descriptors name the folders, because a path may have a comma. Without `volatile`, the end of
// each overlay would sync the whole disk. A power loss is simulated, and needs no real sync.
Status mount_overlay(const fs::path& target, const fs::path& changes, const fs::path& scratch) {
  const runtime::Descriptor lower = open_place(target), upper = open_place(changes),
                            work = open_place(scratch);
  const std::string options = "lowerdir=" + lower.link() + ",upperdir=" + upper.link() +
                              ",workdir=" + work.link() + ",volatile,index=off,metacopy=off," +
                              (has_all_ids() ? "redirect_dir=on" : "userxattr");
  return mount_new("overlay", target.c_str(), 0, options.c_str());
}

// Its descriptor still leads to `home` once a layer covers that path.
Status mount_layers(const PrivateView& view) {
  const runtime::Descriptor opened = open_place(view.home);
  const fs::path home = opened.link();
  for (const ViewLayer& layer : view.layers) {
    const fs::path changes = home / kViewChanges / layer.name;
    const Status mounted =
        layer.has_mounts ? mount_around_mounts(layer.target, changes)
                         : mount_overlay(layer.target, changes, home / kViewScratch / layer.name);
    if (mounted)
      view_folders().insert(layer.target);
    else if (layer.is_needed)
      return mounted;
  }
  return {};
}

// It is new each time, because what it holds names processes by their pids.
Status mount_runtime_folder() {
  ::mkdir(kViewRuntimeFolder, 0700);  // the mount fails without it
  ::setenv("XDG_RUNTIME_DIR", kViewRuntimeFolder, 1);
  ::unsetenv("TMPDIR");
  return mount_new("tmpfs", kViewRuntimeFolder, MS_NOSUID | MS_NODEV, "mode=700");
}

}  // namespace

// The path is the last column, and the only one with a slash (proc_net(5)).
std::vector<std::string> unix_socket_paths() {
  std::set<std::string> paths;
  for (const std::string& line : proc_lines("/proc/self/net/unix")) {
    if (const std::size_t at = line.find(" /"); at != std::string::npos)
      paths.insert(line.substr(at + 1));
  }
  return {paths.begin(), paths.end()};
}

Status enter_namespaces() {
  const uid_t user = ::geteuid();
  const gid_t group = ::getegid();
  const int kinds = CLONE_NEWNET | CLONE_NEWNS | CLONE_NEWPID | CLONE_NEWIPC;
  Status done = view_step(::unshare(user == 0 ? kinds : kinds | CLONE_NEWUSER) == 0, "unshare");
  if (done && user != 0) done = keep_own_ids(user, group);
  return done ? start_loopback() : done;
}

Status mount_view(const PrivateView& view, const std::vector<std::string>& sockets) {
  std::error_code error;
  const fs::path working = fs::current_path(error);
  // First of all, so that no later mount shows outside.
  Status done = mount_new(nullptr, "/", MS_REC | MS_PRIVATE, nullptr);
  std::vector<std::pair<runtime::Descriptor, fs::path>> shared;
  for (const fs::path& path : view.shared) shared.emplace_back(clone_tree(AT_FDCWD, path), path);
  if (done) done = cover_sockets(sockets);
  if (done) done = mount_layers(view);
  if (done) done = set_read_only("/", true, AT_RECURSIVE);
  for (const fs::path& path : view_folders()) done = done ? set_read_only(path, false, 0) : done;
  for (const auto& [tree, path] : shared)
    done = done ? view_step(attach_tree(tree, path), "mounting " + path.string()) : done;
  if (done) done = mount_new("proc", "/proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, nullptr);
  if (done && !view.layers.empty()) done = mount_runtime_folder();
  // The working folder still lies below the new mounts.
  return done ? view_step(::chdir(working.c_str()) == 0, "entering the working folder") : done;
}

bool is_view_folder(const fs::path& folder) {
  return view_folders().contains(folder);
}

}  // namespace roulette::chaos::inline base

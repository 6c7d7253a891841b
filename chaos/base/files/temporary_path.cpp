// See temporary_path.h.
#include "chaos/base/files/temporary_path.h"

#include <array>
#include <atomic>
#include <csignal>
#include <cstdlib>
#include <string_view>

#include <dirent.h>
#include <fcntl.h>

#include "chaos/base/files/limits.h"
#include "common/runtime/descriptor.h"
#include "common/runtime/environment.h"

namespace roulette::chaos::inline base::files {
namespace {

struct Slot {
  std::atomic<const char*> path;
  std::atomic<pid_t> owner;  // a forked child must not remove its parent's files
};
std::array<Slot, kMaxTemporaryPaths> slots;
std::atomic<bool> process_is_ending;

// With system calls only, for a signal handler.
void remove_tree(int parent, const char* name) {
  if (::unlinkat(parent, name, 0) == 0) return;
  const runtime::Descriptor folder(::openat(parent, name, O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  alignas(dirent64) std::array<char, 4096> entries{};
  for (ssize_t got = 0; (got = ::getdents64(folder.get(), entries.data(), entries.size())) > 0;) {
    for (ssize_t at = 0; at < got;) {
      const auto* entry = reinterpret_cast<const dirent64*>(entries.data() + at);
      const std::string_view inner = entry->d_name;
      if (inner != "." && inner != "..") remove_tree(folder.get(), entry->d_name);
      at += entry->d_reclen;
    }
  }
  ::unlinkat(parent, name, AT_REMOVEDIR);
}

void remove_and_end(int number) {
  process_is_ending = true;
  for (const Slot& slot : slots) {
    const char* path = slot.path;
    if (path != nullptr && slot.owner == ::getpid()) remove_tree(AT_FDCWD, path);
  }
  std::signal(number, SIG_DFL);
  std::raise(number);
}

void handle_fatal_signals() {
  for (const int number : {SIGHUP, SIGINT, SIGPIPE, SIGTERM, SIGXFSZ}) {
    struct sigaction action {};
    if (::sigaction(number, nullptr, &action) != 0 || action.sa_handler != SIG_DFL) continue;
    action.sa_handler = remove_and_end;
    ::sigaction(number, &action, nullptr);
  }
}

}  // namespace

TemporaryPath::TemporaryPath(std::filesystem::path path) : path_(std::move(path)) {
  handle_fatal_signals();
  for (Slot& slot : slots) {
    const char* unused = nullptr;
    if (!slot.path.compare_exchange_strong(unused, path_.c_str())) continue;
    slot.owner = ::getpid();
    break;
  }
}

TemporaryPath::~TemporaryPath() {
  remove_tree(AT_FDCWD, path_.c_str());
  for (Slot& slot : slots) {
    if (slot.path == path_.c_str()) slot.path = nullptr;
  }
  while (process_is_ending) ::pause();  // the handler, on another thread, may still read `path_`
}

std::filesystem::path folder_for_large_files() {
  std::filesystem::path parent = runtime::temporary_folder();
  // /tmp is often held in memory.
  if (parent == "/tmp" && !runtime::environment_value("TMPDIR") && ::access("/var/tmp", W_OK) == 0)
    parent = "/var/tmp";
  return parent;
}

Result<std::unique_ptr<TemporaryPath>> make_temporary_folder(const std::string& prefix) {
  const std::filesystem::path parent = folder_for_large_files();
  std::string name = (parent / (prefix + "-XXXXXX")).string();
  if (::mkdtemp(name.data()) != nullptr) return std::make_unique<TemporaryPath>(name);
  return Error{ErrorKind::Preflight, "cannot create a temporary folder for the records in " +
                                         parent.string() + " (TMPDIR)"};
}

}  // namespace roulette::chaos::inline base::files

// Namespaces in which a process has its own loopback network, its own processes, and a
// copy-on-write view of the files (Linux, Documentation/filesystems/overlayfs.rst).
//
// Invariant: every path stays as it is, and only the shared folders are written through. It keeps
// programs from meeting by accident, and does not confine one that wants to escape.
#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <vector>

#include "common/base/result.h"

namespace roulette::chaos::inline base {

inline constexpr std::size_t kMostViewMounts = 2'000;

// A folder that the process can write. All paths here are absolute, and have no symbolic link.
struct ViewLayer {
  std::filesystem::path target;
  std::string name;  // of its folders in kViewChanges and kViewScratch
  // An overlay would hide the mounts below it, and only root may do that. So it is replaced by a
  // folder that takes new entries and shows the present ones read-only, until they get a layer.
  bool has_mounts = false;
  bool is_needed = false;  // otherwise it stays read-only if its file system allows no overlay
};

// In PrivateView::home. A scratch folder is empty, and serves for one mount.
inline constexpr char kViewChanges[] = "changes", kViewScratch[] = "scratch";

struct PrivateView {
  std::filesystem::path home = {};
  std::vector<ViewLayer> layers = {};  // a later one may lie in an earlier one
  std::vector<std::filesystem::path> shared = {};
};

// The paths of the Unix sockets of this network namespace.
[[nodiscard]] std::vector<std::string> unix_socket_paths();

// In a process with one thread. Its next child is the first process of a new PID namespace.
[[nodiscard]] Status enter_namespaces();
// In that child. `sockets` can then not be reached. With layers, XDG_RUNTIME_DIR is new.
[[nodiscard]] Status mount_view(const PrivateView& view, const std::vector<std::string>& sockets);

// Whether it is a mount point only because this process has a view.
[[nodiscard]] bool is_view_folder(const std::filesystem::path& folder);

}  // namespace roulette::chaos::inline base

// Namespaces in which a process has a loopback network, processes and written folders of its own.
//
// Invariant: every path stays as it is, and only the folders of the view can be written. It keeps
// programs from meeting by accident, and does not confine one that wants to escape.
#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <vector>

#include "common/base/result.h"

namespace roulette::chaos::inline base {

inline constexpr std::size_t kMostTemporaryEntries = 20'000;  // each needs a mount

// Both paths are absolute, and have no symbolic link.
struct ViewFolder {
  std::filesystem::path source, target;
};

struct PrivateView {
  // None, or /tmp and its like: what the target holds stays visible, and is read-only.
  std::vector<ViewFolder> temporary = {};
  std::vector<ViewFolder> writable = {};  // a later one may lie in an earlier one
};

// The paths of the Unix sockets of this network namespace.
[[nodiscard]] std::vector<std::string> unix_socket_paths();

// In a process with one thread. Its next child is the first process of a new PID namespace.
[[nodiscard]] Status enter_namespaces();
// In that child. `sockets` can then not be reached. With /tmp, XDG_RUNTIME_DIR is private too.
[[nodiscard]] Status mount_view(const PrivateView& view, const std::vector<std::string>& sockets);

// Whether it is a mount point only because this process has a view.
[[nodiscard]] bool is_view_folder(const std::filesystem::path& folder);

}  // namespace roulette::chaos::inline base

// See stored_files.h.
#include "chaos/targets/system/stored_files.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/runtime/descriptor.h"

namespace roulette::chaos::targets {
namespace {

std::optional<std::uint64_t> regular_file_bytes(const std::string& path) {
  struct stat status {};
  if (::lstat(path.c_str(), &status) != 0 || !S_ISREG(status.st_mode)) return std::nullopt;
  return static_cast<std::uint64_t>(status.st_size);
}

// Of both ends of the first `bytes`. A file that cannot be read is compared only by its size.
std::size_t hash_of_ends(const std::string& path, std::uint64_t bytes) {
  const runtime::Descriptor file(
      ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK));
  const std::size_t length = std::min<std::uint64_t>(bytes, kComparedBytes);
  std::string ends(2 * length, '\0');
  if (file.get() < 0 || ::pread(file.get(), ends.data(), length, 0) < 0 ||
      ::pread(file.get(), ends.data() + length, length, static_cast<off_t>(bytes - length)) < 0)
    return 0;
  return std::hash<std::string>()(ends);
}

}  // namespace

void StoredFiles::follow(const std::string& kind, const std::string& path) {
  if (!paths_.contains(kind) && paths_.size() == kMostStoredKinds) {
    // Temporary files with random names would otherwise fill the table.
    std::erase_if(paths_, [](const auto& one) { return !regular_file_bytes(one.second.back()); });
    if (paths_.size() == kMostStoredKinds) return;
  }
  std::deque<std::string>& paths = paths_[kind];
  std::erase(paths, path);
  paths.push_back(path);
  if (paths.size() > kMostFilesOfKind) paths.pop_front();
}

void StoredFiles::note_start() {
  at_start_.clear();
  for (const auto& [kind, paths] : paths_) {
    for (const std::string& path : paths) {
      if (const std::uint64_t bytes = regular_file_bytes(path).value_or(0); bytes > 0)
        at_start_.push_back({path, bytes, hash_of_ends(path, bytes)});
    }
  }
}

ChangedFiles StoredFiles::take_changes() {
  ChangedFiles out;
  for (FileAtStart& file : at_start_) {
    const auto report = [&file](bool& was_reported, std::vector<std::string>& paths) {
      if (!std::exchange(was_reported, true)) paths.push_back(file.path);
    };
    const std::optional<std::uint64_t> bytes = regular_file_bytes(file.path);
    if (!bytes) {
      report(file.was_removed, out.removed);
    } else if (*bytes == 0) {
      report(file.was_emptied, out.emptied);
    } else if (*bytes < file.bytes) {
      out.shortened.push_back(file.path);
      file.bytes = *bytes;
      file.hash = hash_of_ends(file.path, *bytes);
    } else if (!file.was_overwritten && hash_of_ends(file.path, file.bytes) != file.hash) {
      report(file.was_overwritten, out.overwritten);
    }
  }
  return out;
}

}  // namespace roulette::chaos::targets

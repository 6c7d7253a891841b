// See stored_files.h.
#include "chaos/targets/system/stored_files.h"

#include <algorithm>
#include <filesystem>
#include <functional>
#include <optional>
#include <utility>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/runtime/descriptor.h"

namespace roulette::chaos::targets {
namespace {

using record::ContentLoss;

std::optional<std::uint64_t> regular_file_bytes(const std::string& path) {
  struct stat status {};
  if (::lstat(path.c_str(), &status) != 0 || !S_ISREG(status.st_mode)) return std::nullopt;
  return static_cast<std::uint64_t>(status.st_size);
}

// Of both ends of the first `bytes`. A file that cannot be read is compared only by its size.
std::size_t hash_of_ends(const std::string& path, std::uint64_t bytes) {
  if (bytes == 0) return 0;  // it may not be a regular file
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
  // Before this file is added, because the target of a rename does not exist yet.
  if (count_ >= 2 * kMostStoredFiles) keep_within_limit();
  std::deque<std::string>& paths = paths_[kind];
  count_ -= std::erase(paths, path);
  paths.push_back(path);
  ++count_;
}

// Temporary files go first, and then the oldest of the kind that has the most, since each operation
// may have a file of its own.
void StoredFiles::keep_within_limit() {
  for (auto& [kind, paths] : paths_)
    count_ -= std::erase_if(paths, [](const std::string& one) { return !regular_file_bytes(one); });
  const auto size_of = [](const auto& kind) { return kind.second.size(); };
  for (; count_ > kMostStoredFiles; --count_) {
    std::ranges::max_element(paths_, {}, size_of)->second.pop_front();
    has_left_out_ = true;
  }
  std::erase_if(paths_, [](const auto& kind) { return kind.second.empty(); });
}

// The file alone cannot decide: it may not exist yet, or be replaced between two lookups.
void StoredFiles::check_visible(const std::string& root, const std::string& path) {
  namespace fs = std::filesystem;
  const std::string folder = fs::path(path).parent_path();
  std::error_code missing;
  if (folder.empty() || fs::equivalent(root + path, path, missing)) return;
  if (!fs::equivalent(root + folder, folder, missing) && fs::exists(root + folder, missing))
    has_left_out_ = true;
}

void StoredFiles::note_start() {
  if (count_ > kMostStoredFiles) keep_within_limit();
  compared_.clear();
  for (const auto& [kind, paths] : paths_) {
    for (const std::string& path : paths) compare(path);
  }
}

void StoredFiles::compare_if_unknown(const std::string& kind, const std::string& path) {
  const auto known = paths_.find(kind);
  if (known != paths_.end() && std::ranges::count(known->second, path) > 0) return;
  if (compared_.size() < kMostStoredFiles)
    compare(path);
  else
    has_left_out_ = true;
}

void StoredFiles::compare(const std::string& path) {
  const std::uint64_t bytes = regular_file_bytes(path).value_or(0);
  const Content content{bytes, hash_of_ends(path, bytes)};
  const File file{content, content, content.hash};
  if (bytes > 0) compared_.emplace(path, Versions{file, file});
}

std::optional<ContentLoss> StoredFiles::File::update(const std::string& path) {
  const std::optional<std::uint64_t> bytes = regular_file_bytes(path);
  const std::uint64_t size = bytes.value_or(0);
  const Content was = std::exchange(last, {bytes, hash_of_ends(path, size)});
  const std::uint64_t last_size = was.bytes.value_or(0), old_size = at_start.bytes.value_or(0);
  const std::size_t was_old_part =
      std::exchange(old_part_hash, size <= old_size ? last.hash : hash_of_ends(path, old_size));
  // After an append, the compared end of the whole file no longer has the old end.
  if (size >= last_size && last_size >= old_size && old_part_hash != was_old_part)
    return ContentLoss::Overwritten;
  if (bytes == was.bytes && last.hash == was.hash) return std::nullopt;
  if (size == 0) return bytes ? ContentLoss::Emptied : ContentLoss::Removed;
  // A file that is refilled, or cut back after an append, should have what it had at the start.
  const Content& earlier = last_size > 0 && size >= last_size ? was : at_start;
  const std::uint64_t earlier_size = earlier.bytes.value_or(0);
  if (size < earlier_size) return ContentLoss::Shortened;
  if (hash_of_ends(path, earlier_size) == earlier.hash) return std::nullopt;
  return size < last_size ? ContentLoss::Shortened : ContentLoss::Overwritten;
}

std::optional<ContentLoss> StoredFiles::Versions::update(const std::string& path, bool only_peeks) {
  std::optional<ContentLoss> loss = peeked.update(path);
  has_untaken_loss = has_untaken_loss || loss.has_value();
  // Another thread may just have created a journal or a temporary file again.
  if (was_missing && loss == ContentLoss::Emptied) loss.reset();
  was_missing = was_missing || !peeked.last.bytes;
  if (only_peeks) {
    if (!has_untaken_loss) taken = peeked;
    return loss;
  }
  has_untaken_loss = false;
  const std::optional<ContentLoss> since_taken = taken.update(path);
  peeked = taken;
  return since_taken ? since_taken : loss;
}

ChangedFiles StoredFiles::take_changes(const std::string& from, const std::string& to,
                                       bool only_peeks) {
  ChangedFiles out{.files_left_out = has_left_out_};
  for (auto& [path, versions] : compared_) {
    const std::optional<ContentLoss> loss = versions.update(path, only_peeks);
    if (loss == ContentLoss::Removed) out.removed.push_back(path);
    if (loss == ContentLoss::Emptied) out.emptied.push_back(path);
    if (loss == ContentLoss::Shortened) out.shortened.push_back(path);
    if (loss == ContentLoss::Overwritten) out.overwritten.push_back(path);
    if (path != to || from.empty()) continue;
    // On a copy: the rename may fail or get no kill, so the next call must list its effect too.
    if (const auto coming = File(versions.peeked).update(from))
      out.leaves_subject = record::loss_name(*coming);
  }
  return out;
}

}  // namespace roulette::chaos::targets

// Listing folders when they are synced, and restoring those listings: see durable_names.h.
#include "chaos/fault/power/durable_names.h"

#include <array>
#include <cerrno>
#include <cstring>
#include <system_error>
#include <vector>

#include <fcntl.h>
#include <sys/stat.h>

namespace roulette::chaos::power {
namespace {

namespace fs = std::filesystem;

// Listings of different moments can form a cycle when folders were moved into each other.
constexpr unsigned kMostFolderDepth = 64;

Error failure_at(const fs::path& path, int number) {
  return Error{ErrorKind::Io, path.string() + ": " + std::strerror(number)};
}

Result<DurableNames::Entry> entry_at(const fs::path& path) {
  Descriptor file(open(path.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
  struct stat facts {};
  if (!file || fstat(file.get(), &facts) != 0) return failure_at(path, errno);
  return DurableNames::Entry{std::move(file), {facts.st_dev, facts.st_ino}, facts.st_mode};
}

Result<std::vector<fs::path>> paths_in(const fs::path& folder) {
  std::vector<fs::path> paths;
  std::error_code error;
  for (fs::directory_iterator i(folder, error), end; !error && i != end; i.increment(error))
    paths.push_back(i->path());
  if (error) return failure_at(folder, error.value());
  return paths;
}

// A deleted inode cannot be linked again, so it comes back as a copy. A socket or a pipe holds no
// data and stays away.
Status recreate(const DurableNames::Entry& entry, const fs::path& path) {
  std::error_code error;
  if (S_ISREG(entry.mode)) fs::copy_file(entry.file.link(), path, error);
  if (S_ISDIR(entry.mode) && mkdir(path.c_str(), entry.mode & ALLPERMS) != 0)
    return failure_at(path, errno);
  if (S_ISLNK(entry.mode)) {
    std::array<char, 4096> target{};
    if (readlinkat(entry.file.get(), "", target.data(), target.size() - 1) < 0)
      return failure_at(path, errno);
    fs::create_symlink(target.data(), path, error);
  }
  return error ? Status(failure_at(path, error.value())) : Status();
}

}  // namespace

Result<DurableNames::Listings> DurableNames::list(const fs::path& folder, bool recursive,
                                                  DiskTurn now) const {
  Listings out;
  if (const Status listed = list_into(out, folder, recursive, now); !listed) return listed.error();
  return out;
}

Status DurableNames::list_into(Listings& out, const fs::path& folder, bool recursive,
                               DiskTurn now) const {
  auto self = entry_at(folder);
  if (!self) return self.error();
  const auto paths = paths_in(folder);
  if (!paths) return paths.error();
  Listing listing{std::move(self->file), now, {}};
  for (const fs::path& path : *paths) {
    if (!affected_(path.string())) continue;
    auto entry = entry_at(path);
    std::error_code unknown;
    if (!entry && fs::symlink_status(path, unknown).type() == fs::file_type::not_found)
      continue;  // another thread of the process deleted it just now
    if (!entry) return entry.error();
    if (recursive && S_ISDIR(entry->mode))
      if (Status inner = list_into(out, path, true, now); !inner) return inner;
    listing.entries.emplace(path.filename().string(), std::move(entry).value());
  }
  out.insert_or_assign(self->id, std::move(listing));
  return {};
}

void DurableNames::synced(Listings listings) {
  for (auto& entry : listings) {
    Listing& known = durable_[entry.first];
    if (known.turn <= entry.second.turn) known = std::move(entry.second);
  }
}

Result<std::uint64_t> DurableNames::take_back(const fs::path& root) const {
  const auto self = entry_at(root);
  if (!self) return self.error();
  return restore(root, self->id, 0);
}

Result<std::uint64_t> DurableNames::restore(const fs::path& folder, FileId id,
                                            unsigned depth) const {
  if (depth > kMostFolderDepth) return failure_at(folder, ELOOP);
  const Listing never_synced;
  const auto found = durable_.find(id);
  const auto& entries = (found == durable_.end() ? never_synced : found->second).entries;
  const auto paths = paths_in(folder);
  if (!paths) return paths.error();
  std::uint64_t changed = 0;
  for (const fs::path& path : *paths) {
    if (!affected_(path.string())) continue;
    const auto present = entry_at(path);
    if (!present) return present.error();
    const auto durable = entries.find(path.filename().string());
    if (durable != entries.end() && durable->second.id == present->id) continue;
    std::error_code error;
    fs::remove_all(path, error);
    if (error) return failure_at(path, error.value());
    changed += durable == entries.end() ? 1 : 0;  // a replaced name is counted below
  }
  for (const auto& [name, entry] : entries) {
    if (!entry_at(folder / name)) {
      if (const Status made = recreate(entry, folder / name); !made) return made.error();
      ++changed;
    }
    if (!S_ISDIR(entry.mode)) continue;
    const auto inner = restore(folder / name, entry.id, depth + 1);
    if (!inner) return inner.error();
    changed += *inner;
  }
  return changed;
}

}  // namespace roulette::chaos::power

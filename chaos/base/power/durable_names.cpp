// Listing folders when they are synced, and restoring those listings: see durable_names.h.
#include "chaos/base/power/durable_names.h"

#include <array>
#include <cerrno>
#include <cstring>
#include <system_error>
#include <vector>

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>

#include "chaos/base/power/caller.h"

namespace roulette::chaos::inline base::power {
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
  return DurableNames::Entry{
      std::make_shared<Descriptor>(std::move(file)), {facts.st_dev, facts.st_ino}, facts.st_mode};
}

// Another thread of the process may delete a name at any time.
bool is_missing(const fs::path& path) {
  struct stat facts {};
  return lstat(path.c_str(), &facts) != 0 && errno == ENOENT;
}

// With each name, its inode.
Result<std::vector<std::pair<std::string, ino_t>>> names_in(const fs::path& folder) {
  DIR* stream = opendir(folder.c_str());
  if (stream == nullptr) return failure_at(folder, errno);
  std::vector<std::pair<std::string, ino_t>> names;
  while (true) {
    errno = 0;
    const dirent* entry = readdir(stream);
    if (entry == nullptr) break;
    const std::string_view name = entry->d_name;
    if (name != "." && name != "..") names.emplace_back(name, entry->d_ino);
  }
  const int error = errno;
  closedir(stream);
  if (error != 0) return failure_at(folder, error);
  return names;
}

// A deleted inode cannot be linked again, so it comes back as a copy. A socket or a pipe holds no
// data and stays away.
Status recreate(const DurableNames::Entry& entry, const fs::path& path) {
  std::error_code error;
  if (S_ISREG(entry.mode)) fs::copy_file(entry.file->link(), path, error);
  if (S_ISDIR(entry.mode) && mkdir(path.c_str(), entry.mode & ALLPERMS) != 0)
    return failure_at(path, errno);
  if (S_ISLNK(entry.mode)) {
    std::array<char, 4096> target{};
    if (readlinkat(entry.file->get(), "", target.data(), target.size() - 1) < 0)
      return failure_at(path, errno);
    fs::create_symlink(target.data(), path, error);
  }
  if (error) return failure_at(path, error.value());
  // The process may run as another user than we do. A new owner clears set-id bits, and mkdir has
  // applied our umask, so the mode comes last.
  struct stat was {};
  if (fstat(entry.file->get(), &was) != 0) return failure_at(path, errno);
  if (is_missing(path)) return {};
  if ((lchown(path.c_str(), was.st_uid, was.st_gid) != 0 && geteuid() == 0) ||
      (!S_ISLNK(entry.mode) && chmod(path.c_str(), was.st_mode & ALLPERMS) != 0))
    return failure_at(path, errno);
  return {};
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
  const auto self = entry_at(folder);
  const auto names = self ? names_in(folder) : self.error();
  if (!names) return is_missing(folder) ? Status() : names.error();
  const Listing never_synced;
  const auto found = durable_.find(self->id);
  const auto& known = (found == durable_.end() ? never_synced : found->second).entries;
  Listing listing{std::move(*self->file), now, {}};
  for (const auto& [name, inode] : *names) {
    // A program may sync a folder of thousands of files for each request.
    if (const auto same = known.find(name);
        !recursive && same != known.end() && same->second.id.second == inode) {
      listing.entries.insert(*same);
      continue;
    }
    const fs::path path = folder / name;
    if (!affected_(path.string())) continue;
    auto entry = entry_at(path);
    if (!entry && is_missing(path)) continue;
    if (!entry) return entry.error();
    if (recursive && S_ISDIR(entry->mode))
      if (Status inner = list_into(out, path, true, now); !inner) return inner;
    listing.entries.emplace(name, std::move(entry).value());
  }
  out.insert_or_assign(self->id, std::move(listing));
  return {};
}

bool DurableNames::is_durable(const fs::path& path) const {
  struct stat folder {
  }, file{};
  if (stat(path.parent_path().c_str(), &folder) != 0 || lstat(path.c_str(), &file) != 0)
    return false;
  const auto listing = durable_.find({folder.st_dev, folder.st_ino});
  if (listing == durable_.end()) return false;
  const auto entry = listing->second.entries.find(path.filename().string());
  return entry != listing->second.entries.end() &&
         entry->second.id == FileId{file.st_dev, file.st_ino};
}

Result<DurableNames::Listings> DurableNames::list_as_journaled(const fs::path& root,
                                                               const fs::path& synced,
                                                               DiskTurn now) const {
  Listings out;
  for (std::vector<fs::path> open{synced}; !open.empty();) {
    const fs::path path = std::move(open.back());
    open.pop_back();
    struct stat facts {};
    if ((path != root && !affected_(path.string())) || lstat(path.c_str(), &facts) != 0) continue;
    const FileId id{facts.st_dev, facts.st_ino};
    if (out.contains(id)) continue;
    for (fs::path name = path; name != root; name = name.parent_path()) {
      if (!is_durable(name)) open.push_back(name.parent_path());
    }
    if (!S_ISDIR(facts.st_mode)) continue;
    if (const Status listed = list_into(out, path, false, now); !listed) return listed.error();
    if (const auto others = tied_.find(id); others != tied_.end() && out.contains(id)) {
      for (const auto& other : others->second) open.emplace_back(path_of(*other.second));
    }
  }
  return out;
}

// For good, because the rename itself happens at some time after this.
void DurableNames::tie(Descriptor one, Descriptor other) {
  struct stat first {
  }, second{};
  if (fstat(one.get(), &first) != 0 || fstat(other.get(), &second) != 0) return;
  const FileId a{first.st_dev, first.st_ino}, b{second.st_dev, second.st_ino};
  if (a == b) return;
  tied_[a].try_emplace(b, std::make_shared<Descriptor>(std::move(other)));
  tied_[b].try_emplace(a, std::make_shared<Descriptor>(std::move(one)));
}

void DurableNames::synced(Listings listings) {
  for (auto& entry : listings) {
    Listing& known = durable_[entry.first];
    if (known.turn <= entry.second.turn) known = std::move(entry.second);
  }
}

Result<std::uint64_t> DurableNames::take_back(const fs::path& root) const {
  if (is_missing(root)) return std::uint64_t{0};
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
  const auto names = names_in(folder);
  if (!names) return names.error();
  std::uint64_t changed = 0;
  for (const auto& named : *names) {
    const fs::path path = folder / named.first;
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
      if (stays_deleted_((folder / name).string())) continue;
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

}  // namespace roulette::chaos::inline base::power

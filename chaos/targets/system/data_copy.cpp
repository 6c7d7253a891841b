// See data_copy.h.
#include "chaos/targets/system/data_copy.h"

#include <array>
#include <cerrno>
#include <cstring>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <unistd.h>

#include "chaos/targets/system/data_directory.h"
#include "common/runtime/descriptor.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::targets {
namespace {

namespace fs = std::filesystem;
using Listing = std::map<fs::path, struct stat>;

Error failure_at(const fs::path& path, int number) {
  return Error{ErrorKind::Io, path.string() + ": " + std::strerror(number)};
}

// Sockets and devices hold no data, and are left out.
Result<Listing> list_entries(const fs::path& dir, const DataCopy::Meanwhile& meanwhile) {
  Listing out;
  std::error_code error;
  if (!fs::exists(dir, error) && !error) return out;
  for (fs::recursive_directory_iterator i(dir, error), end; !error && i != end;
       i.increment(error)) {
    meanwhile();
    struct stat facts {};
    if (lstat(i->path().c_str(), &facts) != 0) return failure_at(i->path(), errno);
    const mode_t mode = facts.st_mode;
    if (S_ISREG(mode) || S_ISDIR(mode) || S_ISLNK(mode) || S_ISFIFO(mode))
      out.emplace(i->path().lexically_relative(dir), facts);
    if (out.size() > kMaxDataFiles)
      return Error{ErrorKind::Refused,
                   dir.string() + " holds more than " + std::to_string(kMaxDataFiles) + " files"};
  }
  if (error) return failure_at(dir, error.value());
  return out;
}

std::uint64_t size_of(const struct stat& facts) {
  const bool has_content = S_ISREG(facts.st_mode) || S_ISLNK(facts.st_mode);
  return has_content ? static_cast<std::uint64_t>(facts.st_size) : 0;
}

Result<Bytes> content_of(const fs::path& path, const struct stat& facts) {
  if (size_of(facts) == 0) return Bytes{};
  if (S_ISREG(facts.st_mode)) return runtime::read_whole_file(path, size_of(facts));
  std::error_code error;
  const std::string target = fs::read_symlink(path, error).string();
  if (error) return failure_at(path, error.value());
  return Bytes(target.begin(), target.end());
}

bool create_entry(const fs::path& path, mode_t mode, const Bytes& content) {
  if (S_ISDIR(mode)) return mkdir(path.c_str(), S_IRWXU) == 0;
  if (S_ISFIFO(mode)) return mkfifo(path.c_str(), S_IRUSR) == 0;
  if (S_ISLNK(mode))
    return symlink(std::string(content.begin(), content.end()).c_str(), path.c_str()) == 0;
  const runtime::Descriptor file(
      open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR));
  for (std::size_t done = 0; file && done < content.size();) {
    const ssize_t more = write(file.get(), content.data() + done, content.size() - done);
    if (more < 0 && errno != EINTR) return false;
    if (more > 0) done += static_cast<std::size_t>(more);
  }
  return file.get() >= 0;
}

bool set_attributes(const fs::path& path, const struct stat& facts) {
  const std::array times{facts.st_atim, facts.st_mtim};
  // Only root can give a file away, but its owner can give it to another of the owner's groups.
  return (lchown(path.c_str(), facts.st_uid, facts.st_gid) == 0 || geteuid() != 0) &&
         (S_ISLNK(facts.st_mode) || chmod(path.c_str(), facts.st_mode & ALLPERMS) == 0) &&
         utimensat(AT_FDCWD, path.c_str(), times.data(), AT_SYMLINK_NOFOLLOW) == 0;
}

Status remove_contents(const fs::path& dir, const DataCopy::Meanwhile& meanwhile) {
  std::vector<fs::path> paths;
  std::error_code error;
  for (fs::recursive_directory_iterator i(dir, error), end; !error && i != end; i.increment(error))
    paths.push_back(i->path());
  if (error) return failure_at(dir, error.value());
  for (auto path = paths.rbegin(); path != paths.rend(); ++path) {
    meanwhile();
    if (fs::remove(*path, error); error) return failure_at(*path, error.value());
  }
  return {};
}

}  // namespace

Result<DataCopy> DataCopy::of(const fs::path& dir, const Meanwhile& meanwhile) {
  const Result<Listing> listing = list_entries(dir, meanwhile);
  if (!listing) return listing.error();
  DataCopy out;
  if (struct stat own{}; stat(dir.c_str(), &own) == 0) out.folder_ = own;
  for (const auto& [name, facts] : *listing) out.entries_[name].facts = facts;
  if (out.extent().bytes > kMaxDataCopyBytes)
    return Error{ErrorKind::Refused,
                 dir.string() + " holds more than " + std::to_string(kMaxDataCopyBytes >> 20) +
                     " MiB, the limit for rolled-back: start the part with less data"};
  for (auto& [name, entry] : out.entries_) {
    meanwhile();
    Result<Bytes> content = content_of(dir / name, entry.facts);
    if (!content) return content.error();
    entry.content = std::move(content).value();
  }
  return out;
}

DataExtent DataCopy::extent() const {
  DataExtent out{entries_.size(), 0};
  for (const auto& [name, entry] : entries_) out.bytes += size_of(entry.facts);
  return out;
}

Result<DataExtent> DataCopy::changes_in(const fs::path& dir, const Meanwhile& meanwhile) const {
  const Result<Listing> listing = list_entries(dir, meanwhile);
  if (!listing) return listing.error();
  DataExtent out;
  for (const auto& [name, entry] : entries_) out.files += listing->contains(name) ? 0 : 1;
  for (const auto& [name, facts] : *listing) {
    meanwhile();
    const auto old = entries_.find(name);
    if (old != entries_.end() && size_of(old->second.facts) == size_of(facts) &&
        (old->second.facts.st_mode & S_IFMT) == (facts.st_mode & S_IFMT)) {
      const Result<Bytes> content = content_of(dir / name, facts);
      if (!content) return content.error();
      if (*content == old->second.content) continue;
    }
    ++out.files;
    out.bytes += size_of(facts);
  }
  return out;
}

Status DataCopy::put_into(const fs::path& dir, const Meanwhile& meanwhile) const {
  std::error_code error;
  const bool was_missing = fs::create_directory(dir, error);
  if (error) return failure_at(dir, error.value());
  if (was_missing && folder_ && !set_attributes(dir, *folder_)) return failure_at(dir, errno);
  if (Status emptied = remove_contents(dir, meanwhile); !emptied) return emptied;
  for (const auto& [name, entry] : entries_) {
    meanwhile();
    if (!create_entry(dir / name, entry.facts.st_mode, entry.content))
      return failure_at(dir / name, errno);
  }
  // Folders last, because creating a file changes its folder's time and needs its permission.
  for (auto entry = entries_.rbegin(); entry != entries_.rend(); ++entry) {
    if (!set_attributes(dir / entry->first, entry->second.facts))
      return failure_at(dir / entry->first, errno);
  }
  return {};
}

}  // namespace roulette::chaos::targets

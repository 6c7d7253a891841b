// Keeping old bytes and putting them back: see unsynced_file.h.
#include "chaos/base/power/unsynced_file.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <string>

#include <sys/stat.h>
#include <unistd.h>

namespace roulette::chaos::inline base::power {
namespace {

Error io(const char* what) {
  return Error{ErrorKind::Io, std::string(what) + ": " + std::strerror(errno)};
}

// All of `bytes`, or false: `call` is pread or pwrite.
template <class Call>
bool whole(Call call, int fd, std::uint8_t* bytes, std::size_t size, std::uint64_t offset) {
  while (size > 0) {
    const ssize_t n = call(fd, bytes, size, static_cast<off_t>(offset));
    if (n < 0 && errno == EINTR) continue;
    if (n == 0) errno = EIO;
    if (n <= 0) return false;
    bytes += n;
    size -= static_cast<std::size_t>(n);
    offset += static_cast<std::uint64_t>(n);
  }
  return true;
}

}  // namespace

// Also notices a cut by a program that is not watched. That one stays, because its bytes are gone.
Result<std::uint64_t> UnsyncedFile::length_now() {
  struct stat facts {};
  if (fstat(fd_.get(), &facts) != 0) return io("fstat");
  const auto length = static_cast<std::uint64_t>(facts.st_size);
  std::uint64_t restorable = length;
  for (auto changes = changes_.rbegin(); changes != changes_.rend(); ++changes) {
    if (restorable < changes->length) {
      for (const auto& [offset, bytes] : changes->before) {
        if (offset <= restorable) restorable = std::max(restorable, offset + bytes.size());
      }
    }
    restorable = changes->length = std::min(changes->length, restorable);
  }
  return length;
}

Result<UnsyncedFile::Changes*> UnsyncedFile::current(DiskTurn now) {
  const Result<std::uint64_t> length = length_now();
  if (!length) return length.error();
  syncing_ = false;
  if (changes_.empty() || changes_end_) {
    changes_.emplace_back();
    changes_.back().since = now;
    changes_.back().length = *length;
    changes_end_ = false;
  }
  return &changes_.back();
}

Status UnsyncedFile::keep(Changes& changes, std::uint64_t from, std::uint64_t to) {
  if (to - from > kMostKeptBytes) return Error{ErrorKind::Refused, kTooMuchToKeep};
  Bytes old(to - from);
  if (!whole(pread, fd_.get(), old.data(), old.size(), from))
    return io("reading what is overwritten");
  changes.kept += old.size();
  changes.before.emplace(from, std::move(old));
  return {};
}

Status UnsyncedFile::before_write(DiskTurn now, std::uint64_t offset, std::uint64_t length) {
  const Result<Changes*> found = current(now);
  if (!found) return found.error();
  Changes& changes = **found;
  std::uint64_t at = offset;
  const std::uint64_t end =
      std::min(changes.length, length > UINT64_MAX - offset ? UINT64_MAX : offset + length);
  // The gaps between what was kept before: the first old bytes are the right ones.
  auto next = changes.before.upper_bound(at);
  if (next != changes.before.begin()) {
    const auto& [from, bytes] = *std::prev(next);
    at = std::max(at, from + bytes.size());
  }
  while (at < end) {
    const std::uint64_t stop = next == changes.before.end() ? end : std::min(end, next->first);
    if (at < stop)
      if (Status kept = keep(changes, at, stop); !kept) return kept;
    if (next == changes.before.end()) break;
    at = next->first + next->second.size();
    ++next;
  }
  return {};
}

void UnsyncedFile::count(std::uint64_t bytes) {
  if (changes_.empty()) return;
  ++changes_.back().written.writes;
  changes_.back().written.bytes += bytes;
}

Status UnsyncedFile::before_resize(DiskTurn now, std::uint64_t length) {
  const Result<std::uint64_t> old_length = length_now();
  if (!old_length) return old_length.error();
  if (Status kept = before_write(now, length, UINT64_MAX); !kept) return kept;
  if (length >= *old_length) return {};
  ++changes_.back().cuts;
  changes_.back().emptied = length == 0;
  return {};
}

void UnsyncedFile::synced(DiskTurn turn) {
  syncing_ = false;
  std::erase_if(changes_, [&](const Changes& changes) { return changes.since < turn; });
}

bool UnsyncedFile::has_unsynced_writes() const {
  return std::ranges::any_of(changes_, [](const Changes& one) { return one.written.writes > 0; });
}

std::uint64_t UnsyncedFile::kept_bytes() const {
  std::uint64_t sum = 0;
  for (const Changes& changes : changes_) sum += changes.kept;
  return sum;
}

// The program has emptied the file once, written it again, and is waiting for its sync. It has
// promised nothing yet, so the old content would show no bug. An empty file does.
bool UnsyncedFile::is_in_rewrite() const {
  if (!syncing_ || changes_.size() != 1) return false;
  const Changes& changes = changes_.front();
  return changes.cuts == 1 && changes.emptied && changes.written.writes > 0;
}

Result<UnsyncedFile::Lost> UnsyncedFile::take_back() {
  if (const Result<std::uint64_t> length = length_now(); !length) return length.error();
  if (is_in_rewrite()) changes_.front().length = 0;
  Lost lost;
  struct stat facts {};
  if (fstat(fd_.get(), &facts) != 0) return io("fstat");
  for (auto changes = changes_.rbegin(); changes != changes_.rend(); ++changes) {
    for (auto& [offset, bytes] : changes->before) {
      const std::uint64_t end = std::min(changes->length, offset + bytes.size());
      if (offset < end && !whole(pwrite, fd_.get(), bytes.data(), end - offset, offset))
        return io("putting old bytes back");
    }
    if (ftruncate(fd_.get(), static_cast<off_t>(changes->length)) != 0) return io("ftruncate");
    lost.writes += changes->written.writes + changes->cuts;
    lost.bytes += changes->written.bytes;
  }
  changes_.clear();
  // A deleted file is restored too, because its name may come back, but it counts as no loss.
  return facts.st_nlink == 0 ? Lost{} : lost;
}

}  // namespace roulette::chaos::inline base::power

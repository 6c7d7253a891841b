// See growing_file.h.
#include "chaos/record/growing_file.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <vector>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "chaos/base/files/record_file.h"

namespace roulette::chaos::record {
namespace {

constexpr std::size_t kReadPieceBytes = 256 << 10;

}  // namespace

// Never a link, a pipe or a device: whoever can write into a run's folder must not make us wait, or
// read for him what he cannot.
Status GrowingFile::open() {
  const std::filesystem::path stored = files::stored_path(path_);
  runtime::Descriptor fd(::open(stored.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK));
  if (!fd && errno == ENOENT) return {};
  if (!fd) return Error{ErrorKind::Io, path_.string() + ": " + strerror(errno)};
  struct stat facts {};
  if (::fstat(fd.get(), &facts) != 0 || !S_ISREG(facts.st_mode))
    return Error{ErrorKind::Io, path_.string() + ": not a regular file"};
  if (stored == path_) {
    fd_ = std::move(fd);
  } else {
    compressed_ = std::make_unique<files::FileReader>(std::move(fd));
    compressed_->decompress();
  }
  return {};
}

std::uint64_t GrowingFile::size() const {
  if (compressed_) return compressed_->stored_size();
  struct stat facts {};
  if (!fd_ || ::fstat(fd_.get(), &facts) != 0) return offset_;
  return static_cast<std::uint64_t>(facts.st_size);
}

Result<std::size_t> GrowingFile::read_more(std::size_t most,
                                           const std::function<void(std::string_view)>& take) {
  if (!fd_ && !compressed_) {
    if (const Status opened = open(); !opened) return opened.error();
    if (!fd_ && !compressed_) return std::size_t{0};
  }
  std::size_t total = 0;
  while (total < most) {
    const Result<std::string_view> piece = next_piece(most - total);
    if (!piece) return piece.error().with_context(path_.string());
    offset_ = compressed_ ? compressed_->stored_bytes_read() : offset_ + piece->size();
    if (piece->empty()) break;
    total += piece->size();
    take_lines(*piece, take);
  }
  return total;
}

Result<std::string_view> GrowingFile::next_piece(std::size_t most) {
  if (compressed_) return compressed_->read(most);
  static thread_local std::vector<char> room(kReadPieceBytes);
  for (;;) {
    const ssize_t got =
        ::pread(fd_.get(), room.data(), std::min(room.size(), most), static_cast<off_t>(offset_));
    if (got >= 0) return std::string_view(room.data(), static_cast<std::size_t>(got));
    if (errno != EINTR) return Error{ErrorKind::Io, strerror(errno)};
  }
}

void GrowingFile::take_lines(std::string_view piece,
                             const std::function<void(std::string_view)>& take) {
  while (!piece.empty()) {
    const std::size_t end = piece.find('\n');
    const std::string_view part = piece.substr(0, end);
    if (!skipping_ && begun_.size() + part.size() > kMaxRecordLineBytes) {
      skipping_ = true;
      ++skipped_;
      begun_.clear();
    }
    if (end == std::string_view::npos) {
      if (!skipping_) begun_ += part;
      return;
    }
    if (skipping_) {
      skipping_ = false;
    } else if (begun_.empty()) {
      take(part);
    } else {
      begun_ += part;
      take(begun_);
      begun_.clear();
    }
    piece.remove_prefix(end + 1);
  }
}

}  // namespace roulette::chaos::record

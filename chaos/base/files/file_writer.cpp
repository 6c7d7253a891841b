// See file_writer.h.
#include "chaos/base/files/file_writer.h"

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <optional>

#include <fcntl.h>
#include <sys/stat.h>
#include <zlib.h>

#include "chaos/base/files/limits.h"
#include "chaos/base/files/temporary_path.h"
#include "common/runtime/descriptor.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::inline base::files {
namespace {

namespace fs = std::filesystem;

Error write_error(const fs::path& path, int number) {
  const bool full = number == ENOSPC || number == EDQUOT;
  return Error{ErrorKind::Preflight, path.string() + ": cannot write: " + std::strerror(number) +
                                         (full ? " (free some disk space and try again)" : "")};
}

// Keeps its first error, and ignores all content after it.
class Output {
 public:
  Output(int fd, bool compress) : fd_(fd) {
    if (!compress) return;
    // Z_FILTERED ignores short matches, which in hex digits are accidents: 10 % smaller.
    constexpr int kLevel = 6, kGzipWindow = MAX_WBITS + 16, kMemoryLevel = 8;
    ROULETTE_ASSERT(deflateInit2(&gzip_.emplace(), kLevel, Z_DEFLATED, kGzipWindow, kMemoryLevel,
                                 Z_FILTERED) == Z_OK);
    packed_.resize(kPieceBytes);
  }
  Output(const Output&) = delete;
  ~Output() {
    if (gzip_) deflateEnd(&*gzip_);
  }

  // In pieces of one size, so that the compressed bytes do not depend on the caller's pieces.
  void add(std::string_view piece) {
    while (error_ == 0 && !piece.empty()) {
      const std::string_view part = piece.substr(0, kPieceBytes - pending_.size());
      pending_ += part;
      piece.remove_prefix(part.size());
      if (pending_.size() == kPieceBytes) flush(Z_NO_FLUSH);
    }
  }

  // The errno of the first write that failed, or 0.
  int finish() {
    flush(Z_FINISH);
    return error_;
  }

 private:
  void flush(int mode) {
    if (gzip_)
      pack(mode);
    else
      store(pending_);
    pending_.clear();
  }

  void pack(int mode) {
    gzip_->next_in = reinterpret_cast<Bytef*>(pending_.data());
    gzip_->avail_in = static_cast<uInt>(pending_.size());
    do {
      gzip_->next_out = reinterpret_cast<Bytef*>(packed_.data());
      gzip_->avail_out = static_cast<uInt>(packed_.size());
      ROULETTE_ASSERT(deflate(&*gzip_, mode) != Z_STREAM_ERROR);
      store({packed_.data(), packed_.size() - gzip_->avail_out});
    } while (gzip_->avail_out == 0);
  }

  void store(std::string_view bytes) {
    while (error_ == 0 && !bytes.empty()) {
      const ssize_t written = ::write(fd_, bytes.data(), bytes.size());
      if (written < 0 && errno != EINTR) error_ = errno;
      if (written > 0) bytes.remove_prefix(static_cast<std::size_t>(written));
    }
  }

  int fd_, error_ = 0;
  std::optional<z_stream> gzip_;
  std::string pending_, packed_;
};

Status fill(int fd, const fs::path& name, const Producer& content, bool compress) {
  Output output(fd, compress);
  if (Status made = content([&](std::string_view piece) { output.add(piece); }); !made) return made;
  const int error = output.finish();
  return error == 0 ? Status() : write_error(name, error);
}

}  // namespace

Status write_scratch_file(const fs::path& path, const Producer& content) {
  const std::string name = path.string() + " (in TMPDIR)";
  runtime::Descriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!file) return write_error(name, errno);
  if (Status filled = fill(file.get(), name, content, false); !filled) return filled;
  return ::close(file.release()) == 0 ? Status() : write_error(name, errno);
}

Status write_atomically(const fs::path& path, const Producer& content,
                        const WriteOptions& options) {
  if (std::error_code unused; fs::is_other(fs::status(path, unused)))
    return Error{ErrorKind::Preflight, path.string() + ": cannot write: not a regular file"};
  const fs::path folder = options.draft_folder.empty() ? path.parent_path() : options.draft_folder;
  std::string name = (folder / ".roulette-draft-XXXXXX").string();
  const runtime::Descriptor file(::mkostemp(name.data(), O_CLOEXEC));
  if (!file) return write_error(path, errno);
  const TemporaryPath draft(name);
  if (Status filled = fill(file.get(), path, content, options.compress); !filled) return filled;
  if (::fchmod(file.get(), options.mode) != 0 || ::fsync(file.get()) != 0)
    return write_error(path, errno);
  if (Status good = options.accept ? options.accept(draft.path()) : Status(); !good) return good;
  if (::rename(name.c_str(), path.c_str()) != 0) return write_error(path, errno);
  return runtime::sync_folder(path.parent_path());
}

}  // namespace roulette::chaos::inline base::files

// See file_reader.h.
#include "chaos/base/files/file_reader.h"

#include <algorithm>
#include <cerrno>
#include <cstring>

#include <sys/stat.h>
#include <zlib.h>

#include "chaos/base/files/limits.h"

namespace roulette::chaos::inline base::files {
namespace {

Error damaged(const std::string& how) {
  return Error{ErrorKind::Corrupt, "the gzip data is damaged (" + how + "): copy the file again"};
}

}  // namespace

struct FileReader::Inflater {
  Inflater() { ROULETTE_ASSERT(inflateInit2(&stream, MAX_WBITS + 16) == Z_OK); }  // 16: gzip
  Inflater(const Inflater&) = delete;
  ~Inflater() { inflateEnd(&stream); }

  z_stream stream{};
  std::string out = std::string(kPieceBytes, '\0');
  bool ended = false;
};

FileReader::FileReader(runtime::Descriptor file, Sink on_stored)
    : file_(std::move(file)), on_stored_(std::move(on_stored)), buffer_(kPieceBytes, '\0') {
  struct stat facts {};
  if (::fstat(file_.get(), &facts) == 0) size_ = static_cast<std::uint64_t>(facts.st_size);
}

FileReader::~FileReader() = default;

std::uint64_t FileReader::stored_size() const {
  return std::max(size_, read_);
}

void FileReader::decompress() {
  inflater_ = std::make_unique<Inflater>();
}

Result<std::string_view> FileReader::peek() {
  if (!unread_.empty()) return unread_;
  std::size_t filled = 0;
  while (filled < buffer_.size()) {
    const ssize_t got = ::read(file_.get(), buffer_.data() + filled, buffer_.size() - filled);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return Error{ErrorKind::Io, std::string("cannot read: ") + std::strerror(errno)};
    if (got == 0) break;
    filled += static_cast<std::size_t>(got);
  }
  read_ += filled;
  unread_ = {buffer_.data(), filled};
  if (on_stored_) on_stored_(unread_);
  return unread_;
}

Result<std::string_view> FileReader::read(std::uint64_t most) {
  if (inflater_) return inflate(std::min<std::uint64_t>(most, kPieceBytes));
  if (const auto filled = peek(); !filled) return filled.error();
  const std::string_view piece = unread_.substr(0, most);
  unread_.remove_prefix(piece.size());
  return piece;
}

Result<std::string_view> FileReader::inflate(std::size_t most) {
  z_stream& stream = inflater_->stream;
  stream.next_out = reinterpret_cast<Bytef*>(inflater_->out.data());
  stream.avail_out = static_cast<uInt>(most);
  while (stream.avail_out == most) {
    if (const auto filled = peek(); !filled) return filled.error();
    if (inflater_->ended && !unread_.empty()) return damaged("more bytes follow its end");
    if (inflater_->ended) break;
    stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(unread_.data()));
    stream.avail_in = static_cast<uInt>(unread_.size());
    const int code = ::inflate(&stream, Z_NO_FLUSH);
    unread_.remove_prefix(unread_.size() - stream.avail_in);
    inflater_->ended = code == Z_STREAM_END;
    if (code == Z_BUF_ERROR) return damaged("cut short");
    if (code == Z_MEM_ERROR) return Error{ErrorKind::Io, "not enough memory to decompress it"};
    if (code != Z_OK && code != Z_STREAM_END)
      return damaged(stream.msg != nullptr ? stream.msg : zError(code));
  }
  if (stream.total_out > max_expanded_bytes(stored_size()))
    return Error{ErrorKind::Refused,
                 std::string(kExpandsTooFar) + ": if you trust it, unpack it with gzip -d"};
  return std::string_view(inflater_->out.data(), most - stream.avail_out);
}

}  // namespace roulette::chaos::inline base::files

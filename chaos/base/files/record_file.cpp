// See record_file.h.
#include "chaos/base/files/record_file.h"

#include <cerrno>
#include <cstring>
#include <set>

#include <fcntl.h>
#include <sys/stat.h>

#include "chaos/base/files/file_reader.h"
#include "chaos/base/files/file_writer.h"
#include "chaos/base/files/limits.h"

namespace roulette::chaos::inline base::files {
namespace {

namespace fs = std::filesystem;

constexpr char kPlainSuffix[] = ".ndjson", kGzipSuffix[] = ".gz";

Result<std::unique_ptr<FileReader>> open_stored(const fs::path& stored, bool compressed) {
  runtime::Descriptor file(::open(stored.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file)
    return Error{ErrorKind::Io, stored.string() + ": cannot open: " + std::strerror(errno)};
  auto reader = std::make_unique<FileReader>(std::move(file));
  if (compressed) reader->decompress();
  return reader;
}

Status read_stored(const fs::path& stored, bool compressed, const Sink& take) {
  const auto reader = open_stored(stored, compressed);
  if (!reader) return reader.error();
  for (;;) {
    const Result<std::string_view> piece = (*reader)->read(kPieceBytes);
    if (!piece) return piece.error().with_context(stored.string());
    if (piece->empty()) return {};
    take(*piece);
  }
}

class ReaderBuffer : public std::streambuf {
 public:
  explicit ReaderBuffer(std::unique_ptr<FileReader> reader) : reader_(std::move(reader)) {}

 protected:
  // An exception is the only way in which a buffer can set the badbit of its stream.
  int_type underflow() override {
    if (!reader_) return traits_type::eof();
    const Result<std::string_view> piece = reader_->read(kPieceBytes);
    if (!piece) throw std::ios::failure(piece.error().message);
    char* const first = const_cast<char*>(piece->data());
    setg(first, first, first + piece->size());
    return piece->empty() ? traits_type::eof() : traits_type::to_int_type(*first);
  }

 private:
  std::unique_ptr<FileReader> reader_;
};

// False if `packed` is absent or damaged.
bool has_other_content(const fs::path& packed, const fs::path& plain) {
  RecordStream in(plain);
  bool differs = false;
  const Status read = read_stored(packed, true, [&](std::string_view piece) {
    std::string other(piece.size(), '\0');
    differs = differs || !in.read(other.data(), std::ssize(other)) || other != piece;
  });
  return read.ok() && (differs || in.peek() != std::char_traits<char>::eof());
}

// The draft is not in state/, where a file that a crash left behind would change the verdict.
Status compress_record(const fs::path& run_dir, const fs::path& plain, Sizes& sizes) {
  struct stat facts {};
  if (::lstat(plain.c_str(), &facts) != 0 || !S_ISREG(facts.st_mode)) return {};
  const fs::path packed = plain.string() + kGzipSuffix;
  if (has_other_content(packed, plain))
    return Error{ErrorKind::Preflight, plain.string() + " and " + packed.string() +
                                           " differ: keep the one whose content has the SHA-256 in "
                                           "journal.json, and remove the other"};
  const auto read_back = [](const fs::path& draft) {
    return read_stored(draft, true, [](std::string_view) {});
  };
  Status written =
      write_atomically(packed, [&](const Sink& take) { return read_stored(plain, false, take); },
                       {.compress = true,
                        .mode = facts.st_mode & 0777,
                        .draft_folder = run_dir,
                        .accept = read_back});
  // A record that readers would refuse to expand stays plain.
  if (!written) return written.error().kind == ErrorKind::Refused ? Status() : written;
  std::error_code error;
  ++sizes.files;
  sizes.plain_bytes += static_cast<std::uint64_t>(facts.st_size);
  sizes.compressed_bytes += fs::file_size(packed, error);
  if (!error) fs::remove(plain, error);
  return error ? Error{ErrorKind::Io, plain.string() + ": " + error.message()} : Status();
}

}  // namespace

fs::path stored_path(const fs::path& path) {
  std::error_code error;
  if (path.extension() != kPlainSuffix || fs::exists(path, error)) return path;
  const fs::path packed = path.string() + kGzipSuffix;
  return fs::exists(packed, error) ? packed : path;
}

bool record_exists(const fs::path& path) {
  std::error_code error;
  return fs::exists(stored_path(path), error);
}

std::vector<std::string> record_names(const fs::path& folder) {
  std::set<std::string> names;
  std::error_code error;
  for (fs::directory_iterator i(folder, error), end; !error && i != end; i.increment(error)) {
    const fs::path name = i->path().filename();
    const bool packed = name.extension() == kGzipSuffix && name.stem().extension() == kPlainSuffix;
    names.insert((packed ? name.stem() : name).string());
  }
  return {names.begin(), names.end()};
}

Status read_record(const fs::path& path, const Sink& take) {
  const fs::path stored = stored_path(path);
  return read_stored(stored, stored != path, take);
}

RecordStream::RecordStream(const fs::path& path) : std::istream(nullptr) {
  const fs::path stored = stored_path(path);
  auto reader = open_stored(stored, stored != path);
  buffer_ = std::make_unique<ReaderBuffer>(reader ? std::move(*reader) : nullptr);
  rdbuf(buffer_.get());
  if (!reader) setstate(failbit);
}

Result<Sizes> compress_records(const fs::path& run_dir) {
  if (!record_exists(run_dir / "verdict.json"))
    return Error{ErrorKind::Preflight,
                 run_dir.string() + " is not the folder of a finished run: it has no verdict.json"};
  std::vector<std::string> names{"events.ndjson", "faults.ndjson", "history.ndjson"};
  for (const std::string& name : record_names(run_dir / "state")) {
    if (name.ends_with(kPlainSuffix) && !name.starts_with('.')) names.push_back("state/" + name);
  }
  Sizes sizes;
  for (const std::string& name : names) {
    if (const Status done = compress_record(run_dir, run_dir / name, sizes); !done)
      return Error{ErrorKind::Preflight, done.error().message};
  }
  return sizes;
}

}  // namespace roulette::chaos::inline base::files

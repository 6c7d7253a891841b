// See unpacked_records.h.
#include "chaos/evidence/unpacked_records.h"

#include <cerrno>
#include <cstring>
#include <utility>

#include <fcntl.h>

#include "chaos/base/files/file_reader.h"
#include "chaos/base/files/file_writer.h"
#include "chaos/base/files/limits.h"
#include "chaos/evidence/limits.h"

namespace roulette::chaos::evidence {
namespace {

namespace fs = std::filesystem;

Error beyond_limit(const std::string& limit) {
  return Error{ErrorKind::Preflight, "not verified: " + limit};
}

bool is_compressed_bundle(const fs::path& file, std::string_view start) {
  const bool named = file.extension() == ".gz" || file.extension() == ".tgz";
  return start.starts_with(named ? files::kGzipHeader.substr(0, 2) : files::kGzipHeader);
}

}  // namespace

Result<UnpackedRecords> UnpackedRecords::make(const std::map<std::string, std::string>& files) {
  const Result<std::string> archive = write_ustar(RunFiles("run", files).archived_under_run());
  if (!archive) return archive.error();
  return of_bundle(*archive);
}

Result<UnpackedRecords> UnpackedRecords::of_bundle(std::string_view archive) {
  return unpack(reader_of(archive), [&] { return archive.size(); });
}

Result<UnpackedRecords> UnpackedRecords::of_file(const fs::path& file,
                                                 const files::Sink& on_stored) {
  return open(file, false, on_stored);
}

Result<UnpackedRecords> UnpackedRecords::inner_bundle(const std::string& name) const {
  return open(place_of(name), true, {});
}

Result<UnpackedRecords> UnpackedRecords::open(const fs::path& file, bool is_inner,
                                              const files::Sink& on_stored) {
  runtime::Descriptor opened(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
  if (!opened)
    return Error{ErrorKind::Preflight, std::string("cannot open: ") + std::strerror(errno)};
  files::FileReader reader(std::move(opened), on_stored);
  const Result<std::string_view> start = reader.peek();
  if (!start) return Error{ErrorKind::Preflight, start.error().message};
  if (!is_inner && is_compressed_bundle(file, *start))
    reader.decompress();
  else if (const std::string why = no_archive(*start); !why.empty())
    return Error{is_inner ? ErrorKind::Usage : ErrorKind::Preflight, why};
  return unpack([&](std::uint64_t most) { return reader.read(most); },
                [&] { return reader.stored_size(); });
}

Result<UnpackedRecords> UnpackedRecords::unpack(const ReadSome& read,
                                                const std::function<std::uint64_t()>& stored_size) {
  auto folder = files::make_temporary_folder("roulette-verify");
  if (!folder) return folder.error();
  UnpackedRecords out;
  out.folder_ = std::move(*folder);
  std::error_code error;  // the first file in it reports the cause
  fs::create_directory(out.path() / "state", error);
  const auto read_within_limit = [&](std::uint64_t most) -> Result<std::string_view> {
    Result<std::string_view> piece = read(most);
    if (piece) out.bytes_ += piece->size();
    if (out.bytes_ + out.linked_bytes_ > files::max_expanded_bytes(stored_size()))
      return beyond_limit(files::kExpandsTooFar);
    return piece;
  };
  const Status done = scan_ustar(read_within_limit, std::bind_front(&UnpackedRecords::add, &out));
  if (!done && done.error().kind == ErrorKind::Corrupt) return done.error();
  if (!done) return Error{ErrorKind::Preflight, done.error().message};
  if (out.files_.count() == 0) return Error{ErrorKind::Corrupt, "the archive is empty"};
  return out;
}

Status UnpackedRecords::add(const UstarEntry& entry, const files::Producer& content) {
  if (files_.count() == 0) files_ = RunFiles(entry.name.substr(0, entry.name.find('/')), {});
  if (files_.count() == kMaxMembers) return beyond_limit(kTooManyMembers);
  const std::string folder = files_.run() + "/";
  if (!entry.name.starts_with(folder))
    return Error{ErrorKind::Corrupt,
                 entry.name + ": all files of a bundle must be in one folder, " + files_.run()};
  const std::string name = entry.name.substr(folder.size());
  if (!entry.link.empty()) return add_link(name, entry.link.substr(folder.size()));
  if (RunFiles::is_document(name)) return add_document(name, entry.size, content);
  const bool read_later = RunFiles::is_record(name) || name.starts_with("state/") ||
                          name.starts_with(kRunBundlesFolder);
  Result<LargeFile> file = read_later ? stored_file(place_of(name), content) : hashed_file(content);
  if (!file) return file.error();
  if (!read_later) file->content = nullptr;
  files_.add_large(name, std::move(*file));
  return {};
}

Status UnpackedRecords::add_document(const std::string& name, std::uint64_t size,
                                     const files::Producer& content) {
  document_bytes_ += size;
  if (document_bytes_ > kMaxDocumentBytes) return beyond_limit(kDocumentsTooLarge);
  std::string text;
  text.reserve(size);
  if (Status read = content([&](std::string_view piece) { text += piece; }); !read) return read;
  if (RunFiles::has_too_many_values(name, text)) return beyond_limit(name + kTooManyValues);
  files_.add(name, std::move(text));
  if (!RunFiles::is_record(name)) return {};
  return files::write_scratch_file(place_of(name), files_.content(name));
}

Status UnpackedRecords::add_link(const std::string& name, const std::string& target) {
  const ListedFile same = files_.listed(target);
  linked_bytes_ += same.size;
  files_.add_large(name, {same.size, same.sha256, files_.content(target)});
  std::error_code error;
  fs::create_hard_link(place_of(target), place_of(name), error);
  // Not every file system has hard links.
  return error ? files::write_scratch_file(place_of(name), files_.content(name)) : Status();
}

fs::path UnpackedRecords::place_of(const std::string& name) const {
  return path() / (RunFiles::is_record(name) ? name : sha256_hex(name));
}

}  // namespace roulette::chaos::evidence

// The records of a run folder, each stored as NAME.ndjson or as NAME.ndjson.gz.
//
// Invariant: callers use the plain name and get the plain bytes. If both files exist, the plain one
// is the record. It knows no record's meaning.
#pragma once

#include <cstdint>
#include <filesystem>
#include <istream>
#include <memory>
#include <string>
#include <vector>

#include "chaos/base/files/pieces.h"

namespace roulette::chaos::inline base::files {

// The file that holds the record: `path` itself, unless only its compressed form exists.
[[nodiscard]] std::filesystem::path stored_path(const std::filesystem::path& path);
[[nodiscard]] bool record_exists(const std::filesystem::path& path);
// Everything in the folder, sorted, with each compressed record under its plain name.
[[nodiscard]] std::vector<std::string> record_names(const std::filesystem::path& folder);

// Errors name the file, and have the kinds of FileReader::read().
[[nodiscard]] Status read_record(const std::filesystem::path& path, const Sink& take);

// Has failbit if the record cannot be opened, and gets badbit where it is damaged. It cannot seek.
class RecordStream : public std::istream {
 public:
  explicit RecordStream(const std::filesystem::path& path);

 private:
  std::unique_ptr<std::streambuf> buffer_;
};

struct Sizes {
  std::uint64_t files = 0, plain_bytes = 0, compressed_bytes = 0;
};
// Compresses the plain records of a finished run, and counts those. A plain file is removed only
// after its replacement is on disk and has been read back, so this can be interrupted and repeated.
[[nodiscard]] Result<Sizes> compress_records(const std::filesystem::path& run_dir);

}  // namespace roulette::chaos::inline base::files

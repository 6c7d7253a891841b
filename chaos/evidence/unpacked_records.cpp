// See unpacked_records.h.
#include "chaos/evidence/unpacked_records.h"

#include <cstdlib>
#include <fstream>
#include <utility>

#include "chaos/evidence/bundle_files.h"
#include "common/runtime/environment.h"

namespace roulette::evidence {

namespace fs = std::filesystem;

Result<UnpackedRecords> UnpackedRecords::make(const std::map<std::string, std::string>& files) {
  std::error_code error;
  const fs::path parent = runtime::temporary_folder();
  std::string pattern = (parent / "roulette-verify-XXXXXX").string();
  if (::mkdtemp(pattern.data()) == nullptr) {
    return Error{ErrorKind::Preflight, "cannot create a temporary folder for the records in " +
                                           parent.string() + " (TMPDIR)"};
  }
  UnpackedRecords out{fs::path(pattern)};
  fs::create_directory(out.path_ / "state", error);
  for (const auto& [name, content] : files) {
    if (!RunFiles::is_record(name)) continue;
    std::ofstream file(out.path_ / name, std::ios::binary);
    file << content;
    if (!file.flush())
      return Error{ErrorKind::Io, "not enough disk space for the records in " + out.path_.string()};
  }
  return out;
}

Result<UnpackedRecords> UnpackedRecords::of_bundle(std::string_view archive) {
  const Result<std::vector<ArchivedFile>> archived = read_ustar(archive);
  if (!archived) return archived.error();
  std::map<std::string, std::string> files;
  for (const ArchivedFile& file : *archived)
    files.emplace(file.name.substr(file.name.find('/') + 1), file.content);
  return make(files);
}

UnpackedRecords::UnpackedRecords(UnpackedRecords&& other) noexcept
    : path_(std::exchange(other.path_, {})) {}

UnpackedRecords::~UnpackedRecords() {
  std::error_code ignored;
  if (!path_.empty()) fs::remove_all(path_, ignored);
}

}  // namespace roulette::evidence

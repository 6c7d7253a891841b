// See file_stamps.h.
#include "chaos/view/serve/file_stamps.h"

#include <set>

#include <sys/stat.h>

#include "chaos/view/serve/limits.h"
#include "common/crypto/hash.h"

namespace roulette::chaos::view::serve {
namespace {

namespace fs = std::filesystem;

}  // namespace

std::string stamp_of_file(const fs::path& file) {
  struct stat seen {};
  if (::stat(file.c_str(), &seen) != 0 || !S_ISREG(seen.st_mode)) return "";
  return std::to_string(seen.st_ino) + " " + std::to_string(seen.st_size) + " " +
         std::to_string(seen.st_ctim.tv_sec) + " " + std::to_string(seen.st_ctim.tv_nsec);
}

std::optional<Hash32> stamp_of_records(const fs::path& run_dir) {
  std::set<fs::path> files;
  for (const fs::path& folder : {run_dir, run_dir / "state"}) {
    std::error_code failed;
    for (fs::directory_iterator at(folder, failed), end; !failed && at != end;
         at.increment(failed)) {
      if (files.size() == kMaxFilesStamped) return std::nullopt;
      files.insert(at->path());
    }
    if (failed && failed != std::errc::no_such_file_or_directory) return std::nullopt;
  }
  std::string all;
  for (const fs::path& file : files) all += file.string() + '\0' + stamp_of_file(file) + '\0';
  return crypto::sha256(as_bytes(all));
}

}  // namespace roulette::chaos::view::serve

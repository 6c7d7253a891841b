// See soft_token.h.
#include "chaos/cluster/target/soft_token.h"

#include "common/runtime/durable_file.h"

namespace roulette::chaos::cluster {

namespace {

namespace fs = std::filesystem;

constexpr std::size_t kMostTokenBytes = std::size_t{64} * 1024;

// Only read: SoftHSM may be writing to the file.
Result<Bytes> content_of(const fs::path& file) {
  std::error_code failed;
  if (!fs::exists(file, failed) && !failed) return Bytes();
  return runtime::read_whole_file(file, kMostTokenBytes);
}

Status set_right(const fs::path& file, const fs::path& copy) {
  const auto now = content_of(file);
  if (!now) return now.error();
  const auto kept = content_of(copy);
  if (!kept) return kept.error();
  if (now->size() < kept->size()) return runtime::write_file_durably(file, *kept);
  if (kept->empty() && !now->empty()) return runtime::write_file_durably(copy, *now);
  return {};
}

}  // namespace

Status set_token_right(const fs::path& secrets, const std::string& signer) {
  const fs::path folder = secrets / (signer + ".token");
  std::error_code failed;
  if (!fs::exists(folder, failed)) return {};
  for (const auto& token : fs::directory_iterator(folder, failed)) {
    if (!token.is_directory()) continue;
    const Status right = set_right(token.path() / "token.object", token.path() / "token.kept");
    if (!right) return right;
  }
  if (failed) return Error{ErrorKind::Io, folder.string() + ": " + failed.message()};
  return {};
}

}  // namespace roulette::chaos::cluster

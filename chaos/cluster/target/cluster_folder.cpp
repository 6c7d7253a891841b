// See cluster_folder.h.
#include "chaos/cluster/target/cluster_folder.h"

#include "common/runtime/durable_file.h"

namespace roulette::chaos::cluster {

namespace fs = std::filesystem;

fs::path work_of(const std::string& run_dir) {
  std::error_code failed;
  const fs::path whole = fs::weakly_canonical(run_dir, failed);
  return (failed ? fs::path(run_dir) : whole) / "work";
}

std::string epoch_name(std::uint32_t epoch) {
  return "epoch-" + std::to_string(epoch);
}

bool epoch_taken(const fs::path& work, std::uint32_t epoch) {
  return fs::exists(work / "renewal" / epoch_name(epoch)) ||
         fs::exists(work / "reprovision" / epoch_name(epoch));
}

bool has_joined(const fs::path& folder) {
  std::error_code unused;
  return fs::exists(folder / "config.json", unused);
}

Result<json> read_json(const fs::path& file) {
  const auto bytes = runtime::read_whole_file(file, kMostConfigBytes);
  if (!bytes) return Error{ErrorKind::Preflight, file.string() + ": " + bytes.error().message};
  json value = json::parse(*bytes, nullptr, false);
  if (!value.is_object()) return Error{ErrorKind::Corrupt, file.string() + ": not a JSON object"};
  return value;
}

Status write_json(const fs::path& file, const json& value) {
  return runtime::write_file_durably(file, as_bytes(value.dump(2) + "\n"));
}

json parsed_lines(const std::vector<std::string>& lines) {
  json out = json::array();
  for (const std::string& line : lines) out.push_back(json::parse(line, nullptr, false));
  return out;
}

}  // namespace roulette::chaos::cluster

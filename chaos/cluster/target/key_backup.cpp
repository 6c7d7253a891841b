// See key_backup.h.
#include "chaos/cluster/target/key_backup.h"

#include <set>

#include "chaos/base/process/program_answer.h"
#include "chaos/cluster/target/cluster_folder.h"
#include "common/json/json.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::cluster {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kMostBytes = 64 * 1024;
constexpr char kHostKey[] = "host-key";
constexpr char kRecovery[] = "recovery.bin";

Status copy_durably(const fs::path& from, const fs::path& to) {
  const auto bytes = runtime::read_whole_file(from, kMostBytes);
  if (!bytes) return bytes.error();
  return runtime::write_file_durably(to, *bytes);
}

Result<fs::path> path_in_config(const fs::path& home, const char* key) {
  const auto config = read_json(home / "config.json");
  if (!config) return config.error();
  const std::string path = config->value(key, "");
  if (!path.empty()) return fs::path(path);
  return Error{ErrorKind::Preflight, home.string() + ": its configuration has no " + key};
}

}  // namespace

Status KeyBackup::make() const {
  const auto host_key = path_in_config(home, "host_key");
  if (!host_key) return host_key.error();
  if (const Status made = runtime::create_folder_durably(folder); !made) return made;
  if (const Status kept = copy_durably(*host_key, folder / kHostKey); !kept) return kept;
  return copy_durably(home / kRecovery, folder / kRecovery);
}

Status KeyBackup::lose_share() const {
  std::set<fs::path> gone{home / kRecovery};
  for (const char* key : {"share", "share_key", "host_key", "group"}) {
    const auto path = path_in_config(home, key);
    if (!path) return path.error();
    gone.insert(*path);
  }
  for (const fs::path& path : gone) {
    std::error_code failed;
    if (fs::remove(path, failed)) continue;
    return Error{ErrorKind::Io,
                 path.string() + ": " + (failed ? failed.message() : "does not exist")};
  }
  return runtime::sync_folder(home);
}

Status KeyBackup::restore(const std::string& program) const {
  const auto host_key = path_in_config(home, "host_key");
  if (!host_key) return host_key.error();
  if (const Status back = copy_durably(folder / kHostKey, *host_key); !back) return back;
  if (const Status back = copy_durably(folder / kRecovery, home / kRecovery); !back) return back;
  const fs::path said = home / "restored.json";
  const Status done =
      run_into({program, "restore", "--config", (home / "config.json").string()}, said);
  if (!done) return done;
  const auto reply = read_json(said);
  if (!reply) return reply.error();
  if (!reply->value("was_there", true)) return {};
  return Error{ErrorKind::Refused, home.string() + ": its share was not lost"};
}

}  // namespace roulette::chaos::cluster

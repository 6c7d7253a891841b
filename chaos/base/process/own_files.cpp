// Finding what belongs to this program: see own_files.h.
#include "chaos/base/process/own_files.h"

#include <cerrno>
#include <cstring>

#include <sys/stat.h>
#include <unistd.h>

#include "common/runtime/environment.h"

namespace roulette::chaos::inline base {
namespace {

namespace fs = std::filesystem;

constexpr const char* kShare = "../../share/roulette";  // from PREFIX/lib/roulette
constexpr const char* kMachineDeps = "/var/lib/roulette/deps";

bool there(const fs::path& path) {
  std::error_code unreadable;
  return fs::exists(path, unreadable);
}

std::optional<fs::path> user_deps() {
  const auto data = runtime::environment_folder("XDG_DATA_HOME");
  if (data) return *data / "quorum-roulette/deps";
  const auto home = runtime::environment_folder("HOME");
  if (!home) return std::nullopt;
  return *home / ".local/share/quorum-roulette/deps";
}

}  // namespace

fs::path own_folder() {
  std::error_code error;
  const fs::path self = fs::read_symlink("/proc/self/exe", error);
  return error ? fs::current_path() : self.parent_path();
}

std::optional<fs::path> shipped(Shipped what) {
  const char *installed = "", *in_checkout = "";
  switch (what) {
    case Shipped::ReportPage:
      installed = "report", in_checkout = "chaos/evidence/web";
      break;
    case Shipped::LivePage:
      installed = "live-page", in_checkout = "chaos/view/serve/web";
      break;
    case Shipped::Experiments:
      installed = "experiments", in_checkout = "chaos/experiments";
      break;
    case Shipped::FetchDeps:
      installed = "fetch-deps", in_checkout = "tools/fetch-deps";
      break;
  }
  // The checkout's programs are in build/PRESET/bin.
  for (const fs::path& path :
       {own_folder() / kShare / installed, own_folder() / "../../.." / in_checkout})
    if (there(path)) return path.lexically_normal();
  return std::nullopt;
}

std::optional<fs::path> fetched_folder() {
  return geteuid() == 0 ? fs::path(kMachineDeps) : user_deps();
}

std::vector<fs::path> deps_folders() {
  std::vector<fs::path> out;
  const auto add = [&](const fs::path& folder) {
    if (!there(folder / "manifest.json")) return false;
    out.push_back(folder);
    return true;
  };
  const bool installed = there(own_folder() / kShare);
  for (const fs::path& start : {own_folder(), fs::current_path()}) {
    if (installed) break;
    for (fs::path at = start; !add(at / ".deps") && at != at.parent_path();) at = at.parent_path();
    if (!out.empty()) break;
  }
  if (const auto folder = user_deps()) add(*folder);
  add(kMachineDeps);
  return out;
}

Result<std::string> private_folder(const std::string& name) {
  const fs::path base = runtime::environment_folder("XDG_RUNTIME_DIR").value_or("/tmp");
  const std::string folder = base / (name + "-" + std::to_string(::getuid()));
  if (::mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST)
    return Error{ErrorKind::Preflight, folder + ": " + std::strerror(errno)};
  struct stat found {};
  if (::lstat(folder.c_str(), &found) == 0 && S_ISDIR(found.st_mode) &&
      found.st_uid == ::getuid() && (found.st_mode & 0077) == 0)
    return folder;
  return Error{ErrorKind::Preflight, folder + " is not a folder that you alone can use: remove it"};
}

}  // namespace roulette::chaos::inline base

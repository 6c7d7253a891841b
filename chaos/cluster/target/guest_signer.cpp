// See guest_signer.h.
#include "chaos/cluster/target/guest_signer.h"

#include <cstdlib>

#include "common/base/bytes.h"
#include "common/crypto/schemes.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/environment.h"

namespace roulette::chaos::cluster {

namespace fs = std::filesystem;

bool is_guest(const Binaries& binaries, const ClusterPlan& plan, const ProcessName& name) {
  return !binaries.guest_signer.empty() && name.role == Role::Signer &&
         name.index + 1U == plan.signers;
}

Status check_guest(const ClusterPlan& plan) {
  const crypto::SchemeKind* kind = crypto::scheme_by_name(plan.scheme);
  if (plan.keys == "dealt" && plan.vault == "file" && (kind == nullptr || !kind->in_token))
    return {};
  return Error{
      ErrorKind::Usage,
      "--signer: an external signer reads its share from a file: use dealt keys and no token"};
}

fs::path guest_share_file(const fs::path& secrets, const ProcessName& name) {
  return secrets / (name.text() + ".share");
}

Status write_guest_share(const fs::path& secrets, const ProcessName& name,
                         const Secret<32>& share) {
  return runtime::write_file_durably(guest_share_file(secrets, name),
                                     as_bytes(to_hex(share.span()) + "\n"), 0600);
}

void make_guest_config(json& settings, const fs::path& secrets, const ProcessName& name) {
  settings["format"] = "roulette-own-signer";
  settings["version"] = 1;
  settings["share"] = guest_share_file(secrets, name).string();
}

std::vector<std::string> guest_command(const std::string& command, const std::string& word,
                                       const fs::path& config) {
  std::vector<std::string> out{"/bin/sh", "-c", "exec " + command + " \"$@\"", "sh"};
  if (!word.empty()) out.push_back(word);
  out.insert(out.end(), {"--config", config.string()});
  return out;
}

std::string guest_path() {
  return "PATH=" + runtime::environment_value("PATH").value_or("/usr/bin:/bin");
}

}  // namespace roulette::chaos::cluster

// See token_command.h.
#include "chaos/cluster/target/token_command.h"

namespace roulette::chaos::cluster {

std::filesystem::path softhsm_config(const std::filesystem::path& secrets,
                                     const std::string& signer) {
  return secrets / (signer + ".softhsm2.conf");
}

std::vector<std::string> beside_signer(const std::filesystem::path& home,
                                       const std::vector<std::string>& variables,
                                       const std::vector<std::string>& argv) {
  std::vector<std::string> out{"/usr/bin/env", "-C", home.string()};
  out.insert(out.end(), variables.begin(), variables.end());
  // By way of a shell: env would take a program with '=' in its path for one more variable.
  out.insert(out.end(), {"/bin/sh", "-c", "exec \"$0\" \"$@\""});
  out.insert(out.end(), argv.begin(), argv.end());
  return out;
}

}  // namespace roulette::chaos::cluster

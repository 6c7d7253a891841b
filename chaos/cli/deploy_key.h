// `roulette deploy OUT --host-keys FILE...` and `--key-proof FILE`: what comes back from the
// machines whose signers make the key of a deployment (chaos/provision/deployed_key.h).
#pragma once

#include <string>
#include <vector>

namespace roulette::chaos {

struct DeployKeyOptions {  // one of these alone
  std::vector<std::string> host_keys;
  std::string key_proof;
  [[nodiscard]] bool asked() const { return !host_keys.empty() || !key_proof.empty(); }
};
[[nodiscard]] int deploy_key_command(const std::string& out, const DeployKeyOptions& options);

}  // namespace roulette::chaos

// See deploy_key.h.
#include "chaos/cli/deploy_key.h"

#include <iostream>

#include "chaos/cli/commands.h"
#include "chaos/provision/deployed_key.h"

namespace roulette::chaos {
namespace {

int say_members(const std::string& out, const DeployKeyOptions& options) {
  const auto hash = give_members(out, options.host_keys);
  if (!hash) return report_error(hash.error());
  std::cerr << "written: members.json of each signer and coordinator, with the hash "
            << to_hex(*hash)
            << ". Next: `roulette-signer members` at each signer. When all operators have compared "
               "the hash that it prints, they give it to `roulette-signer ceremony --members-hash`"
            << std::endl;
  return kExitPass;
}

int say_address(const std::string& out, const DeployKeyOptions& options) {
  const auto address = take_key(out, options.key_proof);
  if (!address) return report_error(address.error());
  std::cerr << "written: the wallet, for ledgers, coordinators and client. Every signer keeps its "
               "recovery data and has signed a test. The address:"
            << std::endl;
  std::cout << *address << std::endl;
  return kExitPass;
}

}  // namespace

int deploy_key_command(const std::string& out, const DeployKeyOptions& options) {
  return options.host_keys.empty() ? say_address(out, options) : say_members(out, options);
}

}  // namespace roulette::chaos

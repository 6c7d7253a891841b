// See members.h.
#include "signer/app/members.h"

#include <cstdio>
#include <utility>

#include "common/json/json.h"
#include "common/runtime/members_file.h"

namespace roulette::signer {
namespace {

Error usage(const std::string& what) {
  return Error{ErrorKind::Usage, what};
}

Result<crypto::KeyPlan> read_plan(const Settings& settings) {
  if (settings.host_key.empty() || settings.members.empty())
    return usage("host_key and members are missing from the configuration");
  return runtime::read_members_file(settings.members);
}

Hash32 hash_of(const crypto::KeyPlan& plan) {
  return std::get<Hash32>(crypto::plan_hash(plan));
}

}  // namespace

Result<crypto::KeyPlan> read_agreed_members(const Settings& settings,
                                            const std::optional<std::string>& agreed_hash) {
  if (!agreed_hash)
    return usage(
        "--members-hash is missing: the members get shares of the key, so they must be "
        "authenticated first. Run `roulette-signer members --config FILE` at every signer, compare "
        "the hash with all other operators over a channel that you trust, then add "
        "`--members-hash HASH` to this command (docs/cluster/keys.md)");
  const auto agreed = array_from_hex<32>(*agreed_hash);
  if (!agreed)
    return usage("--members-hash takes the 64 hex digits that `roulette-signer members` prints");
  auto plan = read_plan(settings);
  if (!plan || hash_of(*plan) == *agreed) return plan;
  return Error{ErrorKind::Refused,
               settings.members.string() +
                   ": does not have the hash given by --members-hash: its host keys, threshold, "
                   "scheme, key or share epoch are not the agreed ones. Nothing was sent. Get the "
                   "agreed file, and find out who changed this one"};
}

Result<HostKey> read_member_key(const Settings& settings, const crypto::KeyPlan& plan,
                                const runtime::Passphrase* passphrase) {
  const std::uint32_t epoch = plan.renews ? plan.renews->share_epoch : Settings().share_epoch;
  if (settings.share_epoch != epoch)
    return usage("share_epoch is " + std::to_string(settings.share_epoch) +
                 " in the configuration, but " + std::to_string(epoch) + " in " +
                 settings.members.string());
  if (std::error_code unused; !std::filesystem::exists(settings.host_key, unused))
    return Error{ErrorKind::Preflight,
                 settings.host_key.string() +
                     ": the host key is missing (`roulette-signer make-host-key` makes one)"};
  auto key = read_host_key(settings, passphrase);
  if (!key) return key;
  const auto own = crypto::public_key(key->secret);
  if (!own) return own.error().with_context(settings.host_key.string());
  const std::size_t i = settings.name.index;
  if (i < plan.params.host_keys.size() && plan.params.host_keys[i] == *own) return key;
  return usage(settings.members.string() + ": host_keys[" + std::to_string(i) +
               "] is not this signer's host key, " + to_hex(*own));
}

Status print_members(const Settings& settings, const runtime::Passphrase* passphrase) {
  const auto plan = read_plan(settings);
  if (!plan) return plan.error();
  if (const auto own = read_member_key(settings, *plan, passphrase); !own) return own.error();
  ordered_json out{{"members_hash", to_hex(hash_of(*plan))},
                   {"threshold", plan->params.t},
                   {"signers", plan->params.host_keys.size()},
                   {"scheme", plan->scheme}};
  if (plan->renews)
    out["renews"] = {{"threshold_key", to_hex(plan->renews->key)},
                     {"share_epoch", plan->renews->share_epoch}};
  for (const crypto::PubKey33& key : plan->params.host_keys)
    out["host_keys"].push_back(to_hex(key));
  std::printf("%s\n", out.dump().c_str());
  if (std::fflush(stdout) != 0) return Error{ErrorKind::Io, "the members cannot be printed"};
  std::fprintf(stderr,
               "%s: the file has this signer's host key. Check threshold and number of signers, "
               "and compare members_hash with the operator of every other signer before you give "
               "it to `ceremony --members-hash`\n",
               settings.name.text().c_str());
  return {};
}

}  // namespace roulette::signer

// The key of a deployment whose signers make it themselves, on their own machines: what the tool
// has to do with it, on the folder that `roulette deploy --keys dkg` wrote.
//
// Invariant: no secret of a signer is ever in that folder. No wallet is named in it, and no address
// is reported, before the proof was checked that every member keeps its recovery data and has
// signed a test. Each step may be killed and done again; an existing key is never replaced.

//   key/wanted.json    write_key_wish()   scheme, threshold, signers
//   key/members.json   give_members()     by the host keys that the signers made
//   key/group.json     take_key()         written last
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "chaos/cluster/plan/cluster_plan.h"
#include "common/base/bytes.h"
#include "common/base/result.h"

namespace roulette::chaos::cluster {

[[nodiscard]] Status write_key_wish(const std::filesystem::path& deployment,
                                    const ClusterPlan& plan);

// `files`: what each signer's `make-host-key` printed, in any order. The members file goes to every
// signer and coordinator. Gives the hash by which its readers know it.
[[nodiscard]] Result<Hash32> give_members(const std::filesystem::path& deployment,
                                          const std::vector<std::string>& files);

// `proof`: key-proof.json of the coordinator that carried the ceremony. The ledgers' genesis, the
// coordinators and the client get the wallet. Gives its address.
[[nodiscard]] Result<std::string> take_key(const std::filesystem::path& deployment,
                                           const std::filesystem::path& proof);

}  // namespace roulette::chaos::cluster

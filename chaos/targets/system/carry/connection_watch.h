// In the agent: the servers to which a network namespace connects or sends, from now on.
//
// Invariant: its rules only add to a set. They change no packet, and leave out those of our taps.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/targets/system/carry/inside.h"
#include "chaos/targets/system/network/nft_table.h"

namespace roulette::chaos::targets {

class ConnectionWatch {
 public:
  [[nodiscard]] static Result<ConnectionWatch> begin(agent::Session& session,
                                                     const std::string& pod_uid);
  [[nodiscard]] Result<SeenConnections> seen();

 private:
  ConnectionWatch(runtime::Descriptor network, std::unique_ptr<NftTable> table);

  runtime::Descriptor network_;
  std::unique_ptr<NftTable> table_;
};

// The elements "ADDRESS . PORT" in what `nft list set` prints.
[[nodiscard]] std::vector<SeenServer> servers_in_set(std::string_view listing);

}  // namespace roulette::chaos::targets

// In the agent: the servers to which a network namespace connects or sends, from now on.
//
// Invariant: its rules only add to a set. They change no packet, and leave out those of our taps.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/targets/system/carry/inside.h"
#include "chaos/targets/system/network/nft_table.h"

namespace roulette::chaos::targets {

class ConnectionWatch {
 public:
  // With `only_openings`, it notes the connections that are open now or are opened later, whether
  // they carry data or not. That is also right for a program that does not listen yet.
  [[nodiscard]] static Result<ConnectionWatch> begin(agent::Session& session,
                                                     const std::string& pod_uid,
                                                     bool only_openings);
  [[nodiscard]] Result<SeenConnections> seen();

 private:
  ConnectionWatch(runtime::Descriptor network, std::unique_ptr<NftTable> table,
                  std::optional<std::vector<SeenServer>> open_at_first);

  runtime::Descriptor network_;
  std::unique_ptr<NftTable> table_;
  std::optional<std::vector<SeenServer>> open_at_first_;  // with `only_openings`
};

// The elements "ADDRESS . PORT" in what `nft list set` prints.
[[nodiscard]] std::vector<SeenServer> servers_in_set(std::string_view listing);

}  // namespace roulette::chaos::targets

// JSON-RPC to somebody else's Bitcoin node, one question at a time.
//
// Invariant: it keeps no password: the file that holds it is read for every call, for bitcoind
// writes a new cookie at each start. No error quotes it.
#pragma once

#include <string>

#include <nlohmann/json_fwd.hpp>

#include "chaos/experiment/system_plan.h"
#include "chaos/http/curl_client.h"
#include "common/base/result.h"
#include "common/runtime/event_loop.h"

namespace roulette::system {

class NodeRpc {
 public:
  NodeRpc(runtime::EventLoop& loop, const chaos::ChainPlan& chain);
  // Runs the loop until the answer is there. Refused: the node's own error, with its code.
  [[nodiscard]] Result<nlohmann::json> ask(const std::string& method, const nlohmann::json& params);

 private:
  CurlClient http_;
  chaos::RequestTemplate request_;
};

}  // namespace roulette::system

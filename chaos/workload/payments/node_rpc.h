// JSON-RPC to somebody else's Bitcoin node, one question at a time.
//
// Invariant: it keeps no password: the file that holds it is read for every call, for bitcoind
// writes a new cookie at each start. No error quotes it.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "chaos/base/http/curl_client.h"
#include "chaos/workload/payments/payment_plan.h"
#include "common/base/result.h"
#include "common/json/json.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::workload::payments {

class NodeRpc {
 public:
  NodeRpc(runtime::EventLoop& loop, const ChainPlan& chain);
  // Runs the loop until the answer is there. Refused: the node's own error, with its code.
  [[nodiscard]] Result<json> ask(const std::string& method, const json& params);
  // One request with an array of {"method", "params"}. The node makes these calls in order, also
  // after one has failed, and also if this process ends meanwhile.
  [[nodiscard]] Result<std::vector<Result<json>>> ask_all(json calls);

 private:
  [[nodiscard]] Result<runtime::HttpResponse> post(const json& body,
                                                   std::vector<std::string>& secrets);

  CurlClient http_;
  RequestTemplate request_;
};

// The strings of an array, such as the result of getrawmempool.
[[nodiscard]] std::set<std::string> texts_in(const json& array);

}  // namespace roulette::chaos::workload::payments

// The launcher's side of the Bitcoin node: JSON-RPC for mining, funding, flushing and export.
//
// Invariant: it calls nothing that forces a flush while a load runs (it would make a
// later node kill harmless); flush() is for funding and for the end of a run. Cookie
// authentication, read again on 401: it changes at every restart.
#pragma once

#include <functional>
#include <string>

#include "common/json/json.h"
#include "common/runtime/event_loop.h"
#include "common/runtime/http_client.h"

namespace roulette::chaos::inline base::regtest {

class Node {
 public:
  Node(runtime::EventLoop& loop, const std::string& host, std::uint16_t port,
       std::string cookie_path);

  using Callback = std::function<void(Result<json>)>;
  void call(const std::string& method, const json& params, Callback done,
            Duration deadline = runtime::HttpCall().deadline);
  // Runs the loop until the answer is there. Not from inside a callback.
  [[nodiscard]] Result<json> wait(const std::string& method, const json& params,
                                            Duration limit);

  // Flushes the chain state to disk.
  [[nodiscard]] Status flush();

 private:
  runtime::EventLoop& loop_;
  std::string cookie_path_;
  runtime::HttpClient http_;
  std::uint64_t next_id_ = 0;
};

}  // namespace roulette::chaos::inline base::regtest

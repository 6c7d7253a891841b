// What an HTTP message says as JSON-RPC 1.0 or 2.0: which methods it calls, and which of them an
// answer reports as carried out.
//
// Invariant: a batch is one message with several methods. A request that is not JSON-RPC has its
// HTTP verb, in small letters, as its only method. What cannot be read is reported in `unread`,
// never guessed. Parameters and results are not kept, except the transactions of a broadcast.
#pragma once

#include <string>
#include <vector>

#include "chaos/tap/http_framer.h"
#include "chaos/tap/tap_protocol.h"

namespace roulette::chaos::tap {

inline constexpr std::size_t kMaxPipelined = 256;  // requests without an answer
inline constexpr std::size_t kCallBytes = 256;     // that one call takes until it is answered
inline constexpr std::size_t kMaxBatchCalls = 100'000;
inline constexpr std::size_t kMaxBatchMethods = 256;  // different ones
inline constexpr std::size_t kMaxRpcMethodBytes = 256;
inline constexpr std::size_t kMaxRouteBytes = 2048;             // a longer path is not a point
inline constexpr std::size_t kMaxTransactionHex = 1024 * 1024;  // of one request, in all

struct RpcCall {
  std::string method;         // empty for an entry of a batch that is not a call
  std::string id;             // equal for equal ids; empty for null and for none
  bool notification = false;  // JSON-RPC 2.0 without an id
};

struct RpcRequest {
  std::vector<RpcCall> calls;  // at least one
  bool rpc = false;
  bool long_polling = false;  // of Socket.IO: its response can have the name of any event
  MessageNames route;         // "POST /v1/payouts"
  std::vector<std::string> transactions;  // that it broadcasts, in hex
  std::string unread;
  [[nodiscard]] std::vector<std::string> methods() const;
  // "a", "a,b,a"; of a long batch each method once.
  [[nodiscard]] std::string methods_text() const;
};
[[nodiscard]] RpcRequest request_of(const HttpSeen& request);

struct RpcAnswer {
  std::vector<std::string> done;  // the methods that were carried out
  std::string txid;               // of the first transaction that was sent
  std::string unread;
};
[[nodiscard]] RpcAnswer answer_of(const RpcRequest& request, const HttpSeen& response);

// Each completes `out` with the message and its names, for any version of HTTP.
[[nodiscard]] RpcRequest frame_request(HttpSeen&& request, Framed& out);
void frame_answer(const RpcRequest& request, HttpSeen&& response, Framed& out);

}  // namespace roulette::chaos::tap

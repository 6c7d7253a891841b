// See http_errors.h. The codes and statuses of Bitcoin Core are those of its src/rpc/protocol.h and
// doc/JSON-RPC-interface.md.
#include "chaos/tap/http_errors.h"

#include <string>

#include "common/json/json.h"

namespace roulette::chaos::tap {
namespace {

constexpr int kRpcInWarmup = -28, kRpcVerifyRejected = -26;
// A tap does not know its server, so these methods stand for Bitcoin Core. It answers any other
// with 503 too, when its work queue is full.
constexpr std::string_view kBitcoinCoreMethods =
    " abandontransaction bumpfee createpsbt createrawtransaction decodepsbt decoderawtransaction "
    "estimatesmartfee finalizepsbt fundrawtransaction getbalances getbestblockhash getblock "
    "getblockchaininfo getblockcount getblockhash getblockheader getmempoolentry getnewaddress "
    "getrawchangeaddress getrawmempool getrawtransaction getreceivedbyaddress gettransaction "
    "gettxout listlockunspent listsinceblock listtransactions listunspent lockunspent psbtbumpfee "
    "send sendall sendmany sendrawtransaction sendtoaddress signrawtransactionwithwallet "
    "submitpackage testmempoolaccept walletcreatefundedpsbt walletprocesspsbt ";

std::string closing_response(const char* status, const std::string& json_body = "") {
  return std::string("HTTP/1.1 ") + status +
         (json_body.empty() ? "" : "\r\nContent-Type: application/json") +
         "\r\nContent-Length: " + std::to_string(json_body.size()) +
         "\r\nConnection: close\r\n\r\n" + json_body;
}

bool is_single_call(const RpcRequest& request) {
  return request.rpc && request.calls.size() == 1 && !request.calls.front().notification;
}

// The status of an error is 200 in JSON-RPC 2.0 and in a batch, and 500 otherwise.
ErrorAnswer rpc_error(int code, const char* message, const json& request) {
  const json& call = request.is_array() ? request.at(0) : request;
  const bool version_2 = call.value("jsonrpc", json()) == "2.0";
  const bool has_id = call.contains("id") && call.at("id").is_primitive();
  const json error{{"code", code}, {"message", message}};
  const std::string answer = (version_2 ? R"({"jsonrpc":"2.0",)" : R"({"result":null,)") +
                             (R"("error":)" + error.dump()) + R"(,"id":)" +
                             (has_id ? call.at("id").dump() : "null") + "}";
  const bool is_ok = version_2 || request.is_array();
  return {"RPC " + std::to_string(code),
          closing_response(is_ok ? "200 OK" : "500 Internal Server Error",
                           (request.is_array() ? "[" + answer + "]" : answer) + "\n")};
}

}  // namespace

bool can_be_rejected(const RpcRequest& request) {
  return is_single_call(request) && request.calls.front().method == "sendrawtransaction";
}

ErrorAnswer error_for_request(TapError error, const RpcRequest& request, std::string_view body) {
  const std::string method = " " + request.calls.front().method + " ";
  const bool of_node =
      is_single_call(request) && kBitcoinCoreMethods.find(method) != std::string_view::npos;
  const json call = of_node ? json::parse(std::string(body), nullptr, false) : json();
  if (!call.is_structured()) return {"HTTP 503", closing_response("503 Service Unavailable")};
  // A full mempool refuses any transaction, however valid, and may accept it a moment later.
  if (error == TapError::Rejection)
    return rpc_error(kRpcVerifyRejected, "mempool min fee not met", call);
  return rpc_error(kRpcInWarmup, "Loading wallet\u2026", call);
}

ErrorAnswer gateway_timeout() {
  return {"HTTP 504", closing_response("504 Gateway Timeout")};
}

}  // namespace roulette::chaos::tap

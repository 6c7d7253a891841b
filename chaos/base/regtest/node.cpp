// JSON-RPC to the node: see node.h.
#include "chaos/base/regtest/node.h"

#include <fstream>
#include <optional>

#include "common/base/base64.h"
#include "common/json/json.h"

namespace roulette::chaos::inline base::regtest {
namespace {

constexpr std::size_t kConnections = 2;

Result<json> rpc_result(const Result<runtime::HttpResponse>& response, const std::string& method) {
  if (!response) return response.error().with_context(method);
  const json body = json::parse(response->body, nullptr, false);
  if (!body.is_object()) {
    return Error{ErrorKind::Network,
                 method + ": HTTP " + std::to_string(response->status) + " without JSON"};
  }
  if (body.contains("error") && body["error"].is_object()) {
    return Error{ErrorKind::Refused, method + ": " + body["error"].value("message", "error") +
                                         " (" + std::to_string(body["error"].value("code", 0)) +
                                         ")"};
  }
  return body.value("result", json());
}

}  // namespace

Node::Node(runtime::EventLoop& loop, const std::string& host, std::uint16_t port,
           std::string cookie_path)
    : loop_(loop),
      cookie_path_(std::move(cookie_path)),
      http_(loop, {.address = host, .port = port, .connections = kConnections}) {}

void Node::call(const std::string& method, const json& params, Callback done, Duration deadline) {
  // Read at every call: it is a small file, and it changes when the node restarts.
  std::ifstream file(cookie_path_);
  std::string cookie;
  std::getline(file, cookie);
  runtime::HttpCall request;
  request.method = "POST";
  request.target = "/";
  request.headers = {{"authorization", "Basic " + encode_base64(as_bytes(cookie))}};
  request.body =
      json{{"jsonrpc", "2.0"}, {"id", ++next_id_}, {"method", method}, {"params", params}}.dump();
  request.deadline = deadline;
  http_.call(std::move(request),
             [method, done = std::move(done)](Result<runtime::HttpResponse> response) {
               done(rpc_result(response, method));
             });
}

Result<json> Node::wait(const std::string& method, const json& params, Duration limit) {
  auto answer = std::make_shared<std::optional<Result<json>>>();
  call(method, params, [answer](Result<json> result) { *answer = std::move(result); }, limit);
  if (!loop_.run_until([&] { return answer->has_value(); }, limit)) {
    return Error{ErrorKind::Network, method + ": the node did not answer in time"};
  }
  return std::move(**answer);
}

Status Node::flush() {
  const Result<json> flushed = wait("gettxoutsetinfo", json::array({"none"}), seconds(30));
  if (!flushed) return flushed.error().with_context("flushing the node");
  return {};
}

}  // namespace roulette::chaos::inline base::regtest

// JSON-RPC to a node: see node_rpc.h.
#include "chaos/workload/payments/node_rpc.h"

#include <algorithm>
#include <utility>

#include <nlohmann/json.hpp>

#include "chaos/http/filled_request.h"
#include "chaos/workload/response_error.h"

namespace roulette::system {
namespace {

using nlohmann::json;

constexpr Duration kCallLimit = seconds(30);
constexpr std::size_t kMaxNodeResponseBytes = 64 * 1024 * 1024;  // a block is 8 MB in hex

// bitcoin-cli also sends a space at the end of the line as part of the password.
std::string wrong_password(const std::vector<std::string>& secrets) {
  const bool space = std::ranges::any_of(secrets, [](const std::string& secret) {
    return secret.ends_with(' ') || secret.starts_with(' ');
  });
  return space ? "the password is wrong: the cookie's line begins or ends with a space"
               : "the password is wrong";
}

// Version 1.0 reports an error under HTTP 500 or 404, version 2.0 under HTTP 200.
Result<json> result_of(const runtime::HttpResponse& response,
                       const std::vector<std::string>& secrets) {
  json body = json::parse(response.body, nullptr, false);
  const bool failed = body.contains("error") && !body.at("error").is_null();
  if (!failed && response.status == 200 && body.contains("result"))
    return std::move(body.at("result"));
  // A proxy's own error is not the node's refusal.
  if (failed && (body.contains("id") || body.at("error").contains("code")))
    return Error{ErrorKind::Refused, error_text(response, secrets)};
  const std::string why = response.status == 401 ? wrong_password(secrets)
                          : response.status == 403 && response.body.empty()
                              ? "the node's rpcallowip or rpcwhitelist does not allow this call"
                              : "no JSON-RPC result: " + error_text(response, secrets);
  return Error{ErrorKind::Network, "HTTP " + std::to_string(response.status) + ": " + why};
}

}  // namespace

NodeRpc::NodeRpc(runtime::EventLoop& loop, const chaos::ChainPlan& chain) : http_(loop) {
  request_.url = chain.rpc;
  request_.headers = {{"Authorization", {chaos::HeaderValue::From::Cookie, chain.cookie}}};
  request_.tls = chain.tls;
}

Result<json> NodeRpc::ask(const std::string& method, const json& params) {
  Result<FilledRequest> filled = render(request_, {});
  if (!filled) return filled.error();
  CurlRequest& call = filled->request;
  call.body = json{{"jsonrpc", "1.0"}, {"id", 1}, {"method", method}, {"params", params}}.dump();
  call.timeout = kCallLimit;
  call.max_response_bytes = kMaxNodeResponseBytes;
  const Result<runtime::HttpResponse> response = http_.call_and_wait(std::move(call));
  Result<json> result = response ? result_of(*response, filled->secrets) : response.error();
  if (!result) return result.error().with_context(method);
  return result;
}

}  // namespace roulette::system

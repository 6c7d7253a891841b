// JSON-RPC to a node: see node_rpc.h.
#include "chaos/workload/payments/node_rpc.h"

#include <algorithm>
#include <utility>

#include "chaos/base/http/filled_request.h"
#include "chaos/workload/client/response_error.h"
#include "common/json/json.h"

namespace roulette::chaos::workload::payments {
namespace {

constexpr Duration kCallLimit = seconds(30);
constexpr std::size_t kMaxNodeResponseBytes = 32 * 1024 * 1024;  // a block is 8 MB in hex

// bitcoin-cli also sends a space at the end of the line as part of the password.
std::string wrong_password(const std::vector<std::string>& secrets) {
  const bool space = std::ranges::any_of(secrets, [](const std::string& secret) {
    return secret.ends_with(' ') || secret.starts_with(' ');
  });
  return space ? "the password is wrong: the cookie's line begins or ends with a space"
               : "the password is wrong";
}

// Version 1.0 reports an error under HTTP 500 or 404, version 2.0 under HTTP 200.
Result<json> rpc_result(const runtime::HttpResponse& response,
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

NodeRpc::NodeRpc(runtime::EventLoop& loop, const ChainPlan& chain) : http_(loop) {
  request_.url = chain.rpc;
  request_.headers = {{"Authorization", {HeaderValue::From::Cookie, chain.cookie}}};
  request_.tls = chain.tls;
}

Result<runtime::HttpResponse> NodeRpc::post(const json& body, std::vector<std::string>& secrets) {
  Result<FilledRequest> filled = render(request_, {});
  if (!filled) return filled.error();
  secrets = filled->secrets;
  CurlRequest& call = filled->request;
  call.body = body.dump();
  call.timeout = kCallLimit;
  call.max_response_bytes = kMaxNodeResponseBytes;
  return http_.call_and_wait(std::move(call));
}

Result<json> NodeRpc::ask(const std::string& method, const json& params) {
  std::vector<std::string> secrets;
  const Result<runtime::HttpResponse> response =
      post({{"jsonrpc", "1.0"}, {"id", 1}, {"method", method}, {"params", params}}, secrets);
  if (!response && secrets.empty()) return response.error();  // the cookie could not be read
  Result<json> result = response ? rpc_result(*response, secrets) : response.error();
  if (!result) return result.error().with_context(method);
  return result;
}

Result<std::vector<Result<json>>> NodeRpc::ask_all(json calls) {
  for (std::size_t i = 0; i < calls.size(); ++i) calls[i]["id"] = i;
  std::vector<std::string> secrets;
  Result<runtime::HttpResponse> response = post(calls, secrets);
  if (!response) return response.error();
  const json answers = json::parse(response->body, nullptr, false);
  if (!answers.is_array() || answers.size() != calls.size()) {
    const Result<json> whole = rpc_result(*response, secrets);
    const Error error = whole ? Error{ErrorKind::Network, "no array of results"} : whole.error();
    return error.with_context("a batch of calls");
  }
  std::vector<Result<json>> out;
  for (std::size_t i = 0; i < calls.size(); ++i) {
    response->body = answers[i].dump();
    Result<json> result = rpc_result(*response, secrets);
    if (!result) result = result.error().with_context(calls[i].value("method", ""));
    out.push_back(std::move(result));
  }
  return out;
}

std::set<std::string> texts_in(const json& array) {
  std::set<std::string> out;
  for (const json& one : array) {
    if (one.is_string()) out.insert(one.get<std::string>());
  }
  return out;
}

}  // namespace roulette::chaos::workload::payments

// Payments over the cluster's own API: see api_payer.h.
#include "chaos/cluster/target/api_payer.h"

#include <utility>

#include "chaos/record/payment_lines.h"
#include "common/base/assert.h"
#include "common/base/json_text.h"
#include "common/bitcoin/address.h"
#include "common/json/json.h"

namespace roulette::chaos::cluster {
namespace {

constexpr std::size_t kConnectionsPerCoordinator = 96;

// A 5xx means unknown (rule answers-from-apply), everything else that is no success: refused.
workload::Answer answer_of_response(const runtime::HttpResponse& response) {
  const json body = json::parse(response.body, nullptr, false);
  workload::Answer answer = workload::payment_answer(response.status, string_member(body, "txid"));
  if (response.status < 500)
    answer.outcome = response.status >= 200 && response.status < 300
                         ? workload::ReplyOutcome::Accepted
                         : workload::ReplyOutcome::Refused;
  answer.id = string_member(body, "id");
  answer.state = string_member(body, "state");
  answer.problem = string_member(body, "type");
  return answer;
}

}  // namespace

ApiPayer::ApiPayer(runtime::EventLoop& loop, const Cluster& cluster, Duration request_deadline)
    : token_(cluster.token()), signer_(cluster.client()), deadline_(request_deadline) {
  for (const Endpoint& endpoint : cluster.coordinators()) {
    runtime::HttpClient::Options options;
    options.address = endpoint.host;
    options.port = endpoint.port;
    options.connections = kConnectionsPerCoordinator;
    endpoints_.push_back(
        ProcessName{Role::Coordinator, static_cast<std::uint16_t>(endpoints_.size())}.text());
    coordinators_.push_back(std::make_unique<runtime::HttpClient>(loop, options));
  }
}

workload::RecordFields ApiPayer::identity() const {
  if (!signer_) return {};
  return record::flatten(record::PaymentClient{signer_->client(), signer_->cluster_id(),
                                               to_hex(signer_->public_key())});
}

void ApiPayer::submit(std::size_t endpoint, const workload::Operation& operation, Answered done) {
  const workload::PayerOrder order = workload::order_of(operation);
  runtime::HttpCall request;
  request.method = "POST";
  request.target = "/v1/withdrawals";
  request.headers = {{"idempotency-key", "\"" + order.key + "\""}};
  if (signer_) {
    const auto script = bitcoin::script_from_address(order.address);
    ROULETTE_ASSERT(script.ok());  // the load made it
    const auto signature = signer_->header({order.key, order.account, *script, order.amount_sat});
    ROULETTE_ASSERT(signature.ok());
    request.headers.emplace_back(kClientHeader, *signature);
  }
  request.body =
      json{{"account", order.account}, {"address", order.address}, {"amount_sat", order.amount_sat}}
          .dump();
  call(endpoint, std::move(request), std::move(done));
}

void ApiPayer::query(std::size_t endpoint, const std::string& key, const std::string& id,
                     Answered done) {
  runtime::HttpCall request;
  request.target = id.empty() ? "/v1/withdrawals?idempotency_key=" + key : "/v1/withdrawals/" + id;
  call(endpoint, std::move(request), std::move(done));
}

void ApiPayer::call(std::size_t endpoint, runtime::HttpCall request, Answered done) {
  request.headers.emplace_back("authorization", "Bearer " + token_);
  request.deadline = deadline_;
  coordinators_[endpoint]->call(std::move(request),
                                [done = std::move(done)](const Result<runtime::HttpResponse>& r) {
                                  if (!r) return done(r.error());
                                  done(answer_of_response(*r));
                                });
}

}  // namespace roulette::chaos::cluster

// Asking somebody else's payout service: see http_payer.h.
#include "chaos/workload/payments/http_payer.h"

#include <utility>

#include <netdb.h>

#include "chaos/experiment/web_address.h"
#include "chaos/http/payment_request.h"
#include "chaos/workload/payments/payment_answer.h"
#include "chaos/workload/response_error.h"

namespace roulette::system {
namespace {

using chaos::Answer;
using runtime::HttpResponse;

constexpr std::size_t kStatesAtOnce = 8;
constexpr Duration kAnswerLimit = seconds(10);
constexpr int kHighestStatus = 599;  // RFC 9110, 15; the records hold no other

Status check_host(const std::string& host) {
  if (host.ends_with(".localhost")) return {};  // libcurl knows these itself (RFC 6761, 6.3)
  addrinfo* found = nullptr;
  const int failed = ::getaddrinfo(host.c_str(), nullptr, nullptr, &found);
  if (failed != 0)
    return Error{ErrorKind::Preflight, host + ": the name has no address (" +
                                           ::gai_strerror(failed) + "): correct the URL"};
  ::freeaddrinfo(found);
  return {};
}

// With an example payment: what a secret is read from has to be there before anything begins.
Status check_sendable(const chaos::RequestTemplate& request, const std::string& name) {
  if (const auto defect = chaos::sending_defect(request, name))
    return Error{ErrorKind::Usage, defect->pointer + ": " + defect->what};
  const Result<chaos::WebAddress> address = chaos::parse_web_address(request.url);
  if (!address) return address.error();
  if (const Status known = check_host(address->host); !known) return known;
  const Result<FilledRequest> filled = render(request, {"id", "address", 1});
  return filled ? Status{} : filled.error();
}

chaos::Told told_by(Outcome outcome) {
  if (outcome == Outcome::Accepted) return chaos::Told::Accepted;
  return outcome == Outcome::Refused ? chaos::Told::Refused : chaos::Told::Unknown;
}

// `secrets`: those that were sent. The service also knows the others of the file.
std::string problem_of(const chaos::PaymentPlan& plan, const HttpResponse& response,
                       std::vector<std::string> secrets) {
  chaos::RequestTemplate node;
  node.headers = {{"Authorization", {chaos::HeaderValue::From::Cookie, plan.node_cookie}}};
  for (const auto& other : {plan.request, node, plan.status ? plan.status->request : node}) {
    if (const Result<FilledRequest> filled = render(other, {}))
      secrets.insert(secrets.end(), filled->secrets.begin(), filled->secrets.end());
  }
  return error_text(response, secrets);
}

}  // namespace

void HttpPayer::refuse_to_ask(const std::string& why, Answered done) {
  loop_.post([weak = std::weak_ptr(alive_), why, done = std::move(done)] {
    if (!weak.expired()) done(Error{ErrorKind::Network, "not sent: " + why});
  });
}

void HttpPayer::send(CurlClient& client, const chaos::RequestTemplate& request, const Order& order,
                     Read read, Answered done) {
  Result<FilledRequest> filled = render(request, {order.id, order.address, order.amount_sat});
  if (!filled) return refuse_to_ask(filled.error().message, std::move(done));
  filled->request.timeout = kAnswerLimit;
  // A request that cannot be repeated must not meet a connection that the server is closing.
  filled->request.own_connection = !request.names_payment();
  client.call(std::move(filled->request),
              [this, read = std::move(read), secrets = std::move(filled->secrets),
               done = std::move(done)](const Result<HttpResponse>& response) {
                if (!response) return done(response.error());
                if (response->status > kHighestStatus)
                  return done(Error{ErrorKind::Network, std::to_string(response->status) +
                                                            " is not a valid HTTP status"});
                Answer answer = chaos::payment_answer(response->status);
                if (!read(*response, answer))
                  answer.problem = problem_of(plan_, *response, secrets);
                done(answer);
              });
}

void HttpPayer::submit(std::size_t /*endpoint*/, const chaos::Operation& operation, Answered done) {
  const chaos::Order wanted = chaos::order_of(operation);
  const Order order{wanted.key, wanted.address, wanted.amount_sat};
  if (!sent_.insert(order.id).second && !plan_.request.names_payment())
    return refuse_to_ask("the request names no {id}, so it is never repeated", std::move(done));
  if (listed_.emplace(order.id, asked_.size()).second) asked_.push_back(order);
  const auto read = [this, order](const HttpResponse& response, Answer& answer) {
    const Outcome outcome = read_answer(plan_, response);
    if (outcome == Outcome::Accepted && taken_.insert(order.id).second) accepted_.push_back(order);
    answer.told = told_by(outcome);
    return outcome == Outcome::Accepted;
  };
  send(payments_, plan_.request, order, read,
       [this, id = order.id, done = std::move(done)](const Result<Answer>& answer) {
         // The next request is then the first.
         if (!answer && CurlClient::not_sent(answer.error())) sent_.erase(id);
         done(answer);
       });
}

void HttpPayer::ask_state(const Order& order, Answered done) {
  const auto read = [this](const HttpResponse& response, Answer& answer) {
    const std::optional<Told> told = read_status(*plan_.status, response);
    if (told) answer.state = told_name(*told);
    if (told == Told::Paid) answer.told = chaos::Told::Accepted;
    if (told == Told::Failed) answer.told = chaos::Told::Refused;
    return told.has_value();
  };
  send(states_, plan_.status->request, order, read, std::move(done));
}

struct HttpPayer::Round {
  std::vector<Order> orders;
  std::function<void(const StatusAnswer&)> told;
  std::function<void()> done;
  std::size_t next = 0, open = 0;
};

void HttpPayer::go_on(const std::shared_ptr<Round>& round) {
  while (round->open < kStatesAtOnce && round->next < round->orders.size()) {
    ++round->open;
    const Order order = round->orders[round->next++];
    ask_state(order, [this, round, order](const Result<Answer>& answer) {
      --round->open;
      for (const Told told : kTolds) {
        if (answer && answer->state == told_name(told))
          round->told({order.id, told, loop_.now().us});
      }
      go_on(round);
    });
  }
  if (round->open == 0 && round->done) std::exchange(round->done, nullptr)();
}

Result<std::unique_ptr<HttpPayer>> HttpPayer::create(runtime::EventLoop& loop,
                                                     const chaos::PaymentPlan& plan) {
  Status sendable = check_sendable(plan.request, "request");
  if (sendable && plan.status) sendable = check_sendable(plan.status->request, "status");
  if (!sendable) return sendable.error();
  return std::unique_ptr<HttpPayer>(new HttpPayer(loop, plan));
}

void HttpPayer::query(std::size_t /*endpoint*/, const std::string& key, const std::string& /*id*/,
                      Answered done) {
  if (!plan_.status) return refuse_to_ask("the file has no `status` to ask", std::move(done));
  // The status request can name the address and the amount, too.
  const auto found = listed_.find(key);
  if (found == listed_.end())
    return refuse_to_ask("no payment with this id was requested", std::move(done));
  ask_state(asked_[found->second], std::move(done));
}

void HttpPayer::ask_states(std::vector<Order> orders, std::function<void(const StatusAnswer&)> told,
                           std::function<void()> done) {
  if (!plan_.status) return loop_.post(std::move(done));
  const auto round = std::make_shared<Round>();
  round->orders = std::move(orders);
  round->told = std::move(told);
  round->done = std::move(done);
  go_on(round);
}

}  // namespace roulette::system

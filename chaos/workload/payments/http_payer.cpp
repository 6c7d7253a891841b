// Asking somebody else's payout service: see http_payer.h.
#include "chaos/workload/payments/http_payer.h"

#include <map>
#include <set>
#include <utility>

#include <netdb.h>

#include "chaos/experiment/web_address.h"
#include "chaos/http/curl_client.h"
#include "chaos/http/payment_request.h"
#include "chaos/workload/payments/payment_answer.h"
#include "chaos/workload/response_error.h"

namespace roulette::system {
namespace {

using chaos::PaymentAnswer;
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

}  // namespace

struct HttpPayer::State : std::enable_shared_from_this<HttpPayer::State> {
  runtime::EventLoop& loop;
  chaos::PaymentPlan plan;
  CurlClient payments, states;  // their callbacks end with them
  std::vector<std::string> endpoints = {kDoor}, accounts = {kDoor};
  std::vector<Order> asked, accepted;
  std::map<std::string, std::size_t> listed;  // id -> its place in `asked`
  std::set<std::string> taken;                // the ids of `accepted`
  std::set<std::string> sent;                 // ids whose request may have left

  State(runtime::EventLoop& l, const chaos::PaymentPlan& p)
      : loop(l), plan(p), payments(l), states(l) {}

  void refuse_to_ask(const std::string& why, Done done) {
    loop.post([weak = weak_from_this(), why, done = std::move(done)] {
      if (!weak.expired()) done(Error{ErrorKind::Network, "not sent: " + why});
    });
  }

  // `secrets`: those that were sent. The service also knows the others of the file.
  std::string problem_of(const HttpResponse& response, std::vector<std::string> secrets) const {
    chaos::RequestTemplate node;
    node.headers = {{"Authorization", {chaos::HeaderValue::From::Cookie, plan.node_cookie}}};
    for (const auto& other : {plan.request, node, plan.status ? plan.status->request : node}) {
      if (const Result<FilledRequest> filled = render(other, {}))
        secrets.insert(secrets.end(), filled->secrets.begin(), filled->secrets.end());
    }
    return error_text(response, secrets);
  }

  // `read` fills in what the response means, and returns false if it is an error.
  void send(CurlClient& client, const chaos::RequestTemplate& request, const Order& order,
            std::function<bool(const HttpResponse&, PaymentAnswer&)> read, Done done) {
    Result<FilledRequest> filled = render(request, order);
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
                  PaymentAnswer answer;
                  answer.status = response->status;
                  if (!read(*response, answer)) answer.problem = problem_of(*response, secrets);
                  done(answer);
                });
  }

  void pay(const Order& order, Done done) {
    if (!sent.insert(order.id).second && !plan.request.names_payment())
      return refuse_to_ask("the request names no {id}, so it is never repeated", std::move(done));
    if (listed.emplace(order.id, asked.size()).second) asked.push_back(order);
    const auto read = [this, order](const HttpResponse& response, PaymentAnswer& answer) {
      const Outcome outcome = read_answer(plan, response);
      if (outcome == Outcome::Accepted && taken.insert(order.id).second) accepted.push_back(order);
      answer.told = told_by(outcome);
      return outcome == Outcome::Accepted;
    };
    send(payments, plan.request, order, read,
         [this, id = order.id, done = std::move(done)](const Result<PaymentAnswer>& answer) {
           // The next request is then the first.
           if (!answer && CurlClient::not_sent(answer.error())) sent.erase(id);
           done(answer);
         });
  }

  void ask_state(const Order& order, Done done) {
    const auto read = [this](const HttpResponse& response, PaymentAnswer& answer) {
      const std::optional<Told> told = read_status(*plan.status, response);
      if (told) answer.state = told_name(*told);
      if (told == Told::Paid) answer.told = chaos::Told::Accepted;
      if (told == Told::Failed) answer.told = chaos::Told::Refused;
      return told.has_value();
    };
    send(states, plan.status->request, order, read, std::move(done));
  }

  struct Round {
    std::vector<Order> orders;
    std::function<void(const StatusAnswer&)> told;
    std::function<void()> done;
    std::size_t next = 0, open = 0;
  };

  void go_on(const std::shared_ptr<Round>& round) {
    while (round->open < kStatesAtOnce && round->next < round->orders.size()) {
      ++round->open;
      const Order order = round->orders[round->next++];
      ask_state(order, [this, round, order](const Result<PaymentAnswer>& answer) {
        --round->open;
        for (const Told told : kTolds) {
          if (answer && answer->state == told_name(told))
            round->told({order.id, told, loop.now().us});
        }
        go_on(round);
      });
    }
    if (round->open == 0 && round->done) std::exchange(round->done, nullptr)();
  }
};

HttpPayer::HttpPayer(std::shared_ptr<State> state) : state_(std::move(state)) {}
HttpPayer::~HttpPayer() = default;

Result<std::unique_ptr<HttpPayer>> HttpPayer::create(runtime::EventLoop& loop,
                                                     const chaos::PaymentPlan& plan) {
  Status sendable = check_sendable(plan.request, "request");
  if (sendable && plan.status) sendable = check_sendable(plan.status->request, "status");
  if (!sendable) return sendable.error();
  return std::unique_ptr<HttpPayer>(new HttpPayer(std::make_shared<State>(loop, plan)));
}

const std::vector<std::string>& HttpPayer::endpoints() const {
  return state_->endpoints;
}
const std::vector<std::string>& HttpPayer::accounts() const {
  return state_->accounts;
}
const std::vector<Order>& HttpPayer::asked() const {
  return state_->asked;
}
const std::vector<Order>& HttpPayer::accepted() const {
  return state_->accepted;
}

void HttpPayer::pay(std::size_t, const chaos::Order& order, Done done) {
  state_->pay({order.key, order.address, order.amount_sat}, std::move(done));
}

void HttpPayer::state(std::size_t, const std::string& key, const std::string&, Done done) {
  if (!state_->plan.status)
    return state_->refuse_to_ask("the file has no `status` to ask", std::move(done));
  // The status request can name the address and the amount, too.
  const auto found = state_->listed.find(key);
  if (found == state_->listed.end())
    return state_->refuse_to_ask("no payment with this id was requested", std::move(done));
  state_->ask_state(state_->asked[found->second], std::move(done));
}

void HttpPayer::ask_states(std::vector<Order> orders, std::function<void(const StatusAnswer&)> told,
                           std::function<void()> done) {
  if (!state_->plan.status) return state_->loop.post(std::move(done));
  const auto round = std::make_shared<State::Round>();
  round->orders = std::move(orders);
  round->told = std::move(told);
  round->done = std::move(done);
  state_->go_on(round);
}

}  // namespace roulette::system

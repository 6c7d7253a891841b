// Somebody else's payout service as the clients of a run see it: one endpoint, over HTTP.
//
// Invariant: one call sends at most one request; a payment that the request does not name by its id
// is asked for once, for the service could not know it again and would rightly pay twice. Every
// answer but an acceptance or a state has the service's error text, without secrets, as `problem`.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "chaos/experiment/system_plan.h"
#include "chaos/http/curl_client.h"
#include "chaos/judge/system/records.h"
#include "chaos/judge/system/who_was_paid.h"
#include "chaos/workload/payments/payer.h"
#include "common/runtime/event_loop.h"

namespace roulette::system {

class HttpPayer final : public chaos::Client {
 public:
  // Preflight where its host has no address or a secret cannot be read.
  [[nodiscard]] static Result<std::unique_ptr<HttpPayer>> create(runtime::EventLoop& loop,
                                                                 const chaos::PaymentPlan& plan);

  [[nodiscard]] const std::vector<std::string>& endpoints() const override { return endpoints_; }
  void submit(std::size_t endpoint, const chaos::Operation& operation, Answered done) override;
  void query(std::size_t endpoint, const std::string& key, const std::string& id,
             Answered done) override;

  // What was asked for, and what of it was accepted, each once.
  [[nodiscard]] const std::vector<Order>& asked() const { return asked_; }
  [[nodiscard]] const std::vector<Order>& accepted() const { return accepted_; }
  // Asks for the state of these payments, few at a time; `told` gets each answer that says
  // something, `done` the end.
  void ask_states(std::vector<Order> orders, std::function<void(const StatusAnswer&)> told,
                  std::function<void()> done);

 private:
  struct Round;
  // Fills in what the response means, and returns false if it is an error.
  using Read = std::function<bool(const runtime::HttpResponse&, chaos::Answer&)>;
  HttpPayer(runtime::EventLoop& loop, chaos::PaymentPlan plan)
      : loop_(loop), plan_(std::move(plan)), payments_(loop), states_(loop) {}
  void refuse_to_ask(const std::string& why, Answered done);
  void send(CurlClient& client, const chaos::RequestTemplate& request, const Order& order,
            Read read, Answered done);
  void ask_state(const Order& order, Answered done);
  void go_on(const std::shared_ptr<Round>& round);

  runtime::EventLoop& loop_;
  chaos::PaymentPlan plan_;
  CurlClient payments_, states_;  // their callbacks end with them
  std::vector<std::string> endpoints_ = {kDoor};
  std::vector<Order> asked_, accepted_;
  std::map<std::string, std::size_t> listed_;  // id -> its place in `asked_`
  std::set<std::string> taken_;                // the ids of `accepted_`
  std::set<std::string> sent_;                 // ids whose request may have left
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace roulette::system

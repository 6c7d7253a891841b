// The clients of a run at a payment service that is none of ours.
#include <catch2/catch.hpp>

#include <cmath>
#include <fstream>
#include <optional>

#include "chaos/engine/load/load.h"
#include "chaos/engine/stop_rules.h"
#include "chaos/judge/client_proof.h"
#include "chaos/workload/payer.h"
#include "common/json/json.h"
#include "tests/unit/runtime_fixture.h"

using namespace roulette;
using namespace roulette::chaos::workload;
using roulette::json;

namespace {

constexpr Duration kLoadTimeout = seconds(20);

// Answers in the loop's next turn with what the test lays ready, the last of it for ever.
class Service final : public Client, public Workload {
 public:
  explicit Service(runtime::EventLoop& loop) : loop_(loop) {}
  struct Asked {
    std::size_t endpoint;
    PayerOrder order;
    Instant at;
  };
  std::vector<std::optional<Answer>> answers;
  std::vector<Asked> asked;
  bool is_repeatable = true;

  const std::vector<std::string>& endpoints() const override { return endpoints_; }
  void submit(std::size_t endpoint, const Operation& operation, Answered done) override {
    asked.push_back({endpoint, order_of(operation), loop_.now()});
    answer(std::move(done));
  }
  bool may_retry(const std::string&) const override { return is_repeatable; }
  void query(std::size_t, const std::string&, const std::string&, Answered done) override {
    answer(std::move(done));
  }

  Duration retry = kLongestRetry;
  Status start(const chaos::targets::Say&) override { return {}; }
  Generator& generator() override { return generator_; }
  Client& client() override { return *this; }
  std::uint64_t seed() const override { return 1; }
  Duration longest_retry() const override { return retry; }
  WorkloadLabels labels() const override { return kPaymentLabels; }
  void ask_complete(std::function<void(Result<bool>)> done) override { done(true); }

 private:
  void answer(Answered done) {
    const auto next = answers.front();
    if (answers.size() > 1) answers.erase(answers.begin());
    loop_.post([next, done = std::move(done)] {
      if (next) return done(*next);
      done(Error{ErrorKind::Network, "the connection was closed"});
    });
  }
  runtime::EventLoop& loop_;
  std::vector<std::string> endpoints_{"payouts-a", "payouts-b"}, accounts_{"treasury"};
  PaymentGenerator generator_{{}, 1, accounts_};
};

struct Clients {
  explicit Clients(std::vector<std::optional<Answer>> answers,
                   Duration longest_retry = kLongestRetry) {
    service.answers = std::move(answers);
    chaos::experiment::WorkloadPlan plan;
    plan.clients = 0;
    plan.rate_per_s = 0;
    plan.duplicate_share = plan.conflict_share = 0;
    service.retry = longest_retry;
    auto made =
        chaos::engine::Load::create(loop, plan, service, (folder / "history.ndjson").string());
    REQUIRE(made.ok());
    load = std::move(made).value();
    load->request(0);
  }
  void finish() {
    REQUIRE(loop.run_until([&] { return load->drained(); }, kLoadTimeout));
    load->close();
  }
  [[nodiscard]] std::vector<json> history(const std::string& type) const {
    std::ifstream file(folder / "history.ndjson");
    std::vector<json> out;
    for (std::string line; std::getline(file, line);) {
      const json record = json::parse(line);
      if (record.value("type", "") == type) out.push_back(record);
    }
    return out;
  }

  runtime::test::TemporaryFolder folder;
  runtime::EventLoop loop;
  Service service{loop};
  std::unique_ptr<chaos::engine::Load> load;
};

}  // namespace

TEST_CASE("a payment without an answer is asked for again, at the next door and under its key") {
  const Answer unknown{ReplyOutcome::Unknown, 502, "", "", "", {}};
  const Answer accepted{ReplyOutcome::Accepted, 202, "p-1", "queued", "", {}};
  Clients clients({std::nullopt, unknown, accepted});
  clients.finish();
  const auto& asked = clients.service.asked;
  REQUIRE(asked.size() == 3);
  CHECK(asked[0].endpoint == 0);
  CHECK(asked[1].endpoint == 1);
  CHECK(asked[1].order.key == asked[0].order.key);
  CHECK(asked[2].order.address == asked[0].order.address);
  CHECK(asked[0].order.account == "treasury");
  CHECK(clients.load->counts().acknowledged == 1);
  CHECK(clients.load->counts().errors == 2);
  CHECK(clients.history("invoke")[1]["coordinator"] == "payouts-b");
  CHECK(clients.history("no_answer").size() == 1);
  CHECK(clients.history("answer")[1]["id"] == "p-1");
}

TEST_CASE("many who wait for an answer ask again more and more rarely") {
  constexpr std::size_t kWaiting = 300;
  Clients clients({std::nullopt}, milliseconds(10));  // one alone would ask every 10 ms
  for (std::size_t i = 1; i < kWaiting; ++i) clients.load->request(0);
  const Instant begun = clients.loop.now();
  CHECK_FALSE(clients.loop.run_until([&] { return clients.load->drained(); }, milliseconds(700)));
  const double slots = static_cast<double>((clients.loop.now() - begun).us) / 10'000;
  CHECK(clients.service.asked.size() >= 2 * kWaiting);
  // Each waits twice as long as the last time.
  CHECK(clients.service.asked.size() <=
        static_cast<std::size_t>((2 + std::log2(slots + 1)) * kWaiting));
  clients.service.answers = {Answer{ReplyOutcome::Accepted, 202, "p-1", "queued", "", {}}};
  clients.finish();
  CHECK(clients.load->counts().acknowledged == kWaiting);
}

TEST_CASE("a client that has waited long does not retry in step with a fault in every second") {
  constexpr std::size_t kFirstAfterLongestPause = 8;  // the pauses before it double from 10 ms
  Clients clients({std::nullopt});
  const auto& asked = clients.service.asked;
  const auto last_pause = [&] { return asked.back().at - asked.at(asked.size() - 2).at; };
  REQUIRE(clients.loop.run_until(
      [&] { return asked.size() > kFirstAfterLongestPause && last_pause() < milliseconds(900); },
      kLoadTimeout));
  CHECK(last_pause() >= milliseconds(500));
}

TEST_CASE("the load does not wait for a payment that may not be asked for again") {
  Clients clients({Answer{ReplyOutcome::Unknown, 503, "", "", "", {}}});
  clients.service.is_repeatable = false;
  clients.finish();
  CHECK(clients.service.asked.size() == 1);
  CHECK(clients.load->counts().acknowledged == 0);
  CHECK(clients.load->counts().rejected == 0);
}

TEST_CASE("a payment that is refused is not asked for again") {
  Clients clients({Answer{ReplyOutcome::Refused, 409, "", "", "limit-reached", {}}});
  clients.finish();
  CHECK(clients.service.asked.size() == 1);
  CHECK(clients.load->counts().rejected == 1);
  CHECK(clients.load->seen(0).problem == "limit-reached");
  CHECK(clients.load->seen(0).rejected);
}

TEST_CASE(
    "a stop rule applies once its metric stood above its bound for its time, without a break") {
  Clients clients({Answer{ReplyOutcome::Accepted, 202, "p-1", "queued", "", {}}});
  chaos::engine::StopRules rules({{"unsettled", 0, 50}, {"p99_ms", 1e9, 0}});
  const auto at = [](std::int64_t ms) { return Instant{} + milliseconds(ms); };
  CHECK_FALSE(rules.broken(*clients.load, at(0)));
  CHECK_FALSE(rules.broken(*clients.load, at(49)));
  CHECK(rules.broken(*clients.load, at(50)).value_or("").find("unsettled above 0") !=
        std::string::npos);
  clients.finish();
  CHECK_FALSE(rules.broken(*clients.load, at(60)));  // it is answered, and nothing is open any more
}

TEST_CASE("an operation counts as accepted if any of its copies is, and is retried if in doubt") {
  const Answer refused{ReplyOutcome::Refused, 409, "", "", "", {}};
  const Answer accepted{ReplyOutcome::Accepted, 200, "", "", "", {}};
  const bool lost = GENERATE(false, true);
  Clients clients({accepted, refused, lost ? std::nullopt : std::optional(accepted), accepted});
  int answered = 0;
  clients.load->request_copies(
      {.count = 2, .sent = [](const std::string&) {}, .answered = [&] { ++answered; }});
  REQUIRE(clients.service.asked.size() == 3);  // before the loop has run
  CHECK(clients.service.asked[1].endpoint != clients.service.asked[2].endpoint);
  clients.finish();
  CHECK(answered == 1);
  CHECK(clients.service.asked.size() == (lost ? 4 : 3));
  CHECK(clients.load->counts().acknowledged == 2);
  CHECK(clients.load->counts().rejected == 0);
}

namespace {

chaos::judge::ClientRequest answered(const char* intent, std::int64_t from_ms,
                                     std::int64_t until_ms, const char* outcome, int status) {
  chaos::judge::ClientRequest out;
  out.key = "k";
  out.intent = intent;
  out.invoked_us = from_ms * 1000;
  out.answered_us = until_ms * 1000;
  out.answered = true;
  out.outcome = outcome;
  out.status = status;
  return out;
}

// Of a client's fault that lasted from 5 s to 6 s, and names the key "k".
bool proves(const char* name, const chaos::judge::ClientRequest& first,
            const chaos::judge::ClientRequest& second) {
  chaos::judge::FaultRecord fault;
  fault.signal = name;
  fault.sent_us = 5'000'000;
  fault.ready_us = 6'000'000;
  fault.parameters["for_ms"] = 4000;
  fault.seen.lists["keys"] = {"k"};
  return !chaos::judge::client_fault_defect(fault, [&] { return std::vector{&first, &second}; });
}

}  // namespace

TEST_CASE("a duplicate is proven only by overlapping copies that the service answered") {
  const auto first = answered("new", 5000, 5010, "accepted", 200);
  auto copy = answered("duplicate", 5001, 5002, "unknown", 409);
  CHECK(proves("duplicate", first, copy));
  CHECK_FALSE(proves("duplicate", first, answered("duplicate", 5011, 5012, "refused", 409)));
  CHECK_FALSE(proves("duplicate", answered("new", 5000, 5010, "unknown", 503), copy));
  CHECK_FALSE(proves("duplicate", answered("new", 4999, 5010, "accepted", 200), copy));
  copy.answered = false;
  CHECK_FALSE(proves("duplicate", first, copy));
  copy.answered = true;
  copy.key = "other";
  CHECK_FALSE(proves("duplicate", first, copy));
}

TEST_CASE("a late retry is proven only if it was late enough and reached the service") {
  const auto first = answered("new", 900, 1000, "accepted", 200);
  const auto retry = answered("retry", 5000, 5010, "unknown", 409);
  CHECK(proves("late-retry", first, retry));
  CHECK(proves("late-retry", first, answered("retry", 5000, 5010, "refused", 0)));
  CHECK_FALSE(proves("late-retry", answered("new", 900, 1001, "accepted", 200), retry));
  CHECK_FALSE(proves("late-retry", answered("new", 900, 1000, "unknown", 500), retry));
  CHECK_FALSE(proves("late-retry", first, answered("retry", 5000, 5010, "unknown", 503)));
  CHECK_FALSE(proves("late-retry", first, answered("retry", 5000, 5010, "unknown", 0)));
  CHECK_FALSE(proves("late-retry", first, answered("retry", 6001, 6010, "accepted", 200)));
}

// The signing workload and its load, against a signer in the test's own loop.
#include <catch2/catch.hpp>

#include <algorithm>
#include <fstream>
#include <functional>
#include <map>
#include <set>

#include "chaos/base/signature/test_digest.h"
#include "chaos/base/text/masks.h"
#include "chaos/engine/load/load.h"
#include "chaos/engine/load/open_loop.h"
#include "chaos/workload/signing/signer_client.h"
#include "chaos/workload/signing/signing_workload.h"
#include "common/crypto/hash.h"
#include "common/crypto/schnorr.h"
#include "tests/unit/runtime_fixture.h"

using namespace roulette;
using namespace roulette::chaos::engine;
using namespace roulette::chaos::workload;
using Catch::Contains;
using chaos::workload::Reply;
using roulette::json;

namespace {

constexpr Duration kTimeout = seconds(60);
constexpr char kTestKey[] = "f9308a019258c31049344f85f89d5229b531c845836f99b08601f113bce036f9";

// With the private key of BIP 340's test vector 0.
std::string signature_of(const Hash32& digest) {
  Secret<32> key;
  key.data()[31] = 3;
  return to_hex(crypto::schnorr_sign(key, digest, {}).value());
}

Reply reply_with(json result, ReplyOutcome outcome = ReplyOutcome::Accepted) {
  return {outcome, outcome == ReplyOutcome::Accepted ? 200 : 409, "", std::move(result), true, ""};
}

Reply signed_reply(const Hash32& digest) {
  return reply_with({{"signature", signature_of(digest)}});
}

// Signs only rising slots, if requests have one.
class Signer final : public ServiceClient {
 public:
  enum class State : std::uint8_t { Up, Down, Holding };
  explicit Signer(runtime::EventLoop& loop) : loop_(loop) {}

  State state = State::Up;
  std::function<Reply(const Hash32&)> sign = signed_reply;
  std::int64_t highest_slot = 0;
  std::map<std::int64_t, std::set<Hash32>> signed_slots;
  std::vector<std::function<void()>> held;
  std::set<std::size_t> standbys;  // endpoints that take no request
  std::set<std::size_t> silent;    // endpoints that answer none
  std::int64_t waking_slot = 0;    // the first endpoint returns with this request, and holds it
  int errors = 0;                  // so many of the next requests fail
  std::function<void(std::int64_t slot)> before_reply;
  int new_slots_not_taken = 0;
  int standby_status = 0;  // 0: a standby refuses the connection

  void submit(std::size_t endpoint, const ServiceCall& call, Replied done) override {
    const std::function<void()> respond = [this, call, done] { done(reply_to(call)); };
    const bool wakes = waking_slot > 0 && endpoint == 0 &&
                       std::get<std::int64_t>(call.values.at("slot")) == waking_slot &&
                       standbys.erase(endpoint) > 0;
    if (state == State::Holding || wakes) return held.push_back(respond);
    if (state == State::Up && !standbys.contains(endpoint) && !silent.contains(endpoint))
      return loop_.post(respond);
    if (call.values.contains("slot") &&
        std::get<std::int64_t>(call.values.at("slot")) > highest_slot)
      ++new_slots_not_taken;
    if (silent.contains(endpoint)) return;
    if (standby_status != 0)
      return loop_.post([this, done] {
        done(Reply{ReplyOutcome::Unknown, standby_status, "", {}, true, "standby"});
      });
    loop_.post([done] { done(not_sent_error("connection refused")); });
  }
  void ask_status(std::size_t /*endpoint*/, const ServiceCall& /*call*/,
                  Replied /*done*/) override {
    FAIL("a signature has no status");
  }
  std::string quote(const std::string& text) override { return text; }

  void release_newest_first() {
    state = State::Up;
    for (; !held.empty(); held.pop_back()) loop_.post(held.back());
  }

 private:
  Reply reply_to(const ServiceCall& call) {
    if (before_reply) before_reply(std::get<std::int64_t>(call.values.at("slot")));
    if (errors > 0) {
      --errors;
      return {ReplyOutcome::Unknown, 503, "", {}, true, "starting"};
    }
    const Hash32 digest =
        array_from_hex<32>(std::get<std::string>(call.values.at("digest_hex"))).value_or(Hash32{});
    if (call.values.contains("slot")) {
      const std::int64_t slot = std::get<std::int64_t>(call.values.at("slot"));
      if (slot <= highest_slot) return reply_with({}, ReplyOutcome::Refused);
      highest_slot = slot;
      signed_slots[slot].insert(digest);
    }
    return sign(digest);
  }

  runtime::EventLoop& loop_;
};

struct Options {
  double rate_per_s = 0;
  std::uint32_t clients = 0;
  bool slots = false, conflicting_slots = false;
  std::size_t urls = 1;
  std::uint32_t outage_ms = 100;
  std::string run_dir = {};
};

chaos::signature::VerifyingKey valid_test_key() {
  return chaos::signature::VerifyingKey::parse(chaos::signature::Scheme::Bip340, kTestKey).value();
}

signing::SigningWorkloadSetup setup_with(const Options& options) {
  signing::SigningPlan plan;
  plan.client.request.urls.assign(options.urls, "http://127.0.0.1/sign");
  if (options.slots) plan.client.request.body = "{slot}";
  plan.objectives.outage_ms = options.outage_ms;
  plan.conflicting_slots = options.conflicting_slots;
  return {plan,
          valid_test_key(),
          "run",
          options.slots ? std::optional<std::int64_t>(1) : std::nullopt,
          /*conflict_share=*/0,
          /*seed=*/0,
          /*tracks_successes=*/false,
          options.run_dir};
}

std::vector<json> series_lines(const std::string& run_dir, const std::string& key) {
  std::ifstream file(run_dir + "/" + signing::kEarlierSignaturesRecord.path);
  std::vector<json> out;
  for (std::string line; std::getline(file, line);) {
    if (json::parse(line).contains(key)) out.push_back(json::parse(line));
  }
  return out;
}

json series_totals(const std::string& run_dir) {
  const std::vector<json> totals = series_lines(run_dir, "compared");
  return totals.empty() ? json::object() : totals.back();
}

class SigningRun final : public signing::SigningWorkload {
 public:
  SigningRun(runtime::EventLoop& loop, const Options& options)
      : SigningWorkload(loop, setup_with(options)), loop_(loop) {
    auto made = std::make_unique<Signer>(loop);
    service = made.get();
    client_ = std::make_unique<signing::SignerClient>(std::move(made), setup().plan, test_key());
    chaos::experiment::WorkloadPlan plan;
    plan.clients = options.clients;
    plan.rate_per_s = options.rate_per_s;
    plan.duplicate_share = 0;
    plan.think_ms = 1;
    load = Load::create(loop, plan, *this, (folder_ / "history.ndjson").string()).value();
  }

  using SigningWorkload::join_series, SigningWorkload::leave_series;

  Signer* service;
  std::unique_ptr<Load> load;
  std::uint32_t threshold = 2, members = 3;
  std::uint32_t survivors = 0;  // in State::Down

  // Empty if it succeeds.
  std::string first_error() {
    const Status first = first_operation(
        *load, [](const std::string&) {}, [] { return false; });
    return first ? "" : chaos::unmasked(first.error().message);
  }
  void begin_load() {
    REQUIRE(first_error().empty());
    begin();
    load->begin(loop_.now());
  }
  void until(const std::function<bool()>& done) { REQUIRE(loop_.run_until(done, kTimeout)); }
  void until_more_signed(std::uint64_t more) {
    const std::uint64_t wanted = load->counts().acknowledged + more;
    until([&] { return load->counts().acknowledged >= wanted; });
  }
  void fault(Signer::State state) {
    note_fault();
    if (state == Signer::State::Down) note_change();
    service->state = state;
  }
  // All that a run of a series does before and after its load.
  void visit_series(const std::string& folder) {
    REQUIRE(join_series(folder).ok());
    REQUIRE(first_error().empty());
    REQUIRE(leave_series([] {}).ok());
    load->close();
  }
  void restarted() { note_restart(); }
  void recovered() { note_change(); }
  void finish() {
    load->stop();
    until([this] { return load->drained(); });
    await_completion();
    load->close();
  }
  void await_completion() {
    for (bool complete = false; !complete;) {
      std::optional<bool> answer;
      ask_complete([&answer](const Result<bool>& all) { answer = *all; });
      until([&answer] { return answer.has_value(); });
      complete = answer.value_or(false);
      static_cast<void>(loop_.run_until([&complete] { return complete; }, milliseconds(20)));
    }
  }
  // The lines of this type, and with this field if one is named.
  [[nodiscard]] std::vector<json> history(const char* type, const json& having = {}) const {
    std::ifstream file(folder_ / "history.ndjson");
    std::vector<json> out;
    for (std::string line; std::getline(file, line);) {
      const json record = json::parse(line);
      json with = record;
      if (having.is_object()) with.update(having);
      if (record.value("type", "") == type && with == record) out.push_back(record);
    }
    return out;
  }

 private:
  Status start(const chaos::targets::Say& /*say*/) override { return {}; }
  chaos::workload::Client& signer() const override { return *client_; }
  bool is_disturbed() const override { return service->state != Signer::State::Up; }
  chaos::targets::QuorumStatus quorum() const override {
    return {"signers", service->state == Signer::State::Down ? survivors : members, members,
            threshold};
  }

  runtime::EventLoop& loop_;
  runtime::test::TemporaryFolder folder_;
  std::unique_ptr<signing::SignerClient> client_;
};

}  // namespace

TEST_CASE("a first signature that does not verify ends the run, with its likely cause") {
  runtime::EventLoop loop;
  SigningRun run(loop, {});
  SECTION("another digest") {
    run.service->sign = [](const Hash32&) { return signed_reply({}); };
    CHECK_THAT(run.first_error(), Contains("does not verify") && Contains("another key"));
  }
  SECTION("the signer hashes its input") {
    run.service->sign = [](const Hash32& digest) { return signed_reply(crypto::sha256(digest)); };
    CHECK_THAT(run.first_error(), Contains("{message_hex}"));
  }
  SECTION("garbage") {
    run.service->sign = [](const Hash32&) { return reply_with({{"signature", "pending"}}); };
    CHECK_THAT(run.first_error(), Contains("supported encoding") && Contains("pending"));
  }
  CHECK(run.history("invoke").size() == 1);
}

TEST_CASE("a second URL that signs under another key ends the run before any load") {
  runtime::EventLoop loop;
  SigningRun run(loop, {.urls = 3});
  int requests = 0;
  run.service->sign = [&requests](const Hash32& digest) {
    return signed_reply(++requests == 2 ? Hash32{} : digest);
  };
  CHECK_THAT(run.first_error(), Contains("URL 2") && Contains("does not verify"));
  CHECK(requests == 2);
}

TEST_CASE("a response counts as signed by its signature, not by its status") {
  runtime::EventLoop loop;
  SigningRun run(loop, {});
  REQUIRE(run.first_error().empty());  // until then, no unverified signature is kept
  const auto answer_to = [&run](const std::function<Reply(const Hash32&)>& sign) {
    run.service->sign = sign;
    std::optional<Answer> answer;
    run.load->send_once(0, {"", signing::Digests("x", {}).extra("first")},
                        [&answer](const Result<Answer>& one) { answer = *one; });
    run.until([&answer] { return answer.has_value(); });
    return answer.value_or(Answer{});
  };
  for (const json& body : {json{{"state", "ok"}}, json{{"signature", ""}}, json("ok")}) {
    const Answer empty = answer_to([&body](const Hash32&) { return reply_with(body); });
    CHECK(empty.result.contains("undecodable"));
  }
  const Answer leaked = answer_to([](const Hash32& digest) {
    const std::string hex = signature_of(digest);
    return reply_with({{"signature", {{"R", hex.substr(0, 64)}, {"s", hex.substr(64)}}}},
                      ReplyOutcome::Refused);
  });
  CHECK(leaked.outcome == ReplyOutcome::Accepted);
  CHECK(leaked.result.contains("signature"));
  const Answer echoed = answer_to([](const Hash32&) {
    return reply_with({{"signature", signature_of({})}}, ReplyOutcome::Refused);
  });
  CHECK(echoed.outcome == ReplyOutcome::Refused);
  CHECK(echoed.result.empty());
  const Answer odd = answer_to([](const Hash32&) { return reply_with({{"signature", 7}}); });
  CHECK(odd.outcome == ReplyOutcome::Accepted);
  CHECK(odd.result.contains("undecodable"));
}

TEST_CASE("after an outage each digest is retried, and its latency counts from its due time") {
  runtime::EventLoop loop;
  SigningRun run(loop, {.rate_per_s = 200});
  run.begin_load();
  run.fault(Signer::State::Down);
  run.until([&] { return run.load->counts().open >= 20; });
  CHECK(run.load->counts().p99_ms >= 90);  // although none was answered
  run.service->state = Signer::State::Up;
  run.finish();
  CHECK(run.load->counts().acknowledged == run.load->counts().requested);
  const std::vector<json> retries = run.history("invoke", {{"intent", "retry"}});
  REQUIRE(retries.size() >= 20);
  const json first = run.history("invoke", {{"key", retries.back()["key"]}}).front();
  CHECK(first["digest"] == retries.back()["digest"]);
  CHECK(first["intended_us"] == retries.back()["intended_us"]);
}

TEST_CASE("a signer that hangs gets fresh digests despite a closed loop, and the run ends") {
  runtime::EventLoop loop;
  SigningRun run(loop, {.clients = 1});
  run.begin_load();
  run.until_more_signed(3);
  run.fault(Signer::State::Holding);
  run.until([&] { return run.service->held.size() >= 3; });
  run.finish();
  CHECK(run.history("key", {{"purpose", "heartbeat"}}).size() >= 2);
  CHECK(run.history("no_answer").size() == run.service->held.size());
}

TEST_CASE("the run does not end while a signer is still working off its requests") {
  runtime::EventLoop loop;
  SigningRun run(loop, {.rate_per_s = 200});
  run.begin_load();
  run.service->state = Signer::State::Holding;
  run.until([&] { return run.service->held.size() >= 6; });
  run.service->state = Signer::State::Up;
  run.until_more_signed(1);
  run.load->stop();
  runtime::Timer next(loop, [&] {
    loop.post(run.service->held.back());
    run.service->held.pop_back();
    if (!run.service->held.empty()) next.arm(loop.now() + milliseconds(100));
  });
  next.arm(loop.now() + milliseconds(100));
  run.await_completion();
  CHECK(run.service->held.empty());
  run.load->close();
  CHECK(run.history("no_answer").empty());
}

TEST_CASE("turns wait while too many requests are in flight, and the history says so") {
  runtime::EventLoop loop;
  SigningRun run(loop, {.rate_per_s = 20'000});
  run.begin_load();
  run.service->state = Signer::State::Holding;
  run.until([&] { return run.load->counts().open >= kMostInFlight - 8; });
  static_cast<void>(loop.run_until([] { return false; }, kLateTurn * 2));
  CHECK(run.load->counts().requested <= kMostInFlight);
  constexpr std::size_t kAnswered = 200;  // more than there can be heartbeats in flight
  for (std::size_t i = 0; i < kAnswered; ++i) loop.post(run.service->held[i]);
  run.until_more_signed(kAnswered);
  run.load->stop();
  CHECK_FALSE(run.history("behind", {{"cause", "in-flight"}}).empty());
  const json skipped = run.history("skipped").front();
  CHECK(skipped["turns"] >= 1000);
  CHECK(skipped["first_intended_us"] > run.history("invoke").front()["t_us"]);
}

TEST_CASE("an open loop accounts for every turn, and tells its own delay from a full queue") {
  const auto at = [](std::int64_t ms) { return Instant{} + milliseconds(ms); };
  OpenLoop turns(at(0), 100);
  CHECK(turns.take(at(50)) == at(0));
  CHECK_FALSE(turns.report(at(50), true));
  CHECK(turns.take(at(200)) == at(10));
  CHECK(turns.take(at(200)) == at(20));
  CHECK_FALSE(turns.report(at(200)));
  turns.block();
  const LateTurns own = turns.report(at(200)).value_or(LateTurns{});
  CHECK(own.turns == 2);
  CHECK(own.longest == milliseconds(190));
  CHECK_FALSE(own.blocked);
  CHECK(turns.take(at(300)) == at(30));
  CHECK(turns.report(at(1300)).value_or(LateTurns{}).blocked);
  const SkippedTurns skipped = turns.skip(at(100));
  CHECK(skipped.turns == 6);
  CHECK(skipped.first == at(40));
  CHECK(skipped.last == at(90));
  CHECK(turns.next_due() == at(100));
}

TEST_CASE("a slot that a later one overtook is replaced, and never reused without the opt-in") {
  runtime::EventLoop loop;
  SigningRun run(loop, {.rate_per_s = 200, .slots = true});
  run.begin_load();
  run.fault(Signer::State::Holding);
  run.until([&] { return run.service->held.size() >= 10; });
  run.service->release_newest_first();
  run.finish();
  CHECK(run.load->counts().rejected == 0);
  CHECK(run.load->counts().open == 0);
  std::set<json> slots;
  std::size_t replaced = 0;
  for (const json& key : run.history("key")) {
    CHECK(slots.insert(key["slot"]).second);
    if (!key.contains("replaces")) continue;
    ++replaced;
    CHECK(run.history("invoke", {{"key", key["key"]}}).front()["intended_us"] ==
          run.history("invoke", {{"key", key["replaces"]}}).front()["intended_us"]);
  }
  CHECK(replaced >= 5);
}

TEST_CASE("a signer that loses its highest slot in a crash signs it twice before any new slot") {
  const bool forgets = GENERATE(false, true);
  runtime::EventLoop loop;
  SigningRun run(loop, {.rate_per_s = 200, .slots = true, .conflicting_slots = true});
  run.begin_load();
  run.until_more_signed(6);
  run.fault(Signer::State::Down);
  run.until([&] { return run.load->counts().open >= 5; });
  const std::int64_t last = run.service->highest_slot;
  if (forgets) run.service->highest_slot = last - 1;
  run.service->state = Signer::State::Up;
  run.recovered();
  run.until_more_signed(3);
  run.finish();
  CHECK(run.service->signed_slots[last].size() == (forgets ? 2 : 1));
  CHECK_FALSE(run.history("key", {{"purpose", "conflict"}, {"slot", last - 2}}).empty());
  const json conflict{{"purpose", "conflict"}, {"slot", last}};
  CHECK(run.history("key", conflict).size() == 1);
  CHECK(run.history("invoke", conflict).size() >= 2);
  CHECK(run.load->counts().rejected == 0);
}

TEST_CASE("a signer that has dropped its old slots signs the first one twice after the load") {
  const bool forgets = GENERATE(false, true);
  runtime::EventLoop loop;
  SigningRun run(loop, {.rate_per_s = 200, .slots = true, .conflicting_slots = true});
  run.begin_load();
  run.until([&] { return !run.history("answer", {{"told", "refused"}}).empty(); });
  const auto first =
      run.history("key", {{"purpose", "conflict"}}).front()["slot"].get<std::int64_t>();
  run.load->stop();
  run.until([&] { return run.load->drained(); });
  if (forgets) run.service->highest_slot = 0;
  run.await_completion();
  run.load->close();
  CHECK(run.service->signed_slots[first].size() == (forgets ? 2 : 1));
}

TEST_CASE("a restarted signer gets no new slot until it has answered for its last one") {
  runtime::EventLoop loop;
  SigningRun run(
      loop, {.rate_per_s = 200, .slots = true, .conflicting_slots = true, .outage_ms = 60'000});
  run.survivors = GENERATE(0U, 1U);
  run.begin_load();
  run.until([&] { return !run.history("answer", {{"told", "refused"}}).empty(); });
  run.fault(Signer::State::Down);
  run.until([&] { return run.load->counts().open >= 5; });
  const std::int64_t last = run.service->highest_slot;
  run.restarted();
  run.service->state = Signer::State::Holding;  // its first request is slow
  run.recovered();
  run.until([&] { return !run.service->held.empty(); });
  const std::size_t held = run.service->held.size();
  run.until([&] { return run.service->held.size() > held; });
  run.service->state = Signer::State::Up;
  run.service->release_newest_first();
  CHECK(run.service->highest_slot == last);
  run.until([&] { return run.service->highest_slot > last; });
}

TEST_CASE("a later run asks for the last slot of its series until the signer answers") {
  const bool forgets = GENERATE(false, true);
  const int errors = GENERATE(0, 2);
  const runtime::test::TemporaryFolder folder;
  Options options{.slots = true, .conflicting_slots = true, .outage_ms = 60'000};
  runtime::EventLoop loop;
  options.run_dir = folder / "run-1";
  SigningRun first(loop, options);
  first.visit_series(folder / "series");
  CHECK(std::filesystem::exists(folder / "series" / ("key-" + std::string(kTestKey, 16))));
  const std::int64_t last = first.service->highest_slot;

  options.run_dir = folder / "run-2";
  SigningRun second(loop, options);
  second.service->highest_slot = forgets ? 0 : last;
  second.service->errors = errors;
  second.visit_series(folder / "series");
  const json conflict{{"purpose", "conflict"}, {"slot", last}};
  CHECK(second.history("key", conflict).size() == 1);
  CHECK(second.history("invoke", conflict).size() == static_cast<std::size_t>(errors) + 2);
  CHECK(second.service->signed_slots.contains(last) == forgets);
}

TEST_CASE("a later run sends nothing more after a conflict was signed under another key") {
  const runtime::test::TemporaryFolder folder;
  Options options{.slots = true, .conflicting_slots = true, .urls = 2, .outage_ms = 60'000};
  runtime::EventLoop loop;
  options.run_dir = folder / "run-1";
  SigningRun first(loop, options);
  first.visit_series(folder / "series");

  options.run_dir = folder / "run-2";
  SigningRun second(loop, options);
  second.members = 4;
  second.service->highest_slot = first.service->highest_slot;
  // The requests are two conflicts, a new slot, and a conflict at the second URL. If new slots
  // fail, the thirteenth is the second of three conflicts in a row.
  const int wrong_from = GENERATE(1, 2, 4, 13);
  int requests = 0;
  second.service->before_reply = [&](std::int64_t slot) {
    if (wrong_from > 4 && slot > first.service->highest_slot) second.service->errors = 1;
    if (++requests < wrong_from) return;
    second.service->highest_slot = 0;
    second.service->sign = [](const Hash32&) { return signed_reply({}); };
  };
  REQUIRE(second.join_series(folder / "series").ok());
  CHECK_THAT(second.first_error(), Contains("second digest") && Contains("does not verify"));
  CHECK(requests == wrong_from);
}

TEST_CASE("a later run of a series sends a conflict ahead wherever another quorum may lead") {
  const std::uint32_t members = GENERATE(3U, 4U);
  const runtime::test::TemporaryFolder folder;
  Options options{.clients = 1, .slots = true, .conflicting_slots = true, .urls = 2};
  runtime::EventLoop loop;
  options.outage_ms = 60'000;
  options.run_dir = folder / "run-1";
  SigningRun first(loop, options);
  first.visit_series(folder / "series");

  options.run_dir = folder / "run-2";
  SigningRun second(loop, options);
  second.members = members;
  second.service->highest_slot = first.service->highest_slot;
  std::vector<bool> is_new;  // of each slot that the signer is asked for
  second.service->before_reply = [&](std::int64_t slot) {
    is_new.push_back(slot > second.service->highest_slot);
  };
  REQUIRE(second.join_series(folder / "series").ok());
  second.begin_load();
  CHECK(is_new == (members == 4 ? std::vector{false, false, true, false, true}
                                : std::vector{false, false, true, true}));
  second.until_more_signed(20);
  CHECK((std::ranges::count(is_new, false) > 20) == (members == 4));
  REQUIRE(second.leave_series([] {}).ok());
  second.load->close();
}

TEST_CASE("a later run gets its first signature from a gateway that asks standbys in turn") {
  const int members = GENERATE(2, 3);
  const runtime::test::TemporaryFolder folder;
  Options options{.slots = true, .conflicting_slots = true, .outage_ms = 60'000};
  runtime::EventLoop loop;
  options.run_dir = folder / "run-1";
  SigningRun first(loop, options);
  first.visit_series(folder / "series");

  options.run_dir = folder / "run-2";
  SigningRun second(loop, options);
  second.service->highest_slot = first.service->highest_slot;
  second.service->before_reply = [&, turn = 0](std::int64_t) mutable {
    second.service->errors = turn++ % members;
  };
  second.visit_series(folder / "series");
  CHECK(second.service->signed_slots.size() == 1);
}

TEST_CASE("no hold keeps fresh digests from too few members of two separate quorums") {
  runtime::EventLoop loop;
  SigningRun run(
      loop, {.rate_per_s = 200, .slots = true, .conflicting_slots = true, .outage_ms = 60'000});
  run.members = 4;
  run.survivors = GENERATE(1U, 2U);
  run.begin_load();
  run.until_more_signed(10);
  run.fault(Signer::State::Down);
  const std::uint64_t requested = run.load->counts().requested;
  run.until([&] { return run.load->counts().requested >= requested + 10; });
  CHECK((run.service->new_slots_not_taken > 0) == (run.survivors == 1));
  run.load->close();
}

TEST_CASE("the first request outlasts the redirects of a standby") {
  runtime::EventLoop loop;
  SigningRun run(loop, {});
  int redirects = 5;
  run.service->sign = [&redirects](const Hash32& digest) {
    return redirects-- > 0 ? Reply{ReplyOutcome::Unknown, 307, "", {}, true, ""}
                           : signed_reply(digest);
  };
  CHECK(run.first_error().empty());
}

TEST_CASE("a series keeps the fewest URLs that did not sign when one of its runs began") {
  const runtime::test::TemporaryFolder folder;
  runtime::EventLoop loop;
  const auto standbys_in = [&](const std::string& name, const std::set<std::size_t>& standbys) {
    SigningRun run(loop, {.urls = 3, .run_dir = folder / name});
    run.service->standbys = standbys;
    run.visit_series(folder / "series");
    return series_totals(folder / name).value("standbys", -1);
  };
  CHECK(standbys_in("run-1", {1, 2}) == 2);
  CHECK(standbys_in("run-2", {2}) == 1);
  CHECK(standbys_in("run-3", {1, 2}) == 1);
  CHECK(standbys_in("run-4", {}) == 0);
}

TEST_CASE("a series learns how a standby answers only from a URL that has never signed") {
  const runtime::test::TemporaryFolder folder;
  const signing::SigningWorkloadSetup setup = setup_with({.urls = 2});
  const auto totals_after = [&](const std::string& name, std::size_t leader, int other_status) {
    signing::SeriesMemory memory(setup.plan, valid_test_key(), folder / name);
    REQUIRE(memory.open(folder / "series").ok());
    memory.note_answer(leader, Answer{ReplyOutcome::Accepted, 200, {}, {}, {}, {}});
    memory.note_answer(1 - leader, not_sent_error("it is still starting"));
    memory.note_load();
    memory.note_answer(1 - leader, Answer{ReplyOutcome::Unknown, other_status, {}, {}, {}, {}});
    memory.note_fault();
    memory.note_answer(1 - leader, not_sent_error("it was killed"));
    REQUIRE(memory.close(std::nullopt, [] {}).ok());
    return series_totals(folder / name);
  };
  CHECK(totals_after("run-1", 0, 503).at("served") == json::array({"service-1"}));
  const json totals = totals_after("run-2", 1, 500);
  CHECK(totals.at("served") == json::array({"service-1", "service-2"}));
  CHECK(totals.at("standby_statuses") == json::array({503}));
}

TEST_CASE("of too many repeats of earlier runs, a record keeps those that this run made first") {
  const runtime::test::TemporaryFolder folder;
  const signing::SigningWorkloadSetup setup = setup_with({.slots = true});
  constexpr std::int64_t kInvalidInFirstRun = 5;
  const auto repeated_slots = [&](const std::string& name, std::int64_t first, std::int64_t last) {
    signing::SeriesMemory memory(setup.plan, valid_test_key(), folder / name);
    REQUIRE(memory.open(folder / "series").ok());
    const auto sign = [&](std::int64_t slot) {
      const std::string preimage = name + ":" + std::to_string(slot);
      const Hash32 digest = chaos::signature::test_digest(preimage);
      const bool is_invalid = name == "run-1" && slot == kInvalidInFirstRun;
      memory.note({preimage, digest, slot}, {signature_of(is_invalid ? Hash32{} : digest)});
    };
    const std::int64_t step = first < last ? 1 : -1;
    for (std::int64_t slot = first; slot != last + step; slot += step) sign(slot);
    if (name == "run-3") sign(first);  // its first repeat still counts
    REQUIRE(memory.close(std::nullopt, [] {}).ok());
    std::set<std::int64_t> out;
    for (const json& line : series_lines(folder / name, "slot"))
      out.insert(line.at("slot").get<std::int64_t>());
    return out;
  };
  REQUIRE(repeated_slots("run-1", 1, kInvalidInFirstRun).empty());
  REQUIRE(repeated_slots("run-2", kInvalidInFirstRun + 1, 130).empty());
  const bool begins_with_oldest = GENERATE(true, false);
  const std::set<std::int64_t> slots =
      begins_with_oldest ? repeated_slots("run-3", 1, 130) : repeated_slots("run-3", 130, 1);
  REQUIRE(slots.size() == signing::kMaxEarlierSignatures);
  CHECK_FALSE(slots.contains(kInvalidInFirstRun));
  CHECK(*slots.begin() == (begins_with_oldest ? 1 : 31));
  CHECK(*slots.rbegin() == (begins_with_oldest ? 101 : 130));
}

TEST_CASE("a standby that takes over gets no fresh request before it has answered the conflict") {
  runtime::EventLoop loop;
  SigningRun run(loop, {.rate_per_s = 200,
                        .slots = true,
                        .conflicting_slots = true,
                        .urls = 2,
                        .outage_ms = 60'000});
  run.threshold = 1;
  run.survivors = 2;
  run.service->standbys = {1};
  run.begin_load();
  run.until_more_signed(3);
  run.recovered();  // the leader then refuses a conflict
  run.until_more_signed(3);
  run.fault(Signer::State::Down);
  const std::uint64_t requested = run.load->counts().requested;
  run.until([&] { return run.load->counts().requested >= requested + 10; });
  run.service->standbys = {0};
  run.service->state = Signer::State::Up;
  run.until_more_signed(3);
  run.load->close();
  const Error held = not_sent_error("the URL failed the conflict before it");
  CHECK_FALSE(run.history("no_answer", {{"error", held.message}}).empty());
}

TEST_CASE("a timed fault waits for the requests in flight, for a bounded time") {
  runtime::EventLoop loop;
  SigningRun run(
      loop, {.rate_per_s = 200, .slots = true, .conflicting_slots = true, .outage_ms = 60'000});
  run.begin_load();
  run.until_more_signed(40);
  run.service->state = Signer::State::Holding;
  run.until([&] { return run.service->held.size() > 5; });
  CHECK(run.admit());
  CHECK(run.delays_fault());
  CHECK_FALSE(run.admit());
  run.until([&] { return !run.delays_fault(); });  // it gives up on requests that hang
  run.load->close();
  CHECK_FALSE(run.take_holds().empty());
}

TEST_CASE("a leader that returns without the newer slots signs one twice, even if it is slow") {
  const bool forgets = GENERATE(false, true);
  runtime::EventLoop loop;
  SigningRun run(loop, {.rate_per_s = 200,
                        .slots = true,
                        .conflicting_slots = true,
                        .urls = 2,
                        .outage_ms = 60'000});
  run.threshold = 1;
  run.begin_load();
  run.until([&] { return !run.history("answer", {{"told", "refused"}}).empty(); });
  run.until_more_signed(4);
  run.fault(Signer::State::Up);
  run.service->standbys = {0};
  run.until_more_signed(6);
  run.service->standbys = {0, 1};
  const auto until_more_requested = [&run] {
    const std::uint64_t wanted = run.load->counts().requested + 10;
    run.until([&] { return run.load->counts().requested >= wanted; });
  };
  until_more_requested();
  const std::int64_t last = run.service->highest_slot;
  if (forgets) run.service->highest_slot = last - 1;
  run.service->waking_slot = last;
  run.until([&] { return !run.service->held.empty(); });
  until_more_requested();
  run.service->release_newest_first();
  run.until_more_signed(3);
  run.load->close();
  CHECK(run.service->signed_slots[last].size() == (forgets ? 2 : 1));
}

TEST_CASE("a conflict is refused before the first fault, even if only one URL takes requests") {
  runtime::EventLoop loop;
  SigningRun run(loop, {.rate_per_s = 200, .slots = true, .conflicting_slots = true, .urls = 2});
  if (GENERATE(false, true)) run.service->standbys = {1};
  run.begin_load();
  const auto has_refused_conflict = [&run] {
    for (const json& sent : run.history("invoke", {{"purpose", "conflict"}})) {
      if (!run.history("answer", {{"op", sent["op"]}, {"told", "refused"}}).empty()) return true;
    }
    return false;
  };
  run.until(has_refused_conflict);
  run.load->close();
}

TEST_CASE("a member that takes the lead long after a fault, without the slots, signs one twice") {
  const bool forgets = GENERATE(false, true);
  runtime::EventLoop loop;
  SigningRun run(loop, {.rate_per_s = 200,
                        .slots = true,
                        .conflicting_slots = true,
                        .urls = GENERATE(1U, 2U),
                        .outage_ms = 100});
  run.threshold = 1;
  run.begin_load();
  run.until([&] { return !run.history("answer", {{"told", "refused"}}).empty(); });
  run.fault(Signer::State::Up);
  run.recovered();
  const Instant late = loop.now() + milliseconds(200);
  run.until([&] { return loop.now() > late; });
  run.until_more_signed(10);
  run.pause_load(true);
  run.until([&] { return run.load->counts().open == 0; });
  const std::int64_t last = run.service->highest_slot;
  if (forgets) run.service->highest_slot = last - 1;
  run.pause_load(false);
  run.until([&] { return run.service->highest_slot > last; });
  run.load->close();
  CHECK(run.service->signed_slots[last].size() == (forgets ? 2 : 1));
}

TEST_CASE("behind gateways, a slow standby gets the conflict first although no request failed") {
  const bool forgets = GENERATE(false, true);
  runtime::EventLoop loop;
  SigningRun run(loop, {.rate_per_s = 200,
                        .slots = true,
                        .conflicting_slots = true,
                        .urls = GENERATE(1U, 2U),
                        .outage_ms = 60'000});
  run.threshold = 1;
  run.begin_load();
  if (GENERATE(false, true))
    run.until([&] { return !run.history("answer", {{"told", "refused"}}).empty(); });
  run.fault(Signer::State::Holding);
  const std::uint64_t wanted = run.load->counts().requested + 10;
  run.until([&] { return run.load->counts().requested >= wanted; });
  run.until([&] { return run.service->held.size() > 1; });  // another member might answer
  if (forgets) run.service->highest_slot = 0;
  run.service->release_newest_first();
  run.until_more_signed(3);
  run.load->close();
  CHECK(std::ranges::any_of(run.service->signed_slots,
                            [](const auto& one) { return one.second.size() > 1; }) == forgets);
}

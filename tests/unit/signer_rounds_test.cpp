// A signer's sessions and seed set-ups in the scheme `dkls`, with the test as the coordinator.
#include <catch2/catch.hpp>

#include "common/bitcoin/spend.h"
#include "common/crypto/dkls_scheme.h"
#include "common/crypto/schemes.h"
#include "signer/core/limits.h"
#include "signer/core/unique_entropy.h"
#include "tests/unit/signer_host.h"

namespace roulette::signer::test {
namespace {

using wire::RefusalReason;

SignerConfig dkls_config(std::uint16_t id) {
  const crypto::SchemeKind& kind = *crypto::scheme_by_name("dkls");
  SeededEntropy entropy(9);
  crypto::Dealt dealt = kind.deal(3, 2, entropy).value();
  const Bytes script =
      bitcoin::wallet_script(crypto::SignatureForm::Ecdsa, dealt.group->wallet_key());
  return {SignerId(id),
          "test",
          1,
          dealt.group,
          kind.share(SignerId(id), std::move(dealt.secrets[id])).value(),
          Policy{script, 20'000, 100, 10'000'000}};
}

// Signers 0 and 1 of a 2-of-3 group.
struct TwoSigners {
  SignerConfig config = dkls_config(0);
  std::array<SignerHost, 2> hosts{SignerHost(config), SignerHost(dkls_config(1))};
  std::array<ConnectionId, 2> links{hosts[0].connect(), hosts[1].connect()};
  std::array<std::vector<wire::RoundMessage>, 2> held;  // by receiver
  std::array<std::vector<wire::SignResponse>, 2> shares;
  std::array<std::vector<RefusalReason>, 2> refusals;
  std::size_t hellos = 0;
  std::uint8_t attempts = 0;

  // Relays set-ups, and keeps everything else.
  void collect() {
    for (bool busy = true; busy;) {
      busy = false;
      for (std::uint16_t from = 0; from < 2; ++from) {
        if (hosts[from].machine().next_deadline() == hosts[from].now + microseconds(1)) {
          hosts[from].deadline();
          busy = true;
        }
        while (auto message = hosts[from].take(links[from])) {
          sort(from, *message);
          busy = true;
        }
      }
    }
  }
  void sort(std::uint16_t from, wire::Message& message) {
    const std::size_t to = 1U - from;
    if (auto* setup = std::get_if<wire::SetupMessage>(&message)) {
      hellos += from == 0 && setup->body[0] == 0 ? 1 : 0;
      setup->peer = SignerId(from);
      hosts[to].receive(links[to], *setup);
    } else if (auto* round = std::get_if<wire::RoundMessage>(&message)) {
      round->peer = SignerId(from);
      held[to].push_back(*round);
    } else if (const auto* share = std::get_if<wire::SignResponse>(&message)) {
      shares[from].push_back(*share);
    } else if (const auto* no = std::get_if<wire::SignRefusal>(&message)) {
      refusals[from].push_back(no->reason);
    }
  }
  void set_up() {
    hosts[0].receive(links[0], wire::SetupRequest{SignerId(1), hosts[1].boot()});
    collect();
  }
  void deliver_round() {
    const auto messages = std::exchange(held, {});
    for (std::size_t to = 0; to < 2; ++to) {
      for (const wire::RoundMessage& message : messages[to]) hosts[to].receive(links[to], message);
    }
    collect();
  }

  wire::SignRequest ask(Payment paid) {
    for (bitcoin::TxOut& prevout : paid.prevouts) prevout.script = config.policy.wallet_script;
    paid.tx.outputs[1].script = config.policy.wallet_script;
    wire::SignRequest request{
        paid.id,
        paid.payload_digest,
        bitcoin::serialize(paid.tx),
        paid.prevouts,
        {{SignerId(0), hosts[0].boot(), {}}, {SignerId(1), hosts[1].boot(), {}}},
        config.group->id(),
        std::nullopt,
        {++attempts}};
    for (std::size_t to = 0; to < 2; ++to) hosts[to].receive(links[to], request);
    collect();
    return request;
  }
  [[nodiscard]] std::size_t open_sessions() { return hosts[0].machine().gauges().open_sessions; }
};

}  // namespace

TEST_CASE("a dkls share leaves after its record is durable, and a retry gets the same share") {
  TwoSigners two;
  two.set_up();
  two.hosts[0].commit_at_once(false);
  const wire::SignRequest request = two.ask(payment(1, 2));
  two.deliver_round();
  CHECK(two.hosts[0].waiting_records() == 0);
  two.deliver_round();
  CHECK(two.hosts[0].waiting_records() == 1);
  CHECK(two.shares[0].empty());
  two.hosts[0].make_durable();
  two.hosts[0].receive(two.links[0], request);
  two.collect();
  REQUIRE(two.shares[0].size() == 2);
  CHECK(two.shares[0][0] == two.shares[0][1]);
  CHECK(two.shares[0][0].shares.size() == 2);
  CHECK(two.open_sessions() == 0);
}

TEST_CASE("of two open dkls sessions that spend one coin only the first gets a share") {
  TwoSigners two;
  two.set_up();
  (void)two.ask(payment(1));
  (void)two.ask(rebuilt(payment(1)));
  REQUIRE(two.open_sessions() == 2);
  two.deliver_round();
  two.deliver_round();
  for (std::size_t signer = 0; signer < 2; ++signer) {
    CHECK(two.shares[signer].size() == 1);
    CHECK(two.refusals[signer] == std::vector{RefusalReason::WithdrawalBound});
  }
}

TEST_CASE("a dkls session that was ended after round 2 makes no share") {
  TwoSigners two;
  two.set_up();
  (void)two.ask(payment(1));
  two.deliver_round();
  SignerHost& host = two.hosts[0];
  std::vector<RefusalReason> expected{RefusalReason::SessionEnded};
  const int ending = GENERATE(0, 1, 2, 3, 4, 5);
  if (ending == 0) host.receive(two.links[0], wire::SessionCancel{two.held[0][0].session_digest});
  if (ending == 1) {
    host.now = host.machine().next_deadline().value_or(Instant{});
    CHECK(host.now == Instant{} + limits::kSessionIdle);
    host.deadline();
  }
  if (ending == 2) {
    host.shut_down();
    expected = {RefusalReason::Draining};
  }
  if (ending == 3) {
    host.receive(two.links[0], wire::JournalCheck{1, 7, {1}});
    expected = {RefusalReason::Quarantined};
  }
  if (ending >= 4) {
    ending == 4 ? host.lose(two.links[0]) : host.crash();
    two.links[0] = host.connect();
    expected.clear();
  }
  CHECK(two.open_sessions() == 0);
  two.deliver_round();
  CHECK(two.shares[0].empty());
  CHECK(two.refusals[0] == expected);
  CHECK(host.length() == 1);
}

TEST_CASE("a restarted dkls signer signs only after a new set-up") {
  TwoSigners two;
  two.set_up();
  two.hosts[1].crash();
  two.links[1] = two.hosts[1].connect();
  (void)two.ask(payment(1));
  CHECK(two.refusals[1] == std::vector{RefusalReason::SeedsMissing});
  two.set_up();
  CHECK(two.refusals[0] == std::vector{RefusalReason::SeedsMissing});  // its seeds were replaced
  (void)two.ask(payment(1));
  two.deliver_round();
  two.deliver_round();
  CHECK(two.shares[0].size() == 1);
  CHECK(two.shares[1].size() == 1);
}

TEST_CASE("a dkls signer repeats no set-up that just ended, and limits those with one peer") {
  TwoSigners two;
  two.set_up();
  two.set_up();
  CHECK(two.hellos == 1);
  const auto request_for_another_start = [&two](std::uint8_t start) {
    two.hosts[0].receive(two.links[0], wire::SetupRequest{SignerId(1), BootId({start})});
    two.hosts[0].deadline();
    return two.hosts[0].take<wire::SetupMessage>(two.links[0]).has_value() ? 1 : 0;
  };
  std::int64_t started = 1;
  for (std::uint8_t start = 1; start < 30; ++start) started += request_for_another_start(start);
  CHECK(started == limits::kSetupBurst);
  two.hosts[0].now = Instant{} + limits::kSetupInterval;
  CHECK(request_for_another_start(30) + request_for_another_start(31) == 1);
}

TEST_CASE("a dkls signer works on its set-ups before it starts a session") {
  TwoSigners two;
  two.set_up();
  const wire::SignRequest first = two.ask(payment(1));
  wire::SignRequest second = first;
  ++second.attempt[0];
  SignerHost& host = two.hosts[0];
  host.receive(two.links[0], wire::SetupRequest{SignerId(2), BootId({1})});
  host.receive(two.links[0], second);
  const auto next = [&] { return host.take(two.links[0]).value_or(wire::Message{}); };
  CHECK(std::holds_alternative<wire::SetupMessage>(next()));
  CHECK(std::holds_alternative<wire::RoundMessage>(next()));
}

TEST_CASE("a coordinator cannot start a dkls set-up in a signer's name") {
  TwoSigners two;
  two.hosts[0].receive(two.links[0], wire::SetupRequest{SignerId(1), two.hosts[1].boot()});
  two.hosts[0].deadline();
  auto hello = two.hosts[0].take<wire::SetupMessage>(two.links[0]).value_or(wire::SetupMessage{});
  hello.peer = SignerId(0);
  wire::SetupMessage forged = hello;
  forged.attempt[0] ^= 1;
  two.hosts[1].receive(two.links[1], forged);
  CHECK_FALSE(two.hosts[1].machine().next_deadline().has_value());
  two.hosts[1].receive(two.links[1], hello);
  two.collect();
  CHECK(two.hosts[1].machine().gauges().linked_peers == 1);
}

TEST_CASE("a request has an attempt exactly if its scheme is interactive") {
  TwoSigners two;
  two.attempts = 255;  // the next one is zero
  (void)two.ask(payment(1));
  CHECK(two.refusals[0] == std::vector{RefusalReason::BadRequest});
  SignerHost frost;
  const ConnectionId connection = frost.connect();
  wire::SignRequest request = frost.request(payment(1), frost.nonces(connection, 1));
  request.attempt[0] = 1;
  CHECK(refusal(frost, connection, request) == RefusalReason::BadRequest);
}

TEST_CASE("two draws of a dkls signer differ although its random source is stuck") {
  StuckEntropy stuck;
  const BootId boot;
  std::uint64_t draws = 0;
  Hash32 first, second;
  UniqueEntropy(stuck, boot, draws).fill(first);
  UniqueEntropy(stuck, boot, draws).fill(second);
  CHECK(first != second);
}

TEST_CASE("a dkls signer refuses sessions beyond its limit, and a request that it gets twice") {
  TwoSigners two;
  two.set_up();
  wire::SignRequest last;
  for (std::uint8_t i = 0; i < limits::kOpenMultiplications / 8; ++i) last = two.ask(payment(i, 8));
  CHECK(two.refusals[0].empty());
  (void)two.ask(payment(100));
  two.hosts[0].receive(two.links[0], last);
  two.collect();
  CHECK(two.refusals[0] == std::vector{RefusalReason::TooMany, RefusalReason::SessionEnded});
}

}  // namespace roulette::signer::test

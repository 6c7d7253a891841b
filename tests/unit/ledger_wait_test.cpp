// What a replica does with time: a proposal that waits for a signature, and its rest.
#include "common/base/rest.h"
#include "common/bitcoin/spend.h"
#include "common/wire/limits.h"
#include "ledger/core/signature_wait.h"
#include "tests/unit/ledger_cluster.h"

namespace roulette::ledger {
namespace {

// One replica whose commits take Cluster::kEngine, and a coordinator that pays.
struct Paying {
  Cluster cluster{1};
  Cluster::Client& client = cluster.client(0);
  int keys = 0;

  Paying() {
    cluster.run(milliseconds(50));
    fund(cluster, client, 60);
  }
  std::string request() {
    const std::string key = "k" + std::to_string(++keys);
    (void)cluster.submit(client, withdraw_of(key));
    return key;
  }
  // How long it took until the books had it.
  Duration applied(const std::string& key) {
    const Instant from = cluster.now();
    while (!cluster.state(0).by_key(key)) {
      REQUIRE(cluster.now() - from < seconds(1));
      cluster.run(microseconds(50));
    }
    return cluster.now() - from;
  }
  std::string planned() {
    const std::string key = request();
    (void)applied(key);
    return key;
  }
  void sign(const std::string& key) { (void)cluster.submit(client, signature(key)); }
  [[nodiscard]] wire::Signed signature(const std::string& key) const {
    const wire::WithdrawalView view = cluster.state(0).by_key(key).value();
    const wire::Template& plan = view.planned.value();
    wire::Signed command{view.id, plan.txid, {}, {}, {}};
    const auto hashes =
        bitcoin::sighashes(test_genesis().signature_form,
                           bitcoin::parse_transaction(plan.unsigned_tx).value(), plan.prevouts);
    for (const Hash32& hash : *hashes) command.signatures.emplace_back(WalletKey().sign(hash));
    return command;
  }
  void pay_some(Duration signing) {
    for (int i = 0; i < 8; ++i) {
      const std::string key = planned();
      cluster.run(signing);
      sign(key);
      cluster.run(milliseconds(20));
    }
  }
  [[nodiscard]] std::uint64_t waits() const { return cluster.machine(0).gauges().signature_waits; }
};

TEST_CASE("a request just behind a planned withdrawal shares an entry with its quick signature") {
  Paying paying;
  paying.pay_some(milliseconds(1));
  REQUIRE(paying.waits() == 0);
  const std::string first = paying.planned();
  const std::size_t entries = paying.cluster.log().size();
  const std::string second = paying.request();
  paying.cluster.run(milliseconds(1));
  paying.sign(first);
  (void)paying.applied(second);
  CHECK(paying.cluster.log().size() == entries + 1);
  CHECK(paying.cluster.state(0).by_key(first)->state == wire::WithdrawalState::Signed);
  CHECK(paying.waits() == 1);
}

TEST_CASE("a signature that does not come is waited for twice, and within the bound") {
  Paying paying;
  const Duration alone = paying.applied(paying.request());
  paying.sign("k1");
  paying.cluster.run(milliseconds(20));
  paying.pay_some(milliseconds(1));
  (void)paying.planned();
  for (int i = 0; i < 2; ++i) {
    const Duration took = paying.applied(paying.request());
    CHECK(took > alone);
    CHECK(took <= alone + SignatureWait::kMost);
  }
  for (int i = 0; i < 5; ++i) CHECK(paying.applied(paying.request()) == alone);
  CHECK(paying.waits() == 2);
}

TEST_CASE("nobody waits for signers that are slower than two commits") {
  Paying paying;
  paying.pay_some(milliseconds(20));
  (void)paying.planned();
  (void)paying.planned();
  CHECK(paying.waits() == 0);
}

TEST_CASE("a signature waits for no other") {
  Paying paying;
  paying.pay_some(milliseconds(1));
  const std::string first = paying.request();
  (void)paying.planned();
  paying.sign(first);
  paying.cluster.run(milliseconds(20));
  CHECK(paying.cluster.state(0).by_key(first)->state == wire::WithdrawalState::Signed);
  CHECK(paying.waits() == 0);
}

TEST_CASE("a signature that another replica put into the log is not waited for") {
  Paying paying;
  paying.pay_some(milliseconds(1));
  paying.cluster.append_foreign({paying.cluster.command(paying.signature(paying.planned()))});
  paying.cluster.run(milliseconds(2));
  (void)paying.planned();
  CHECK(paying.waits() == 0);
}

TEST_CASE("a forwarded signature is as quick as its arrival, not as its commit") {
  Paying paying;
  Cluster& cluster = paying.cluster;
  paying.pay_some(milliseconds(1));
  const ConnectionId other(7000);
  cluster.inject(0, PeerConnected{other, {Role::Ledger, 1}, {}});
  for (int i = 0; i < 8; ++i) {
    const wire::Command made = cluster.command(paying.signature(paying.planned()));
    cluster.run(milliseconds(3));  // within two commits, until its own is added
    cluster.inject(0, MessageReceived{other, wire::LedgerForward{{made}}});
    cluster.run(milliseconds(20));
  }
  REQUIRE(cluster.state(0).by_key("k16")->state == wire::WithdrawalState::Signed);
  (void)paying.planned();
  (void)paying.planned();
  CHECK(paying.waits() == 1);
}

TEST_CASE("signatures that keep being about to come hold a proposal up for the bound, no longer") {
  Paying paying;
  paying.pay_some(milliseconds(1));
  Cluster& cluster = paying.cluster;
  std::string open = paying.planned();
  const std::size_t proposals = cluster.proposals(0);
  const Instant asked = cluster.now() + Cluster::kHop;
  (void)paying.request();
  for (int i = 0; cluster.proposals(0) == proposals; ++i) {
    REQUIRE(cluster.now() <= asked + SignatureWait::kMost);
    const std::string next = "elsewhere " + std::to_string(i);
    cluster.append_foreign(
        {cluster.command(withdraw_of(next)), cluster.command(paying.signature(open))});
    (void)paying.applied(next);
    open = next;
  }
  CHECK(cluster.now() >= asked + SignatureWait::kMost);
}

TEST_CASE("a replica's rest ends with the first withdrawal, and the others know it at once") {
  Cluster cluster(2);
  auto& client = cluster.client(1);
  cluster.run(milliseconds(50));
  fund(cluster, client, 2);
  cluster.run(limits::kRestAfter * 2);
  cluster.run(next_multiple(cluster.now(), limits::kRestingBeat) - cluster.now());
  (void)cluster.submit(client, withdraw_of("wakes them"));
  cluster.run(milliseconds(15));
  cluster.pause(0);
  cluster.run(limits::kLedgerPeerSilent);
  (void)cluster.submit(client, withdraw_of("k"));
  cluster.run(milliseconds(15));
  CHECK(cluster.state(1).by_key("k").has_value());
}

TEST_CASE("a replica at rest stays the proposer of choice, and is passed over when it is silent") {
  Cluster cluster(2);
  auto& client = cluster.client(1);
  cluster.run(milliseconds(50));
  fund(cluster, client, 2);
  cluster.run(limits::kRestAfter * 2);
  // Just before its next beat: longer ago than one at work may be silent.
  cluster.run(next_multiple(cluster.now(), limits::kRestingBeat) - cluster.now() +
              limits::kRestingBeat - milliseconds(20));
  const std::size_t own = cluster.proposals(1);
  const bool paused = GENERATE(false, true);
  if (paused) {
    cluster.pause(0);
    cluster.run(limits::kLedgerPeerSilent);
  }
  (void)cluster.submit(client, withdraw_of("k"));
  cluster.run(milliseconds(15));
  CHECK(cluster.state(1).by_key("k").has_value());
  CHECK(cluster.proposals(1) == own + (paused ? 1 : 0));
}

TEST_CASE("a replica at rest tells who follows it that it serves, unless it owes an answer") {
  Cluster cluster(1);
  auto& follower = cluster.client(0);
  auto& other = cluster.client(0);
  cluster.run(milliseconds(50));
  cluster.send(follower, wire::LedgerFollow{});
  cluster.run(limits::kRestAfter * 2);
  follower.got.clear();
  other.got.clear();
  const auto log_hangs = [&] {
    cluster.stall_watch(0);
    cluster.append_foreign({cluster.command(wire::Broadcast{})});
  };
  const auto reports = [&] {
    cluster.run(limits::kRestingBeat * 2);
    return std::ranges::count(follower.all<wire::LedgerStatus>(), true, &wire::LedgerStatus::ready);
  };
  SECTION("it owes none") {
    CHECK(reports() == 2);
    CHECK(other.got.empty());
  }
  SECTION("to a question") {
    log_hangs();
    (void)cluster.ask(follower, wire::QueryBalances{});
    CHECK(reports() == 0);
  }
  SECTION("to a command") {
    log_hangs();
    (void)cluster.submit(follower, withdraw_of("k"));
    CHECK(reports() == 0);
  }
  SECTION("or does not serve") {
    cluster.lose_log(0);
    CHECK(reports() == 0);
  }
}

}  // namespace
}  // namespace roulette::ledger

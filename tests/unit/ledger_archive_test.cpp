// Replicas whose settled withdrawals leave the books: what clients hear of them, whatever was
// killed, wiped or undone.
#include <set>

#include "tests/unit/ledger_snapshot_world.h"

namespace roulette::ledger {
namespace {

using wire::OutcomeKind;
using wire::WithdrawalState;

constexpr std::uint32_t kAfter = 4;

struct ArchiveWorld : SnapshotWorld {
  ArchiveWorld() {
    // Told so from a start on, as the operator does it: one after the other.
    cluster.archive = wire::Archive{kAfter, 2};
    for (std::uint16_t i = 0; i < 3; ++i) restart(i);
    talk_to(0);
    cluster.run(milliseconds(100));
    REQUIRE(cluster.state(0).archive_rule() == cluster.archive);
  }
  void restart(std::uint16_t i) {
    cluster.kill(i);
    cluster.run(milliseconds(50));
    cluster.boot(i);
    cluster.run(milliseconds(500));
    REQUIRE(cluster.ready(i));
  }
  // A block with these payments, as the node reports it.
  void mine(const std::vector<std::string>& payments = {}) {
    wire::BlockConnected block;
    const wire::ChainTip tip = cluster.state(client->replica).tip();
    block.prev = tip.hash;
    block.height = tip.height + 1;
    block.hash = hash_of("mined " + std::to_string(++mined));
    for (const std::string& key : payments)
      block.txids.push_back(cluster.state(client->replica).by_key(key)->planned->txid);
    (void)cluster.submit(*client, block);
    cluster.run(milliseconds(20));
  }
  // Paid, and so deep that they are in the archive.
  void pay_and_bury(int count) {
    std::vector<std::string> payments;
    for (int i = 0; i < count; ++i) {
      payments.push_back("old" + std::to_string(paid++));
      (void)cluster.submit(*client, withdraw_of(payments.back()));
    }
    cluster.run(milliseconds(50));
    mine(payments);
    for (std::uint32_t i = 1; i <= kAfter; ++i) mine();
    for (int i = 0; i < count; ++i) mine();
    cluster.run(milliseconds(100));
    for (const std::string& key : payments)
      REQUIRE(cluster.state(client->replica).archived(withdraw_of(key).id).has_value());
  }
  wire::LedgerApplied post(std::uint16_t replica, const wire::Withdraw& withdraw) {
    talk_to(replica);
    (void)cluster.submit(*client, withdraw);
    cluster.run(milliseconds(100));
    const auto answer = client->last<wire::LedgerApplied>();
    REQUIRE(answer.has_value());
    return *answer;
  }
  wire::LedgerAnswer ask(std::uint16_t replica, wire::Query query) {
    talk_to(replica);
    (void)cluster.ask(*client, std::move(query));
    cluster.run(milliseconds(100));
    const auto answer = client->last<wire::LedgerAnswer>();
    REQUIRE(answer.has_value());
    return *answer;
  }
  int mined = 0;
  int paid = 0;
};

TEST_CASE("a key in the archive is answered as ever by every replica, and paid once") {
  ArchiveWorld world;
  (void)world.cluster.submit(*world.client, withdraw_of("old0"));
  world.cluster.run(milliseconds(50));
  const auto planned = world.cluster.state(0).by_key("old0")->planned;
  world.pay_and_bury(6);
  for (std::uint16_t i = 0; i < 3; ++i) {
    const wire::LedgerApplied again = world.post(i, withdraw_of("old0"));
    CHECK(again.outcome.kind == OutcomeKind::Duplicate);
    REQUIRE(again.view.has_value());
    CHECK(again.view->state == WithdrawalState::Settled);
    CHECK(again.view->planned == planned);
    CHECK(world.post(i, withdraw_of("old0", 60'000)).outcome.kind == OutcomeKind::KeyConflict);
    CHECK(world.ask(i, wire::QueryByKey{"old0"}).view == again.view);
    CHECK(world.ask(i, wire::QueryById{withdraw_of("old0").id}).view == again.view);
  }
  world.cluster.require_agreement();
}

TEST_CASE("the archive outlives the log's beginning, every replica's disk and all three at once") {
  ArchiveWorld world;
  world.pay_and_bury(6);
  world.grow_to(world.cluster.log().size() + 4 * kEvery);
  REQUIRE(world.cluster.trimmed() > 40);
  for (std::uint16_t i = 0; i < 3; ++i) world.cluster.kill(i);
  world.cluster.run(milliseconds(50));
  for (std::uint16_t i = 0; i < 3; ++i) world.cluster.boot(i);
  world.cluster.run(milliseconds(500));
  for (std::uint16_t i = 0; i < 3; ++i) {
    REQUIRE(world.cluster.restored(i).has_value());
    const wire::LedgerApplied again = world.post(i, withdraw_of("old3"));
    CHECK(again.outcome.kind == OutcomeKind::Duplicate);
    REQUIRE(again.view.has_value());
    CHECK(again.view->state == WithdrawalState::Settled);
    world.require_whole(i);
  }
  world.cluster.require_agreement();
}

TEST_CASE("a page that cannot be read costs an answer, never an outcome") {
  ArchiveWorld world;
  world.pay_and_bury(6);
  world.cluster.store_faults[1] = Cluster::StoreFault::CannotRead;
  CHECK_FALSE(world.ask(1, wire::QueryByKey{"old0"}).available);
  world.talk_to(1);
  (void)world.cluster.submit(*world.client, withdraw_of("old0"));
  world.cluster.run(milliseconds(200));
  const auto applied = world.client->all<wire::LedgerApplied>();
  REQUIRE(applied.size() == 1);  // with nothing to tell: 503, and its client asks again
  CHECK(applied[0].outcome.kind == wire::OutcomeKind::Duplicate);
  CHECK_FALSE(applied[0].view.has_value());
  CHECK_FALSE(world.cluster.state(1).by_key("old0").has_value());
  world.cluster.store_faults.clear();
  CHECK(world.ask(1, wire::QueryByKey{"old0"}).view.has_value());
  // Damaged, it is not what its name says.
  for (auto& [name, bytes] : world.cluster.pages)
    bytes.back() = static_cast<std::uint8_t>(bytes.back() ^ 1U);
  CHECK_FALSE(world.ask(2, wire::QueryByKey{"old5"}).available);
}

TEST_CASE("blocks below an archived payment are undone once its page is back") {
  ArchiveWorld world;
  world.pay_and_bury(4);
  const auto archived = world.cluster.state(0).archived_withdrawals();
  REQUIRE(archived >= 4);
  // The payments' own block, with those that buried it.
  const std::uint32_t below = world.cluster.state(0).tip().height - kAfter - 4 - 1;
  // As a coordinator does: again and again while its node does not have the tip.
  for (int i = 0; i < 60 && world.cluster.state(0).tip().height > below; ++i) {
    (void)world.cluster.submit(*world.client,
                               wire::BlockDisconnected{world.cluster.state(0).tip().hash});
    world.cluster.run(milliseconds(100));
  }
  CHECK(world.cluster.state(0).tip().height == below);
  CHECK(world.cluster.count_in_log<wire::Recall>() > 0);
  CHECK(world.cluster.state(0).archived_withdrawals() < archived);
  const auto back = world.cluster.state(0).by_key("old0");
  REQUIRE(back.has_value());
  CHECK(back->state != WithdrawalState::Settled);
  world.cluster.require_agreement();
}

TEST_CASE("a list of withdrawals goes through the archive and on") {
  ArchiveWorld world;
  world.pay_and_bury(8);
  (void)world.post(0, withdraw_of("young"));
  std::vector<std::string> keys;
  wire::QueryPage query;
  query.kind = wire::PageKind::Withdrawals;
  query.limit = 3;
  for (int i = 0; i < 100; ++i) {
    const wire::Page page = world.ask(0, query).page;
    for (const wire::WithdrawalView& view : page.withdrawals) keys.push_back(view.key);
    if (!page.next) break;
    query.from = *page.next;
  }
  CHECK(std::set<std::string>(keys.begin(), keys.end()).size() == keys.size());
  CHECK(keys.size() == world.cluster.state(0).withdrawals());
  CHECK(keys.back() == "young");
  // Holds and deposits of the account add up to what it has, wherever they stand.
  query = {};
  query.kind = wire::PageKind::Entries;
  query.accounts = {"alice"};
  query.limit = 5;
  std::int64_t sum = 0;
  std::int64_t available = 0;
  for (int i = 0; i < 100; ++i) {
    const wire::Page page = world.ask(0, query).page;
    for (const wire::EntryView& entry : page.entries) sum += entry.amount_sat;
    available = page.accounts.at(0).available_sat;
    if (!page.next) break;
    query.from = *page.next;
  }
  CHECK(sum == available);
}

TEST_CASE("no coordinator decides on the archive, and a rule that makes no sense is refused") {
  ArchiveWorld world;
  const std::size_t before = world.cluster.log().size();
  (void)world.cluster.submit(*world.client, wire::Archive{0, 1});
  (void)world.cluster.submit(*world.client, wire::Recall{{1, 2}});
  world.cluster.run(milliseconds(200));
  CHECK(world.cluster.log().size() == before);
  CHECK(world.cluster.machine(0).gauges().dropped == 2);
  Story scenario;
  CHECK(scenario.give(wire::Archive{3, 256}).outcome.kind == OutcomeKind::Invalid);
  CHECK(scenario.give(wire::Archive{4, 0}).outcome.kind == OutcomeKind::Invalid);
  CHECK(scenario.give(wire::Archive{4, 256}).outcome.kind == OutcomeKind::Applied);
  CHECK(scenario.give(wire::Archive{4, 256}).outcome.kind == OutcomeKind::Ignored);
  CHECK(scenario.give(wire::Recall{{1}}).outcome.kind == OutcomeKind::Ignored);
}

}  // namespace
}  // namespace roulette::ledger

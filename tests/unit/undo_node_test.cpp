// Restoring the node after a chain fault, when the node fails a call or the run ends first.
//
// The node is a model that can fail any call. tests/live/chain_faults_test.py uses a real one.
#include <catch2/catch.hpp>

#include <ctime>
#include <fstream>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "chaos/base/regtest/block_pace.h"
#include "chaos/workload/payments/bitcoin_node.h"
#include "chaos/workload/payments/kept_chain.h"
#include "chaos/workload/payments/mined_chain.h"
#include "chaos/workload/payments/node_fault.h"
#include "common/json/json.h"
#include "tests/unit/runtime_fixture.h"
#include "tests/unit/scripted_server.h"
#include "tests/unit/system_chain.h"

using namespace roulette;
using namespace roulette::chaos::workload::payments;
using roulette::json;
using runtime::test::ScriptedServer;

namespace {

using Stage = NodeFault::Stage;

class ModelNode {
 public:
  ModelNode() {
    const ChainPoint start = mined_.chain().start;
    tip_ = bitcoin::txid_to_hex(start.hash);
    blocks_[tip_] = {"", "", start.height};
  }
  [[nodiscard]] std::string url() const { return server_.url(); }

  // From now on it answers this call with an error. Empty: none.
  void fail(const std::string& method) {
    const std::lock_guard lock(mutex_);
    failing_ = method;
  }
  // As after a crash: it has neither the hidden block nor the mark on it.
  void forget_hidden_block() {
    const std::lock_guard lock(mutex_);
    blocks_.erase(hidden_);
  }
  std::string add_payment(const std::vector<Order>& outputs = {}) {
    const std::lock_guard lock(mutex_);
    return accept(to_hex(bitcoin::serialize(mined_.pay(outputs))));
  }
  void mine() {
    const std::lock_guard lock(mutex_);
    mine_mempool();
  }
  void drop_mempool() {
    const std::lock_guard lock(mutex_);
    mempool_.clear();
  }
  [[nodiscard]] std::string tip() const {
    const std::lock_guard lock(mutex_);
    return tip_;
  }
  [[nodiscard]] Txids mempool() const {
    const std::lock_guard lock(mutex_);
    return mempool_;
  }

 private:
  struct Block {
    std::string hex, parent;
    std::int64_t height = 0;
  };

  std::string accept(const std::string& hex) {
    std::string txid =
        bitcoin::txid_to_hex(bitcoin::txid(bitcoin::parse_transaction_hex(hex).value()));
    transactions_[txid] = hex;
    mempool_.insert(txid);
    return txid;
  }
  void connect(const std::string& hash) {
    if (blocks_.at(hash).height > blocks_.at(tip_).height) tip_ = hash;
  }
  void submit(const Bytes& raw) {
    const bitcoin::Block block = bitcoin::parse_block(raw).value();
    const std::string hash = bitcoin::txid_to_hex(block.hash);
    const std::string parent = bitcoin::txid_to_hex(block.prev);
    if (blocks_.try_emplace(hash, Block{to_hex(raw), parent, blocks_.at(parent).height + 1}).second)
      connect(hash);
  }
  void mine_mempool() {
    std::vector<bitcoin::Transaction> all;
    for (const std::string& txid : std::exchange(mempool_, {}))
      all.push_back(bitcoin::parse_transaction_hex(transactions_.at(txid)).value());
    mined_.mine(all);
    submit(mined_.chain().blocks.back());
  }

  [[nodiscard]] std::string hash_at(std::int64_t height) const {
    std::string hash = tip_;
    while (blocks_.at(hash).height > height) hash = blocks_.at(hash).parent;
    return hash;
  }
  // Nothing: an error. Only the tip can be hidden.
  std::optional<json> about_block(const std::string& method, const std::string& hash) {
    if (!blocks_.contains(hash)) return std::nullopt;
    const Block& block = blocks_.at(hash);
    if (method == "invalidateblock") hidden_ = std::exchange(tip_, block.parent);
    if (method == "reconsiderblock") connect(hash);
    if (method == "getblock") return json(block.hex);
    return json{{"hash", hash},
                {"height", block.height},
                {"time", std::time(nullptr)},
                {"confirmations", hash == tip_ ? 1 : -1}};
  }
  std::optional<json> result_of(const std::string& method, const json& params) {
    const std::string first = !params.empty() && params[0].is_string() ? params[0] : "";
    if (method == failing_) return std::nullopt;
    if (method == "getblockchaininfo") {
      return json{
          {"chain", "regtest"}, {"blocks", blocks_.at(tip_).height}, {"bestblockhash", tip_}};
    }
    if (method == "getbestblockhash") return json(tip_);
    if (method == "getblockhash") return json(hash_at(params[0].get<std::int64_t>()));
    if (method == "getrawmempool") return json(mempool_);
    if (method == "getrawtransaction") return json(transactions_.at(first));
    if (method == "sendrawtransaction") return json(accept(first));
    if (method == "submitblock")
      submit(from_hex(first).value());
    else if (method == "submitpackage")
      mempool_.clear();
    else if (method == "generatetoaddress")
      mine_mempool();
    else if (!first.empty())
      return about_block(method, first);
    return json();
  }
  json answer(const json& call) {
    const std::lock_guard lock(mutex_);
    const std::optional<json> result = result_of(call.at("method"), call.at("params"));
    if (result) return {{"id", call.at("id")}, {"result", *result}};
    return {{"id", call.at("id")}, {"error", {{"code", -1}, {"message", "failed"}}}};
  }
  ScriptedServer::Reply reply() {
    const std::string request = server_.requests().back();
    json body = json::parse(request.substr(request.find("\r\n\r\n")));
    if (!body.is_array()) return {ScriptedServer::response(200, answer(body).dump())};
    for (json& call : body) call = answer(call);
    return {ScriptedServer::response(200, body.dump())};
  }

  mutable std::mutex mutex_;
  test::TestChain mined_;
  std::map<std::string, Block> blocks_;
  std::map<std::string, std::string> transactions_;
  Txids mempool_;
  std::string tip_, hidden_, failing_;
  ScriptedServer server_{[this](std::size_t /*number*/) { return reply(); }};
};

std::unique_ptr<MinedChain> open_chain(const chaos::workload::payments::ChainPlan& plan) {
  return std::make_unique<MinedChain>(
      chaos::workload::payments::open_bitcoin_node(plan, seconds(60)).value(),
      milliseconds(plan.mine_every_ms));
}

// The node has one payment in its newest block, and one in its mempool. The test takes the place
// of the chain's thread.
struct FaultyChain {
  FaultyChain() {
    chaos::workload::payments::ChainPlan plan;
    plan.rpc = node.url();
    plan.cookie = (folder / "cookie").string();
    std::ofstream(plan.cookie) << "user:password";
    chain = open_chain(plan);
    mined = node.add_payment();
    node.mine();
    tip = node.tip();
    waiting = node.add_payment();
  }
  Status inject(ChainAction action) {
    fault = chain->begin_fault({action, action == ChainAction::Evict ? 0U : 1U, seconds(3600)});
    REQUIRE(fault->advance(Stage::Searching, Stage::Injecting));
    return fault->step();
  }
  void inject_and_end(ChainAction action) {
    REQUIRE(inject(action).ok());
    REQUIRE_FALSE(is_restored());
    REQUIRE(fault->advance(Stage::InEffect, Stage::Ending));
  }
  [[nodiscard]] bool is_restored() const {
    return node.tip() == tip && node.mempool() == Txids{waiting};
  }

  runtime::test::TemporaryFolder folder;
  ModelNode node;
  std::unique_ptr<MinedChain> chain;
  std::shared_ptr<NodeFault> fault;
  std::string mined, waiting, tip;
};

}  // namespace

TEST_CASE_METHOD(FaultyChain, "a chain fault is not over until the node is seen to be restored") {
  const std::string method =
      GENERATE("reconsiderblock", "getblockchaininfo", "getrawmempool", "getblockheader");
  INFO(method);
  inject_and_end(ChainAction::Lag);
  node.fail(method);
  CHECK_FALSE(fault->step().ok());
  REQUIRE(fault->stage() == Stage::Ending);

  node.fail("");
  CHECK(fault->step().ok());
  REQUIRE(fault->stage() == Stage::Over);
  CHECK(is_restored());
  CHECK(fault->seen().texts.at("after_tip") == tip);
  CHECK_FALSE(chain->lost_blocks());
}

TEST_CASE_METHOD(FaultyChain, "a node that loses its hidden block in a crash gets it back") {
  inject_and_end(ChainAction::Lag);
  node.forget_hidden_block();
  CHECK(fault->step().ok());
  CHECK(is_restored());
  CHECK(chain->lost_blocks());
}

TEST_CASE_METHOD(FaultyChain, "a chain fault that fails halfway has a problem, and is undone") {
  node.fail("setmocktime");
  CHECK_FALSE(inject(GENERATE(ChainAction::Lag, ChainAction::Evict)).ok());
  REQUIRE_FALSE(is_restored());
  REQUIRE(fault->stage() == Stage::Ending);
  CHECK(fault->step().ok());
  CHECK(is_restored());
  CHECK(fault->seen().texts.contains(kSeenProblem));
}

TEST_CASE_METHOD(FaultyChain, "blocks that a failed reorganisation replaced do not count as lost") {
  REQUIRE(chain->begin_fault({})->step().ok());  // the run has seen the block
  node.fail("getblock");
  CHECK_FALSE(inject(ChainAction::Reorganise).ok());
  REQUIRE(node.tip() != tip);
  node.fail("");
  CHECK(fault->step().ok());
  CHECK(node.mempool() == Txids{mined, waiting});
  CHECK_FALSE(chain->lost_blocks());
}

TEST_CASE_METHOD(FaultyChain, "a run that ends without an export restores the node") {
  REQUIRE(inject(GENERATE(ChainAction::Lag, ChainAction::Evict)).ok());
  REQUIRE_FALSE(is_restored());
  chain.reset();
  CHECK(is_restored());
}

TEST_CASE_METHOD(FaultyChain, "no chain is exported from a node that still lags") {
  REQUIRE(inject(ChainAction::Lag).ok());
  node.fail("reconsiderblock");
  CHECK_FALSE(chain->finish(0, milliseconds(300)).ok());

  node.fail("");
  CHECK(chain->finish(0, seconds(60)).ok());
  CHECK(chain->in_block(mined));
  CHECK(chain->in_block(waiting));
}

TEST_CASE_METHOD(FaultyChain, "a payment that the node kept refusing is tried again at the end") {
  const std::shared_ptr<NodeFault> watching = chain->begin_fault({});
  REQUIRE(watching->step().ok());
  node.drop_mempool();
  node.fail("sendrawtransaction");
  for (int look = 0; look < 30; ++look) REQUIRE(watching->step().ok());
  node.fail("");
  REQUIRE(watching->step().ok());
  REQUIRE(node.mempool().empty());

  CHECK(chain->finish(0, seconds(60)).ok());
  CHECK(chain->in_block(waiting));
}

TEST_CASE_METHOD(FaultyChain, "an orphaned payment and its predecessor are withheld while owed") {
  const Order order{"order", test::test_address(1), 1000};
  const std::string replaced = node.add_payment({order});
  REQUIRE(chain->begin_fault({})->step().ok());  // the run has seen it
  node.drop_mempool();
  const std::string orphaned = node.add_payment({order});
  node.mine();
  fault = chain->begin_fault({ChainAction::Orphan, 1});
  fault->add_order({order.id, chain->script_of(order.address), order.amount});
  REQUIRE(fault->advance(Stage::Searching, Stage::Injecting));
  REQUIRE(fault->step().ok());
  CHECK(chain->orphans().withheld_orders() == Txids{"order"});

  const std::string then = GENERATE("waits", "declines", "pays a part", "pays again");
  if (then == "declines") chain->orphans().decline("order");
  if (then.starts_with("pays"))
    node.add_payment({{order.id, order.address, then == "pays again" ? 1000 : 999}});
  REQUIRE(fault->advance(Stage::InEffect, Stage::Ending));
  REQUIRE(fault->step().ok());
  const bool is_owed = then == "waits" || then == "pays a part";
  CHECK(node.mempool().contains(orphaned) == !is_owed);
  CHECK(node.mempool().contains(replaced) == !is_owed);  // the model knows no conflicts
}

TEST_CASE("the blocks that a run keeps are limited for one look at the node, not in all") {
  ModelNode node;
  const runtime::test::TemporaryFolder folder;
  chaos::workload::payments::ChainPlan plan;
  plan.rpc = node.url();
  plan.cookie = (folder / "cookie").string();
  std::ofstream(plan.cookie) << "user:password";
  runtime::EventLoop loop;
  NodeRpc rpc(loop, plan);
  KeptChain kept(rpc, test::TestChain().chain().start, 2);
  const auto follow_after = [&](int blocks) {
    for (int i = 0; i < blocks; ++i) node.mine();
    return kept.follow();
  };
  for (int look = 0; look < 3; ++look) REQUIRE(follow_after(2).ok());
  CHECK(kept.blocks().size() == 6);
  CHECK(kept.blocks().back().hash == node.tip());
  CHECK(follow_after(3).error().kind == ErrorKind::Refused);
}

TEST_CASE_METHOD(FaultyChain, "a run's chain can start where that of an earlier run has ended") {
  chaos::workload::payments::ChainPlan plan;
  plan.rpc = node.url();
  plan.cookie = (folder / "cookie").string();
  const ChainPoint earlier = chain->start();
  chain.reset();  // the node serves one connection at a time
  const std::unique_ptr<MinedChain> later = open_chain(plan);
  CHECK(later->start_at({earlier.height, Hash32{1}}).ok());  // of another chain
  node.fail("getblock");
  CHECK_FALSE(later->start_at(earlier).ok());
  CHECK(later->start().height == earlier.height + 1);
  node.fail("");
  CHECK(later->start_at(earlier).ok());
  CHECK(later->start().hash == earlier.hash);
  CHECK(later->in_block(mined));
}

TEST_CASE("mining slows down only when the chain's time is far ahead of the clock") {
  CHECK(chaos::block_interval(milliseconds(50), seconds(600)) == milliseconds(50));
  CHECK(chaos::block_interval(milliseconds(50), seconds(4000)) * 6 > seconds(1));
  CHECK(chaos::block_interval(milliseconds(500), seconds(4000)) == milliseconds(500));
}

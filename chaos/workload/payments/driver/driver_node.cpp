// See driver_node.h.
#include "chaos/workload/payments/driver/driver_node.h"

#include <algorithm>
#include <span>
#include <utility>

#include "chaos/fault/fault_kind.h"
#include "common/bitcoin/transaction.h"
#include "common/crypto/hash.h"
#include "common/runtime/clock.h"

namespace roulette::chaos::workload::payments {
namespace {

constexpr Duration kAskDriverAgain = milliseconds(100);
constexpr std::size_t kAddressesPerRequest = 256;  // to make, or to ask the balances of
constexpr std::size_t kAddressStock = 1024;
constexpr std::size_t kSpareAddresses = 64;  // for the orders that a fault sends itself
constexpr int kMostOffers = 20;              // of one transaction, between two faults

// The optional operation that each fault needs. No driver has `lag`.
constexpr std::pair<std::string_view, std::string_view> kNeededOperations[] = {
    {"evict", "evict"},
    {"reorganise", "reorganise"},
    {"orphan", "reorganise"},
    {"orphan", "evict"}};

struct PendingTransaction {
  std::string txid, raw;
  std::vector<ListedTransfer> transfers;
  bool blocked = false;
  void fields(record::FieldVisitor& field) {
    field("txid", &txid, record::kRequired.hex(32));
    field.nested_list("transfers", transfers, record::kRequired);
    field("raw", &raw, record::kIfSet);
    field("blocked", &blocked, record::kIfSet);
  }
};

ChainPoint listed_point(std::int64_t height, const std::string& hash) {
  return {height, bitcoin::txid_from_hex(hash).value_or(Hash32{})};
}

std::map<Bytes, Amount> sums_by_script(const std::vector<ListedTransfer>& transfers) {
  std::map<Bytes, Amount> out;
  for (const auto& [address, sum] : paid_by(transfers)) out.emplace(listed_script(address), sum);
  return out;
}

Amount sum_for(const std::map<Bytes, Amount>& sums, const Bytes& script) {
  const auto found = sums.find(script);
  return found == sums.end() ? Amount() : found->second;
}

}  // namespace

// ---- opening ----

Result<std::unique_ptr<DriverNode>> DriverNode::open(const PayoutPlan& plan, std::uint64_t seed,
                                                     const std::string& log, Duration limit) {
  std::unique_ptr<DriverNode> node(new DriverNode(seed));
  Status opened = node->driver_.start(plan.chain.driver.value(), log);
  if (!opened) return opened.error();
  const Instant deadline = node->loop_.now() + limit;
  opened = node->describe(plan);
  while (!opened && opened.error().kind == ErrorKind::Network && node->loop_.now() < deadline) {
    [[maybe_unused]] const bool early =
        node->loop_.run_until([] { return false; }, kAskDriverAgain);
    opened = node->describe(plan);
  }
  if (opened) return node;
  if (opened.error().kind == ErrorKind::Refused) return opened.error();
  return Error{ErrorKind::Preflight, opened.error().message};
}

Status DriverNode::describe(const PayoutPlan& plan) {
  const WalletPlan& wallet = plan.payment.wallet;
  ChainDescription& chain = description_.chain;
  std::uint64_t decimals = 0;
  auto result = [&](record::FieldVisitor& field) {
    std::int64_t version = 0;
    field("chain_protocol", &version);
    if (version != kChainProtocolVersion)
      field.fail("'chain_protocol' must be " + std::to_string(kChainProtocolVersion));
    chain.fields(field);
    field("decimals", &decimals);
    field("operations", &operations_);
    if (decimals > kMostAmountDigits)
      field.fail("'decimals' must be at most " + std::to_string(kMostAmountDigits));
    if (chain.wallet.size() != wallet.addresses.size() ||
        chain.destinations.size() != wallet.destinations.size())
      field.fail("'wallet' and 'destinations' must have one address for each of the request");
  };
  const json arguments{{"chain_protocol", kChainProtocolVersion},
                       {"rpc", plan.chain.rpc},
                       {"wallet", wallet.addresses},
                       {"destinations", wallet.destinations}};
  if (Status asked = driver_.ask("open", arguments, result); !asked) return asked;
  decimals_ = decimals;
  description_.files = driver_.files();
  const Result<Tip> tip = ask_tip();
  if (!tip) return tip.error();
  start_ = listed_point(tip->height, tip->hash);
  height_ = description_.opened_height = tip->height;
  Result<std::vector<Amount>> balances = ask_balances(chain.wallet, tip->height);
  if (!balances) return balances.error();
  opening_balances_ = std::move(balances).value();
  return restock_addresses();
}

Status DriverNode::check_faults(const std::vector<experiment::FaultRule>& faults) const {
  for (const experiment::FaultRule& rule : faults) {
    const std::string& name = rule.fault->name;
    if (name == "lag")
      return Error{ErrorKind::Usage, "the fault `lag` needs a Bitcoin node: remove it"};
    for (const auto& [fault, operation] : kNeededOperations) {
      if (name != fault || std::ranges::count(operations_, operation) > 0) continue;
      return Error{ErrorKind::Usage, "the chain driver lacks the operation `" +
                                         std::string(operation) + "`: remove the fault `" + name +
                                         "`, or list it under explore.skip"};
    }
  }
  return {};
}

// ---- addresses ----

Status DriverNode::restock_addresses() {
  const auto is_low = [this] {
    const std::lock_guard lock(shared_);
    return stock_.size() < kAddressStock;
  };
  while (is_low()) {
    const std::string text = "roulette/addresses/" + std::to_string(seed_) + "/" +
                             std::to_string(made_addresses_.size());
    std::vector<std::string> made;
    Status asked = driver_.ask(
        "addresses",
        {{"seed", to_hex(crypto::sha256(as_bytes(text)))}, {"count", kAddressesPerRequest}},
        [&](record::FieldVisitor& field) { field("addresses", &made); });
    if (!asked) return asked;
    const auto is_fresh = [this](const std::string& address) {
      return is_listed_name(address) && made_addresses_.insert(address).second;
    };
    if (made.size() != kAddressesPerRequest || !std::ranges::all_of(made, is_fresh))
      return driver_.fail("did not make `count` valid addresses that differ from all earlier ones");
    const std::lock_guard lock(shared_);
    stock_.insert(stock_.end(), made.begin(), made.end());
  }
  return {};
}

bool DriverNode::has_addresses() const {
  const std::lock_guard lock(shared_);
  return stock_.size() > kSpareAddresses;
}

std::string DriverNode::take_address() {
  const std::lock_guard lock(shared_);
  if (stock_.empty()) {
    driver_.fail("made addresses more slowly than the load used them: lower the load");
    return "no-address";
  }
  used_addresses_.push_back(std::move(stock_.front()));
  stock_.pop_front();
  return used_addresses_.back();
}

// ---- reading ----

Result<DriverNode::Tip> DriverNode::ask_tip() {
  Tip out;
  const Status asked = driver_.ask("tip", json::object(), [&](record::FieldVisitor& field) {
    field("height", &out.height, record::kRequired.not_negative());
    field("hash", &out.hash, record::kRequired.hex(32));
  });
  if (!asked) return asked.error();
  return out;
}

Result<ListedBlock> DriverNode::ask_block(std::int64_t at_height) {
  ListedBlock out;
  if (const Status asked = driver_.ask("block", {{"height", at_height}}, out); !asked)
    return asked.error();
  if (out.height == at_height) return out;
  return driver_.fail("gave block " + std::to_string(out.height) + " in place of block " +
                      std::to_string(at_height));
}

Result<std::vector<Amount>> DriverNode::ask_balances(const std::vector<std::string>& addresses,
                                                     std::int64_t at_height) {
  std::vector<Amount> out;
  while (out.size() < addresses.size()) {
    const auto rest = std::span(addresses).subspan(out.size());
    const auto some = rest.first(std::min(rest.size(), kAddressesPerRequest));
    auto result = [&](record::FieldVisitor& field) {
      std::vector<std::string> balances;
      field("balances", &balances);
      if (balances.size() != some.size()) field.fail("'balances' must have one for each address");
      for (const std::string& digits : balances)
        take_amount(field, "balances", digits, out.emplace_back());
    };
    const json arguments{{"addresses", std::vector<std::string>(some.begin(), some.end())},
                         {"height", at_height}};
    if (const Status asked = driver_.ask("balances", arguments, result); !asked)
      return asked.error();
  }
  return out;
}

Result<bool> DriverNode::has_block(const ChainPoint& point) {
  const Result<ListedBlock> block = ask_block(point.height);
  if (!block) return block.error();
  return block->hash == bitcoin::txid_to_hex(point.hash);
}

Status DriverNode::start_at(const ChainPoint& earlier) {
  const ChainPoint opened = std::exchange(start_, earlier);
  Status followed = follow(false);
  if (!followed) start_ = opened;
  return followed;
}

std::string DriverNode::hash_after(std::size_t count) const {
  return count == 0 ? bitcoin::txid_to_hex(start_.hash) : blocks_.at(count - 1).hash;
}

// From the tip backwards, so that each block is named by the one after it.
Status DriverNode::follow(bool reorganised) {
  if (Status stocked = restock_addresses(); !stocked) return stocked;
  const Result<Tip> tip = ask_tip();
  if (!tip) return tip.error();
  const auto lost = [this] {
    return driver_.fail(
        "no longer shows a block that it had shown. The node must keep its chain: do not kill it, "
        "and let nothing else reorganise it");
  };
  if (tip->height < start_.height) return lost();
  auto fork = static_cast<std::size_t>(tip->height - start_.height);
  if (fork > blocks_.size() + kMostNewBlocks)
    return driver_.fail("shows more than " + std::to_string(kMostNewBlocks) +
                        " new blocks at once");
  std::vector<ListedBlock> branch;
  for (std::string wanted = tip->hash; fork > blocks_.size() || hash_after(fork) != wanted;
       --fork) {
    if (fork == 0 || (fork <= blocks_.size() && !reorganised)) return lost();
    Result<ListedBlock> block = ask_block(start_.height + static_cast<std::int64_t>(fork));
    if (!block) return block.error();
    if (block->hash != wanted)
      return driver_.fail("gave a block " + std::to_string(block->height) +
                          " that is not the tip or the parent of the next one");
    wanted = block->parent;
    branch.push_back(std::move(block).value());
  }
  if (fork < blocks_.size() && !reorganised) return lost();
  std::ranges::reverse(branch);
  if (fork < blocks_.size() || !branch.empty()) take_branch(fork, std::move(branch));
  return {};
}

DriverNode::Sums DriverNode::keep(const std::string& txid,
                                  const std::vector<ListedTransfer>& transfers, std::string raw) {
  const auto [place, is_new] = places_.emplace(txid, shown_.size());
  if (is_new) shown_.push_back({txid, "", kMostOffers});
  if (!raw.empty()) shown_[place->second].raw = std::move(raw);
  shown_[place->second].is_withheld = false;
  Sums sums = sums_by_script(transfers);
  std::vector<Bytes>& scripts = scripts_[txid];
  for (const auto& [script, sum] : sums) {
    if (std::ranges::find(scripts, script) == scripts.end()) scripts.push_back(script);
  }
  // A transaction can fail in its block. Its time must then not count for a later payment.
  for (const Bytes& script : scripts) sums.try_emplace(script);
  return sums;
}

void DriverNode::count(const ListedBlock& block, bool is_there) {
  for (const ListedTransaction& tx : block.transactions) {
    is_there ? static_cast<void>(mined_.insert(tx.txid)) : static_cast<void>(mined_.erase(tx.txid));
    for (const auto& [script, sum] : sums_by_script(tx.transfers))
      is_there ? arrived_[script] += sum : arrived_[script] -= sum;
  }
}

void DriverNode::take_branch(std::size_t fork, std::vector<ListedBlock> branch) {
  const std::lock_guard lock(shared_);
  for (; blocks_.size() > fork; blocks_.pop_back()) count(blocks_.back(), false);
  for (ListedBlock& block : branch) {
    for (ListedTransaction& tx : block.transactions) {
      sightings_.fetched(tx.txid, keep(tx.txid, tx.transfers, std::exchange(tx.raw, {})),
                         runtime::monotonic_us());
    }
    count(block, true);
    blocks_.push_back(std::move(block));
  }
  in_mempool_.clear();
  height_ = start_.height + static_cast<std::int64_t>(blocks_.size());
}

// A blocked transaction pays nobody yet, so it does not meet a deadline.
Result<Txids> DriverNode::read_mempool(const std::function<bool()>& /*in_a_hurry*/) {
  const std::int64_t asked_us = runtime::monotonic_us();
  std::vector<PendingTransaction> pending;
  const Status asked = driver_.ask("pending", json::object(), [&](record::FieldVisitor& field) {
    field.nested_list("transactions", pending, record::kRequired);
  });
  if (!asked) return asked.error();
  const std::int64_t answered_us = runtime::monotonic_us();
  Txids ready;
  blocked_.clear();
  const std::lock_guard lock(shared_);
  in_mempool_.clear();
  for (PendingTransaction& tx : pending) {
    if (mined_.contains(tx.txid)) continue;
    const Sums sums = keep(tx.txid, tx.transfers, std::move(tx.raw));
    if (!(tx.blocked ? blocked_ : ready).insert(tx.txid).second || tx.blocked) continue;
    sightings_.fetched(tx.txid, sums, answered_us);
    for (const auto& [script, sum] : sums) in_mempool_[script] += sum;
  }
  sightings_.listed(ready, asked_us, answered_us);
  return ready;
}

bool DriverNode::has_blocked_payment(const Bytes& script) const {
  return std::ranges::any_of(blocked_, [&](const std::string& txid) {
    return std::ranges::count(scripts_of(txid), script) > 0;
  });
}

Result<ChainNode::Answers> DriverNode::answers(std::size_t fork) {
  if (const Status followed = follow(false); !followed) return followed.error();
  Result<Txids> mempool = read_mempool({});
  if (!mempool) return mempool.error();
  return Answers{hash_after(blocks_.size()), height(), std::move(mempool).value(),
                 mined_from(fork)};
}

Txids DriverNode::mined_from(std::size_t fork) const {
  Txids out;
  for (std::size_t i = fork; i < blocks_.size(); ++i) {
    for (const ListedTransaction& tx : blocks_[i].transactions) out.insert(tx.txid);
  }
  return out;
}

Txids DriverNode::unmined() const {
  Txids out;
  for (const Shown& one : shown_) {
    if (!mined_.contains(one.txid)) out.insert(one.txid);
  }
  return out;
}

Result<RecordedChain> DriverNode::recorded(const Txids& mempool) {
  std::vector<std::string> addresses = description_.chain.wallet;
  addresses.insert(addresses.end(), used_addresses_.begin(), used_addresses_.end());
  const Result<std::vector<Amount>> balances = ask_balances(addresses, height());
  if (!balances) return balances.error();
  RecordedChain out;
  out.start = start_;
  out.tip = listed_point(height(), hash_after(blocks_.size()));
  ChainListing& listing = out.listing.emplace(ChainListing{description_, blocks_});
  for (std::size_t i = 0; i < addresses.size(); ++i) {
    listing.balances.push_back(
        {addresses[i], i < opening_balances_.size() ? opening_balances_[i] : 0, (*balances)[i]});
  }
  for (const Shown& one : shown_) {
    if (mined_.contains(one.txid)) continue;
    const bool waits = mempool.contains(one.txid) || blocked_.contains(one.txid);
    (waits ? out.unmined : listing.dropped).push_back(one.txid);
  }
  return out;
}

// ---- standing in for the network ----

// One that the node refuses was replaced, or has lost its turn to another transaction.
void DriverNode::give_back(Txids& mempool) {
  for (Shown& one : shown_) {
    if (one.offers_left == 0 || one.is_withheld || one.raw.empty() || mined_.contains(one.txid) ||
        mempool.contains(one.txid) || blocked_.contains(one.txid))
      continue;
    const Status sent = driver_.ask("submit", {{"raw", one.raw}});
    if (!sent && sent.error().kind != ErrorKind::Refused) return;  // the node is down
    one.offers_left = sent ? one.offers_left - 1 : 0;
    if (sent) mempool.insert(one.txid);
  }
}

Status DriverNode::mark_dropped(const Txids& txids) {
  Status out;
  for (const std::string& txid : txids) {
    Shown& one = shown_[places_.at(txid)];
    one.offers_left = kMostOffers;
    one.is_withheld = false;
    if (!one.raw.empty() || operations_.empty()) continue;
    out = Error{ErrorKind::Refused, "the chain driver gave no `raw` for transaction " + txid +
                                        ", so it cannot be given back"};
  }
  return out;
}

void DriverNode::withhold(const std::string& txid) {
  shown_[places_.at(txid)].is_withheld = true;
  sightings_.forget(txid);
}

void DriverNode::retry_refused() {
  for (Shown& one : shown_) one.offers_left = kMostOffers;
}

// ---- changing the node ----

Status DriverNode::mine(std::uint32_t count) {
  return driver_.ask("mine", {{"count", count}});
}

Status DriverNode::empty_mempool(Mempools& seen) {
  Result<Txids> before = read_mempool({});
  if (!before) return before.error();
  seen.before = std::move(before).value();
  seen.before.insert(blocked_.begin(), blocked_.end());
  const std::vector<std::string> txids(seen.before.begin(), seen.before.end());
  if (Status evicted = driver_.ask("evict", {{"txids", txids}}); !evicted) return evicted;
  Result<Txids> after = read_mempool({});
  if (!after) return after.error();
  seen.after = std::move(after).value();
  return {};
}

Status DriverNode::replace_blocks(std::size_t fork) {
  return driver_.ask("reorganise", {{"depth", blocks_.size() - fork}});
}

Status DriverNode::hide_blocks(std::size_t /*fork*/, Mempools& /*seen*/) {
  return Error{ErrorKind::Refused, "a chain driver cannot make its node lag"};
}

// ---- any thread ----

Amount DriverNode::arrived(const Bytes& script) const {
  const std::lock_guard lock(shared_);
  return sum_for(arrived_, script);
}

Amount DriverNode::offered(const Bytes& script) const {
  const std::lock_guard lock(shared_);
  return sum_for(arrived_, script) + sum_for(in_mempool_, script);
}

std::int64_t DriverNode::height() const {
  const std::lock_guard lock(shared_);
  return height_;
}

bool DriverNode::in_block(const std::string& txid) const {
  const std::lock_guard lock(shared_);
  return mined_.contains(txid);
}

std::vector<Bytes> DriverNode::scripts_of(const std::string& txid) const {
  const std::lock_guard lock(shared_);
  return scripts_.contains(txid) ? scripts_.at(txid) : std::vector<Bytes>{};
}

}  // namespace roulette::chaos::workload::payments

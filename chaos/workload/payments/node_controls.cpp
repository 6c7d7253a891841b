// See node_controls.h.
//
// Bitcoin Core has no call that removes a transaction. It expires old transactions in
// LimitMempoolSize() (src/validation.cpp), which runs after a block was disconnected and, from
// version 26 on, after any package was submitted. So the node's clock is set forward for one call.
#include "chaos/workload/payments/node_controls.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <iterator>
#include <vector>

#include "common/bitcoin/address.h"
#include "common/bitcoin/script.h"
#include "common/crypto/hash.h"
#include "common/json/json.h"

namespace roulette::chaos::workload::payments {
namespace {

constexpr std::int64_t kExpiryJumpS = std::int64_t{366} * 24 * 3600;  // the default is 14 days
constexpr std::int64_t kMostClockDifferenceS = std::int64_t{24} * 3600;
constexpr std::uint32_t kRegtestBits = 0x207fffff;

std::int64_t wall_clock_us() {
  const auto since_1970 = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::microseconds>(since_1970).count();
}

json node_call(const char* method, const json& params = json::array()) {
  return {{"method", method}, {"params", params}};
}

void append_little_endian(Bytes& out, std::int64_t value, int bytes) {
  for (int i = 0; i < bytes; ++i) out.push_back(static_cast<std::uint8_t>(value >> (8 * i)));
}

bitcoin::Transaction spending(const bitcoin::OutPoint& coin, std::int64_t amount_sat) {
  bitcoin::Transaction out;
  out.inputs.push_back({coin, {}, bitcoin::kSequenceNoReplacement, {}});
  out.outputs.push_back({amount_sat, bitcoin::p2wpkh_script({})});
  return out;
}

Hash32 hash_of(const bitcoin::Transaction& transaction) {
  return crypto::sha256d(bitcoin::serialize_without_witness(transaction));
}

// A parent and its child. The node rejects both, because the parent spends no real coin.
json rejected_package() {
  const bitcoin::Transaction parent = spending({crypto::sha256(Bytes{}), 0}, 20'000);
  const bitcoin::Transaction child = spending({hash_of(parent), 0}, 10'000);
  return json::array({to_hex(bitcoin::serialize(parent)), to_hex(bitcoin::serialize(child))});
}

bitcoin::Transaction coinbase_at(std::int64_t height) {
  bitcoin::Transaction out = spending({Hash32{}, UINT32_MAX}, 0);
  Bytes& script = out.inputs.front().script_sig;
  if (height <= 16) {  // BIP 34, as the shortest script number
    script.push_back(static_cast<std::uint8_t>(0x50 + height));
  } else {
    int bytes = 1;
    while (height >> (8 * bytes - 1) != 0) ++bytes;
    script.push_back(static_cast<std::uint8_t>(bytes));
    append_little_endian(script, height, bytes);
  }
  script.push_back(8);  // so that no two of these blocks are the same
  append_little_endian(script, wall_clock_us(), 8);
  out.locktime = static_cast<std::uint32_t>(height - 1);  // BIP 54
  return out;
}

struct BlockHead {
  Hash32 hash{};
  std::int64_t height = 0, version = 0, time = 0;  // the time is valid for the next block too
};

// Mines an empty block on `head`, which then describes that block. Returns it in hex.
std::string mine_empty_block(BlockHead& head) {
  const bitcoin::Transaction coinbase = coinbase_at(++head.height);
  Bytes header;
  append_little_endian(header, head.version, 4);
  std::ranges::copy(head.hash, std::back_inserter(header));
  std::ranges::copy(hash_of(coinbase), std::back_inserter(header));
  append_little_endian(header, head.time++, 4);
  append_little_endian(header, kRegtestBits, 4);
  for (std::int64_t nonce = 0;; ++nonce) {  // every second hash is below the target
    Bytes block = header;
    append_little_endian(block, nonce, 4);
    head.hash = crypto::sha256d(block);
    if (head.hash.back() < 0x7f) return to_hex(block) + "01" + to_hex(bitcoin::serialize(coinbase));
  }
}

Result<BlockHead> head_of(NodeRpc& node, const json& hash) {
  const Result<json> header = node.ask("getblockheader", json::array({hash}));
  if (!header) return header.error();
  const auto parsed = bitcoin::txid_from_hex(header->value("hash", ""));
  if (!parsed) return Error{ErrorKind::Network, "getblockheader returned no hash"};
  const auto number = [&](const char* name) { return header->value(name, std::int64_t{0}); };
  return BlockHead{*parsed, number("height"), number("version"),
                   std::max(number("time"), number("mediantime") + 1)};
}

Result<BlockHead> tip_of(NodeRpc& node) {
  const Result<json> hash = node.ask("getbestblockhash", json::array());
  if (!hash) return hash.error();
  return head_of(node, *hash);
}

// No call reads a mock time, so it could not be restored. The run has just mined the tip.
Status check_clock(NodeRpc& node) {
  const Result<BlockHead> tip = tip_of(node);
  if (!tip) return tip.error();
  if (std::abs(tip->time - wall_clock_us() / 1'000'000) < kMostClockDifferenceS) return {};
  return Error{ErrorKind::Refused,
               "the node's clock differs from this machine's by more than a day, and this fault "
               "would reset it: start the node without a mock time"};
}

}  // namespace

// Nobody has the key of the address that gets the mined coins.
Status NodeControls::mine(std::uint32_t count) {
  const std::string address = bitcoin::address_from_script(bitcoin::p2wpkh_script({})).value();
  const Result<json> made = node_.ask("generatetoaddress", {count, address});
  return made ? Status{} : made.error();
}

Status NodeControls::empty_mempool(Mempools& seen) {
  return expire(json::array(), seen);
}

// One request: the calls of `first`, then `trigger` while the node's clock is set forward.
Status NodeControls::expire_by(const json& first, const json& trigger, Mempools& seen) {
  // Further each time: a transaction that arrives during one jump has that time in the mempool.
  const std::int64_t later = wall_clock_us() / 1'000'000 + kExpiryJumpS * (1 + expiries_++ % 50);
  json calls = json::array({node_call("getrawmempool")});
  for (const json& call : first) calls.push_back(call);
  const std::size_t listed = calls.size();
  for (const json& call :
       {node_call("getrawmempool"), node_call("setmocktime", json::array({later})), trigger,
        node_call("setmocktime", json::array({0})), node_call("getrawmempool"),
        node_call("syncwithvalidationinterfacequeue")})  // the wallet has heard of it
    calls.push_back(call);
  const Result<std::vector<Result<json>>> answers = node_.ask_all(calls);
  if (!answers) return answers.error();
  const auto mempool = [&](std::size_t at) {
    return answers->at(at) ? texts_in(*answers->at(at)) : Txids{};
  };
  seen.before.merge(mempool(0));
  seen.before.merge(mempool(listed));
  seen.after = mempool(listed + 4);
  for (std::size_t i = 0; i <= listed + 4; ++i) {
    if (i != listed + 2 && !answers->at(i)) return answers->at(i).error();
  }
  return {};
}

Status NodeControls::expire(const json& first, Mempools& seen) {
  if (Status clock = check_clock(node_); !clock) return clock;
  const json package = node_call("submitpackage", json::array({rejected_package()}));
  Status expired = expire_by(first, package, seen);
  const auto stayed = [&](const std::string& txid) { return seen.before.contains(txid); };
  if (!expired || std::ranges::none_of(seen.after, stayed)) return expired;
  // Version 25: an auxiliary block is connected and disconnected instead.
  Result<BlockHead> head = tip_of(node_);
  if (!head) return head.error();
  const json submit = node_call("submitblock", json::array({mine_empty_block(*head)}));
  const std::string hash = bitcoin::txid_to_hex(head->hash);
  marks_[hash] = head->height;
  return expire_by(json::array({submit}), node_call("invalidateblock", json::array({hash})), seen);
}

Status NodeControls::submit_branch(const std::string& parent, std::uint32_t count) {
  const Result<BlockHead> tip = tip_of(node_);
  Result<BlockHead> head = tip ? head_of(node_, parent) : tip;
  if (!head) return head.error();
  head->version = tip->version;
  head->time = tip->time;
  for (std::uint32_t i = 0; i < count; ++i) {
    const Result<json> answer = node_.ask("submitblock", json::array({mine_empty_block(*head)}));
    if (!answer) return answer.error();
    // BIP 22: "inconclusive" is a block that is not in the best chain yet.
    if (!answer->is_null() && *answer != "inconclusive")
      return Error{ErrorKind::Refused, "the node rejected a block: " + answer->dump(-1, ' ', true)};
  }
  return {};
}

Status NodeControls::hide_blocks(const std::string& first, Mempools& seen) {
  hidden_ = first;
  return expire(json::array({node_call("invalidateblock", json::array({first}))}), seen);
}

// A node that does not know the block, after a crash, has no mark on it either.
Status NodeControls::reconsider(const std::string& hash) {
  const Result<json> done = node_.ask("reconsiderblock", json::array({hash}));
  if (done) return {};
  const Result<json> tips = node_.ask("getchaintips", json::array());
  const Result<json> header = node_.ask("getblockheader", json::array({hash}));
  if (tips && !header && header.error().kind == ErrorKind::Refused) return {};
  return done.error();
}

Status NodeControls::show_blocks() {
  if (Status shown = hidden_.empty() ? Status{} : reconsider(hidden_); !shown) return shown;
  hidden_.clear();
  return {};
}

Status NodeControls::clear_marks(std::int64_t height) {
  for (auto mark = marks_.begin(); mark != marks_.end();) {
    const bool due = mark->second < height;
    if (Status cleared = due ? reconsider(mark->first) : Status{}; !cleared) return cleared;
    mark = due ? marks_.erase(mark) : std::next(mark);
  }
  return {};
}

}  // namespace roulette::chaos::workload::payments

// See funding.h.
#include "chaos/workload/payments/funding.h"

#include <algorithm>
#include <string>
#include <vector>

#include "chaos/base/text/words.h"
#include "chaos/workload/client/value_source.h"
#include "chaos/workload/payments/node_controls.h"
#include "chaos/workload/payments/wallet_addresses.h"

namespace roulette::chaos::workload::payments {
namespace {

constexpr std::uint32_t kFundedCoins = 20;  // so that several payments can be made at once
constexpr std::uint32_t kCoinbaseMaturity = 100;
constexpr std::uint32_t kFundingBlocksAtOnce = 10;  // an answer has to come in time

bool has_spendable_coins(const json& balances) {
  for (const char* owner : {"/mine", "/watchonly"}) {
    for (const char* state : {"/trusted", "/untrusted_pending"}) {
      if (balances.value(json::json_pointer(std::string(owner) + state), 0.0) > 0) return true;
    }
  }
  return false;
}

// A wallet without keys refuses to give an address, and pays nobody.
Result<std::vector<std::string>> addresses_of_empty_wallets(runtime::EventLoop& loop,
                                                            const ChainPlan& chain) {
  const Result<json> wallets = NodeRpc(loop, chain).ask("listwallets", json::array());
  std::vector<std::string> out;
  if (!wallets && wallets.error().kind == ErrorKind::Refused) return out;  // -disablewallet
  if (!wallets) return wallets.error();
  for (const std::string& name : texts_in(*wallets)) {
    ChainPlan place = chain;
    place.rpc = wallet_url(chain.rpc, name);
    NodeRpc wallet(loop, place);
    const Result<json> balances = wallet.ask("getbalances", json::array());
    if (!balances) return balances.error();
    if (has_spendable_coins(*balances)) continue;
    const Result<json> address = wallet.ask("getnewaddress", json::array());
    if (!address && address.error().kind != ErrorKind::Refused) return address.error();
    if (address) out.push_back(address->text());
  }
  return out;
}

Result<std::vector<std::string>> empty_addresses(NodeRpc& node,
                                                 const std::vector<std::string>& addresses) {
  std::vector<std::string> out;
  for (const std::string& address : addresses) {
    const Result<json> coins =
        node.ask("scantxoutset", json::array({"start", json::array({"addr(" + address + ")"})}));
    if (!coins) return coins.error();
    if (coins->value("unspents", json::array()).empty()) out.push_back(address);
  }
  return out;
}

}  // namespace

Result<bool> fund_service(const ChainPlan& chain) try {
  std::vector<std::string> addresses = chain.funded_addresses;
  if (chain.funded_source) {
    const Result<std::string> read = value_at_source(*chain.funded_source);
    if (!read) return read.error().with_context("`chain.fund`");
    if (read->empty() || !std::ranges::all_of(*read, is_alphanumeric))
      return Error{ErrorKind::Preflight,
                   "`chain.fund`: its `url` returned no address: name its place with `field`"};
    addresses.push_back(*read);
  }
  runtime::EventLoop loop;
  NodeRpc node(loop, chain);
  const auto empty = chain.funds_wallets ? addresses_of_empty_wallets(loop, chain)
                                         : empty_addresses(node, addresses);
  if (!empty) return empty.error().with_context("`chain.fund`");
  if (empty->empty()) return false;
  for (const std::string& address : *empty) {
    const Result<json> mined = node.ask("generatetoaddress", json::array({kFundedCoins, address}));
    if (!mined) return mined.error().with_context("`chain.fund`");
  }
  for (std::uint32_t done = 0; done < kCoinbaseMaturity; done += kFundingBlocksAtOnce) {
    if (const Status mined = NodeControls(node).mine(kFundingBlocksAtOnce); !mined)
      return mined.error().with_context("`chain.fund`");
  }
  return true;
} catch (const json::exception& error) {
  return Error{ErrorKind::Corrupt, std::string("`chain.fund`: the node's answer: ") + error.what()};
}

}  // namespace roulette::chaos::workload::payments

// See wallet_addresses.h.
#include "chaos/workload/payments/wallet_addresses.h"

#include <algorithm>
#include <utility>

#include "chaos/base/http/filled_request.h"
#include "common/base/json_text.h"
#include "common/json/json.h"

namespace roulette::chaos::workload::payments {
namespace {

constexpr std::uint32_t kAddressesAtOnce = 500;
constexpr std::size_t kMostWallets = 16;  // that are searched for the one that pays

bool is_set(const json& object, const char* key) {
  return object.contains(key) && object.at(key) == true;
}

// A descriptor with several paths (BIP 389) gives a list for each.
void keep_wanted(const json& addresses, const Addresses& wanted, Addresses& out) {
  if (addresses.is_string() && wanted.contains(addresses.text())) out.insert(addresses.text());
  if (!addresses.is_array()) return;
  for (const json& one : addresses) keep_wanted(one, wanted, out);
}

}  // namespace

std::string wallet_url(const std::string& rpc, const std::string& name) {
  const std::size_t query = std::min(rpc.find('?'), rpc.size());
  const std::size_t path = std::min(rpc.find('/', rpc.find("://") + 3), query);
  std::string out = rpc.substr(0, std::min(rpc.find("/wallet/", path), query));
  if (out.ends_with('/')) out.pop_back();
  return out + "/wallet/" + percent_encoded(name) + rpc.substr(query);
}

Result<Addresses> WalletAddresses::in_wallet(const std::string& name, const Addresses& wanted) {
  ChainPlan place = plan_.chain;
  place.rpc = wallet_url(place.rpc, name);
  NodeRpc wallet(loop_, place);
  Addresses out;
  for (auto next = wanted.begin(); next != wanted.end();) {
    auto asked = next;
    json calls = json::array();
    for (; next != wanted.end() && calls.size() < kAddressesAtOnce; ++next)
      calls.push_back(json{{"method", "getaddressinfo"}, {"params", json::array({*next})}});
    const auto answers = wallet.ask_all(std::move(calls));
    if (!answers) return answers.error();
    for (const Result<json>& info : *answers) {
      if (!info) return info.error();
      if (is_set(*info, "ismine") || is_set(*info, "iswatchonly")) out.insert(*asked);
      ++asked;
    }
  }
  return out;
}

Status WalletAddresses::derive(const std::string& given, std::uint32_t range,
                               const Addresses& wanted, Addresses& out) {
  const bool is_address = given.find('(') == std::string::npos;
  const std::string text = is_address ? "addr(" + given + ")" : given;
  const Result<json> info = node_.ask("getdescriptorinfo", json::array({text}));
  if (!info) return info.error();
  const std::string descriptor =
      text.substr(0, text.find('#')) + "#" + string_member(*info, "checksum");
  const bool is_ranged = is_set(*info, "isrange");
  for (std::uint32_t from = 0; from < (is_ranged ? range : 1); from += kAddressesAtOnce) {
    json params = json::array({descriptor});
    if (is_ranged)
      params.push_back(json::array({from, std::min(from + kAddressesAtOnce, range) - 1}));
    const Result<json> addresses = node_.ask("deriveaddresses", params);
    if (!addresses) return addresses.error();
    keep_wanted(*addresses, wanted, out);
  }
  return {};
}

Result<Addresses> WalletAddresses::derived(const std::vector<std::string>& descriptors,
                                           std::uint32_t range, const Addresses& wanted) {
  Addresses out;
  for (std::size_t i = 0; i < descriptors.size(); ++i) {
    if (const Status found = derive(descriptors[i], range, wanted, out); !found)
      return found.error().with_context("entry " + std::to_string(i + 1));
  }
  return out;
}

Status WalletAddresses::check_descriptors() {
  const WalletPlan& wallet = plan_.payment.wallet;
  for (const auto& [key, list] : {std::pair{"descriptors", &wallet.descriptors},
                                  std::pair{"destinations", &wallet.destinations}}) {
    const Result<Addresses> found = derived(*list, 1, {});
    if (found) continue;
    return Error{ErrorKind::Preflight, std::string("payment.wallet.") + key + ": " +
                                           found.error().message +
                                           ". Give a regtest address or a descriptor that has one"};
  }
  return {};
}

Result<Addresses> WalletAddresses::own(const Addresses& wanted, const Addresses& payers) {
  const WalletPlan& wallet = plan_.payment.wallet;
  if (wallet.name) return in_wallet(*wallet.name, wanted);
  if (wallet.use() != WalletUse::Unnamed) return derived(wallet.descriptors, wallet.range, wanted);
  const Result<json> listed = node_.ask("listwallets", json::array());
  if (!listed) return listed.error();
  const std::set<std::string> names = texts_in(*listed);
  if (names.size() > kMostWallets)
    return Error{ErrorKind::Refused,
                 "the node has more than " + std::to_string(kMostWallets) + " wallets"};
  Addresses out;
  for (const std::string& name : names) {
    Result<Addresses> found = in_wallet(name, wanted);
    if (!found) return found;
    const auto is_own = [&](const std::string& payer) { return found->contains(payer); };
    if (std::ranges::any_of(payers, is_own)) out.merge(*found);
  }
  return out;
}

Result<Addresses> WalletAddresses::declared(const Addresses& wanted) {
  return derived(plan_.payment.wallet.destinations, plan_.payment.wallet.range, wanted);
}

}  // namespace roulette::chaos::workload::payments

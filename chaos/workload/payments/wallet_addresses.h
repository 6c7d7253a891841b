// Which addresses are the wallet's own, by the word of the node.
//
// Invariant: it only reads. It imports nothing into the node, and loads no wallet.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "chaos/workload/payments/node_rpc.h"

namespace roulette::chaos::workload::payments {

using Addresses = std::set<std::string>;

class WalletAddresses {
 public:
  explicit WalletAddresses(const PayoutPlan& plan) : plan_(plan) {}

  // Whether the node can derive addresses from each descriptor and destination of the file.
  [[nodiscard]] Status check_descriptors();
  // Those of `wanted` that belong to the named wallet. Without one, those of each wallet of the
  // node that has one of `payers`, the addresses whose coins paid an order.
  [[nodiscard]] Result<Addresses> own(const Addresses& wanted, const Addresses& payers);
  // Those of `wanted` that `destinations` lists.
  [[nodiscard]] Result<Addresses> declared(const Addresses& wanted);

  [[nodiscard]] NodeRpc& node() { return node_; }

 private:
  [[nodiscard]] Result<Addresses> in_wallet(const std::string& name, const Addresses& wanted);
  [[nodiscard]] Result<Addresses> derived(const std::vector<std::string>& descriptors,
                                          std::uint32_t range, const Addresses& wanted);
  [[nodiscard]] Status derive(const std::string& given, std::uint32_t range,
                              const Addresses& wanted, Addresses& out);

  const PayoutPlan& plan_;
  runtime::EventLoop loop_;
  NodeRpc node_{loop_, plan_.chain};
};

// The URL for the calls of one wallet. `rpc` may already name another.
[[nodiscard]] std::string wallet_url(const std::string& rpc, const std::string& name);

}  // namespace roulette::chaos::workload::payments

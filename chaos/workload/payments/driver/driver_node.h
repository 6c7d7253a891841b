// The node of any other chain than Bitcoin's, through a chain driver.
//
// Invariant: the kept blocks are one chain from `start` on. A block that does not fit, or that is
// gone without a fault of the run, is a failure: no chain is exported after it. The run, not the
// driver, keeps transactions and gives them back.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "chaos/workload/payments/chain_node.h"
#include "chaos/workload/payments/driver/chain_driver.h"
#include "chaos/workload/payments/payment_plan.h"

namespace roulette::chaos::workload::payments {

class DriverNode final : public ChainNode {
 public:
  // Starts the driver, and waits up to `limit` for its node. Refused where the driver refuses it.
  [[nodiscard]] static Result<std::unique_ptr<DriverNode>> open(const PayoutPlan& plan,
                                                                std::uint64_t seed,
                                                                const std::string& log,
                                                                Duration limit);

  // Whether the driver has the operations that these faults need.
  [[nodiscard]] Status check_faults(const std::vector<experiment::FaultRule>& faults) const;
  [[nodiscard]] const std::string& network() const { return description_.chain.network; }
  [[nodiscard]] std::size_t decimals() const { return decimals_; }

  // Any thread. follow() keeps a stock of addresses, so that no order waits for the driver.
  [[nodiscard]] bool has_addresses() const;
  // An empty stock is a failure, and gives a text that no service takes for an address.
  [[nodiscard]] std::string take_address();

  runtime::EventLoop& loop() override { return loop_; }
  Result<bool> has_block(const ChainPoint& point) override;
  Status start_at(const ChainPoint& earlier) override;
  Status follow(bool reorganised) override;
  Result<Txids> read_mempool(const std::function<bool()>& in_a_hurry) override;
  bool has_blocked_payment(const Bytes& script) const override;
  Result<Answers> answers(std::size_t fork) override;
  std::size_t block_count() const override { return blocks_.size(); }
  Txids mined_from(std::size_t fork) const override;
  Txids unmined() const override;
  const Sightings& sightings() const override { return sightings_; }
  Result<RecordedChain> recorded(const Txids& mempool) override;

  void give_back(Txids& mempool) override;
  Status mark_dropped(const Txids& txids) override;
  void withhold(const std::string& txid) override;
  void retry_refused() override;

  Status mine(std::uint32_t count) override;
  Status empty_mempool(Mempools& seen) override;
  Status replace_blocks(std::size_t fork) override;
  Status hide_blocks(std::size_t fork, Mempools& seen) override;

  const ChainPoint& start() const override { return start_; }
  Bytes script_of(const std::string& address) const override { return listed_script(address); }
  Amount arrived(const Bytes& script) const override;
  Amount offered(const Bytes& script) const override;
  std::int64_t height() const override;
  bool in_block(const std::string& txid) const override;
  std::vector<Bytes> scripts_of(const std::string& txid) const override;
  std::string failure() const override { return driver_.failure(); }

 private:
  using Sums = std::map<Bytes, Amount>;  // by script
  struct Tip {
    std::int64_t height = 0;
    std::string hash;
  };
  struct Shown {
    std::string txid, raw;
    int offers_left = 0;  // times that it may still be given back
    bool is_withheld = false;
  };

  explicit DriverNode(std::uint64_t seed) : seed_(seed) {}
  [[nodiscard]] Status describe(const PayoutPlan& plan);
  [[nodiscard]] Result<Tip> ask_tip();
  [[nodiscard]] Result<ListedBlock> ask_block(std::int64_t at_height);
  [[nodiscard]] Result<std::vector<Amount>> ask_balances(const std::vector<std::string>& addresses,
                                                         std::int64_t at_height);
  [[nodiscard]] Status restock_addresses();
  // The hash of the last of so many kept blocks.
  [[nodiscard]] std::string hash_after(std::size_t count) const;
  void take_branch(std::size_t fork, std::vector<ListedBlock> branch);
  // Both with `shared_` locked.
  Sums keep(const std::string& txid, const std::vector<ListedTransfer>& transfers, std::string raw);
  void count(const ListedBlock& block, bool is_there);

  const std::uint64_t seed_;
  runtime::EventLoop loop_;
  ChainDriver driver_{loop_};
  DriverLine description_;
  std::size_t decimals_ = 0;
  std::vector<std::string> operations_;   // the optional ones that it has
  std::vector<Amount> opening_balances_;  // of the wallet
  ChainPoint start_;
  std::vector<ListedBlock> blocks_;
  Sightings sightings_;
  std::vector<Shown> shown_;                   // every transaction, in the order in which it came
  std::map<std::string, std::size_t> places_;  // in `shown_`
  Txids blocked_;                              // at the node, but waiting for another transaction
  std::set<std::string> made_addresses_;

  mutable std::mutex shared_;  // for changes of the rest, and for reading it on another thread
  std::deque<std::string> stock_;
  std::vector<std::string> used_addresses_;
  Txids mined_;
  Sums arrived_, in_mempool_;
  std::map<std::string, std::vector<Bytes>> scripts_;
  std::int64_t height_ = 0;
};

}  // namespace roulette::chaos::workload::payments

// A chain of real blocks for tests of who was paid: transactions go in, raw blocks come out.
//
// Invariant: every block parses, follows the one before it, commits to its transactions and has
// regtest's proof of work. The amounts of inputs are nobody's business here.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "chaos/workload/payments/judge/payment_records.h"
#include "common/bitcoin/transaction.h"

namespace roulette::test {

[[nodiscard]] std::string test_address(std::uint64_t number);

class TestChain {
 public:
  // A transaction that no other one equals.
  [[nodiscard]] bitcoin::Transaction pay(
      const std::vector<chaos::workload::payments::Order>& outputs);
  void mine(const std::vector<bitcoin::Transaction>& transactions);
  // Takes the newest blocks back; what they held is returned, oldest first.
  [[nodiscard]] std::vector<bitcoin::Transaction> unmine(std::size_t blocks);
  [[nodiscard]] std::size_t size() const { return blocks_.size(); }
  [[nodiscard]] chaos::workload::payments::RecordedChain chain() const;

 private:
  struct Mined {
    Bytes raw;
    Hash32 hash{};
    std::vector<bitcoin::Transaction> transactions;
  };
  std::uint64_t drawn_ = 0;
  std::vector<Mined> blocks_;
};

}  // namespace roulette::test

// The customers of a run: it reads their balances before their first order and after the last one,
// and charges each order of the load to one of them.
//
// Invariant: the load never asks for more than a customer has, so it provokes no refusal. Nothing
// here compares a balance with the chain: balance_rules.h does that from the records.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "chaos/record/record_writer.h"
#include "chaos/workload/payments/customers/customer_client.h"

namespace roulette::chaos::workload::payments {

class Customers final : public Generator {
 public:
  struct Setting {
    const CustomerPlan& plan;
    ServiceClient& service;  // of the payments
    Generator& orders;
    std::size_t decimals;
    Amount largest_order;
    std::uint64_t seed;
    std::string run_dir, series_dir;  // the second is empty outside a series
  };
  Customers(runtime::EventLoop& loop, Setting setting);

  // Runs the loop until the customers of the load have their opening balances.
  [[nodiscard]] Status open();
  // Whether a customer can pay for one more order of the load.
  [[nodiscard]] bool has_funds() const;
  // A new customer with exactly these funds, to whom the load charges nothing. `done` gets its id.
  void add_raced(const Amount& funds, const std::function<void(Result<std::string>)>& done);
  // Records the balance of a customer with an open order, if the file says that it is `available`.
  void watch(const std::string& id);
  // Likewise for all that the load charges, once a second: an order need not be known to be open.
  void watch_payers();
  // After the load, again and again: whether no order has been open for `settles_within_s`.
  [[nodiscard]] bool has_settled(bool orders_ended);
  // Runs the loop. A balance that cannot be read is recorded as such.
  void read_closing_balances();
  // `unsettled`: the customers that have an order which may still change their balance.
  [[nodiscard]] Status close(const std::set<std::string>& unsettled);

  [[nodiscard]] static RecordFields charged_to(const std::string& customer, RecordFields payload);
  [[nodiscard]] RecordFields next(std::uint64_t number, experiment::Prng& prng) override;
  [[nodiscard]] RecordFields repeated(std::uint64_t number, const RecordFields& payload) override;
  [[nodiscard]] RecordFields conflicting(const RecordFields& payload) override;
  [[nodiscard]] std::vector<std::string> marks(const RecordFields& payload) const override {
    return setting_.orders.marks(payload);
  }
  [[nodiscard]] std::span<const std::string_view> states() const override {
    return setting_.orders.states();
  }

 private:
  struct Customer {
    OpeningLine opening;
    std::optional<Balance> closing = {};
    bool ends_held = false;
  };
  struct Payer {
    std::string id;
    std::int64_t orders_left = 0;  // that its balance covers, at the largest amount
  };
  using Read = std::function<void(const BalanceReading&, bool is_unknown, Instant asked)>;
  using Created = std::function<void(Result<std::string>)>;

  [[nodiscard]] std::string new_name();
  void later(std::function<void()> retry);
  void read(const std::string& id, Instant limit, const std::optional<Balance>& wanted, Read done);
  void create(const Amount& funds, bool raced, Instant limit, const Created& done);
  void add(OpeningLine opening);
  void add_payer(const std::string& id, const Amount& funds);
  [[nodiscard]] Status open_listed(const std::string& id, const std::vector<OpeningLine>& left);
  [[nodiscard]] Status open_created();
  void open_earlier(const std::vector<OpeningLine>& left);
  void each_at_once(std::size_t count,
                    const std::function<void(std::size_t, std::function<void()>)>& start);
  [[nodiscard]] Status leave(const std::set<std::string>& unsettled) const;

  runtime::EventLoop& loop_;
  const Setting setting_;
  const Amount largest_charge_;
  CustomerClient client_;
  record::RecordWriter file_;
  std::deque<Customer> customers_;
  std::vector<Payer> payers_;
  std::set<std::string> watched_;  // whose balance is being read
  std::size_t next_payer_ = 0;
  std::uint64_t names_ = 0;
  Instant next_watch_;
  std::optional<Instant> ended_;
  bool is_closing_ = false;
  std::vector<std::function<void()>> retries_;
  runtime::Timer retry_timer_;
};

}  // namespace roulette::chaos::workload::payments

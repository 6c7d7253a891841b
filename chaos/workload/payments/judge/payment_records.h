// What a run on a payout service recorded: orders, requests, answers, faults and the chain.
//
// Invariant: nothing here is judged (payment_facts.h). Times are microseconds of one clock; amounts
// are in the chain's smallest unit.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "chaos/judge/absence.h"
#include "chaos/judge/deadlines.h"
#include "chaos/judge/finding.h"
#include "chaos/judge/witness_replies.h"
#include "chaos/workload/payments/judge/payment_files.h"
#include "chaos/workload/payments/judge/transactions.h"
#include "common/base/bytes.h"
#include "common/base/result.h"

namespace roulette::chaos::workload::payments {

// What the file says of the wallet that the service pays from. A shared one also pays others.
enum class WalletUse : std::uint8_t { Unnamed, Named, Shared };

// What the experiment file says of payments.
struct Terms {
  std::uint32_t confirmations = 1;             // blocks that a payment needs, its own included
  std::optional<std::int64_t> paid_within_us;  // without it nothing unpaid can be called lost
  Amount fee_from_amount = {};                 // most that the service may keep back of an amount
  bool asks_status = false;                    // and so it has to say something
  std::optional<std::uint32_t> success_percent = {};  // of the orders outside faults, at least
  WalletUse wallet = WalletUse::Unnamed;
  std::optional<Amount> max_fee = {};                 // of one transaction
  std::optional<std::int64_t> wait_for_open_us = {};  // for an order without a deadline
};

// One payment that we want. Its address is fresh, so whatever reaches it is for this order.
struct Order {
  std::string id, address;
  Amount amount = {};
  std::string customer = {};  // whom it is charged to, if the file has `customers`
};

// One request for an order's payment. No answer, or one that says neither yes nor no, is
// Unanswered; NotSent never left us, so it says nothing about the order.
enum class AttemptOutcome : std::uint8_t { Accepted, Refused, Unanswered, NotSent };
struct Attempt {
  std::string order;
  AttemptOutcome outcome = AttemptOutcome::Unanswered;
  std::int64_t sent_us = 0, ended_us = 0;
  std::string error = {};  // the service's own words, or why no answer came
  std::string endpoint = {};
};

enum class PaymentStatus : std::uint8_t { Paid, Failed, Open };
inline constexpr PaymentStatus kPaymentStatuses[] = {PaymentStatus::Paid, PaymentStatus::Failed,
                                                     PaymentStatus::Open};
[[nodiscard]] const char* payment_status_name(PaymentStatus status);  // "paid", ...
struct StatusAnswer {
  std::string order;
  PaymentStatus reported = PaymentStatus::Open;
  std::int64_t at_us = 0;
};

struct JudgedFault {
  std::optional<judge::Finding> unproven;  // nothing: injected, with its proof
  std::int64_t at_us = 0;
  bool fired = true;
  bool stays_down = false;                   // its victim was not meant to return
  std::vector<std::string> taken_back = {};  // the orders whose payments it took from the node
};

struct ChainPoint {
  std::int64_t height = 0;
  Hash32 hash{};  // internal byte order
};
// A time in which the run mined nothing, and the height of the chain at both of its ends.
struct MiningHold {
  std::int64_t from_us = 0, until_us = 0;
  std::int64_t from_height = 0, until_height = 0;
};
[[nodiscard]] std::int64_t held_between(const std::vector<MiningHold>& holds, std::int64_t from_us,
                                        std::int64_t until_us);

// Every block of the active chain after `start`, which precedes the first order, up to `tip`.
struct RecordedChain {
  ChainPoint start, tip;
  std::vector<Bytes> blocks;
  std::vector<std::string> unmined;  // txids that waited for a block when the chain was exported
  std::vector<MiningHold> holds;     // in the order of time
  std::optional<ChainListing> listing = {};  // of a chain driver, in place of `blocks`
  std::vector<std::uint32_t> lines = {};     // of each block in its record

  // What stands for an address in a transaction: its output script, or a driver's address itself.
  [[nodiscard]] Result<Bytes> script_of(const std::string& address) const;
  // The address as a transfer has it.
  [[nodiscard]] Result<std::string> spelling_of(const std::string& address) const;
  // "1500 sat", "1500 wei"
  [[nodiscard]] std::string in_words(const Amount& amount) const;
  // Satoshi are the number `sat_name`. Any other amount is the text `name`, with a `unit`.
  void add_amount(judge::Finding& finding, const char* sat_name, const char* name,
                  const Amount& amount) const;
};

// The node did not have something at the first time, and had it at the second.
struct Sighting {
  std::int64_t absent_us = 0, seen_us = 0;
};

// The node had lost an order's payment by `gone_us`, and later got another one.
struct Lapse {
  std::int64_t gone_us = 0;
  Sighting back = {};
};

// What the node said of a transaction in a block, beyond its bytes.
struct TransactionFacts {
  std::int64_t seen_us = 0;
  std::optional<std::int64_t> spent_sat = {};  // the sum of its inputs
  // The wallet is the named one, or else those of the node that paid an order.
  bool from_wallet = false;
  std::vector<std::int64_t> own = {}, declared = {};  // outputs to it, and to `destinations`
};

struct NodeFacts {
  std::map<std::string, Sighting> arrivals;              // of each order's payment, by its id
  std::map<std::string, TransactionFacts> transactions;  // by txid
  std::vector<EarlierOrder> earlier;  // the orders of the series' earlier runs that the blocks pay
  std::uint64_t earlier_compared = 0;
  std::vector<EarlierSignature> earlier_signatures = {};
  std::set<std::string> forgotten = {};                   // orders: see ForgottenLine
  std::map<std::string, std::vector<Lapse>> lapses = {};  // by the id of the order
  std::optional<UsualCoins> usual = {};
  judge::WitnessReplies replies = {};
};

struct Payments {
  std::vector<Order> orders;
  std::vector<Attempt> attempts;
  std::vector<StatusAnswer> statuses;  // in the order of their times
  std::vector<judge::Absence> absences;
  std::vector<JudgedFault> faults;
  RecordedChain chain;
  std::int64_t end_us = 0;              // when the chain was exported
  std::vector<judge::Finding> defects;  // of the records that all this was read from
  std::optional<NodeFacts> node;        // records of earlier releases do not have them
  judge::Deadlines deadlines;
  std::vector<ChainTransaction> broadcasts;  // that a tap saw
  std::uint64_t unread_broadcasts = 0;       // too large or malformed
};

// When the first fault was injected; nothing in a run without one.
[[nodiscard]] std::optional<std::int64_t> first_fault_us(const Payments& payments);

// Keeps the first doubt with each code, and adds the others to its `count`.
void count_doubt(std::vector<judge::Finding>& doubts, judge::Finding doubt);

}  // namespace roulette::chaos::workload::payments

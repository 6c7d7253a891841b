// Who was paid, and by whose word: orders, requests and answers held against the blocks of a chain.
//
// Invariant: one pure function. What is missing, damaged or undecided is a doubt and can never
// become `pass`; a finding is something that the blocks show. Counted is what reached an address,
// not transactions: a batch that pays twice and a second transaction are one rule. Times are
// microseconds of one clock; amounts are in the chain's smallest unit.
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
#include "chaos/judge/rules.h"
#include "chaos/judge/witness_replies.h"
#include "chaos/workload/payments/judge/payment_files.h"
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
  std::uint32_t paid_after_faults = 1;  // least payments asked for and made after the last fault
  bool asks_status = false;             // and so it has to say something
  judge::RulesVersion rules = judge::kCurrentRules;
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

  // What stands for an address in a transaction: its output script, or a driver's address itself.
  [[nodiscard]] Result<Bytes> script_of(const std::string& address) const;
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
};

// When the first fault was injected; nothing in a run without one.
[[nodiscard]] std::optional<std::int64_t> first_fault_us(const Payments& payments);

enum class Wrong : std::uint8_t {
  PaidTwice,
  Lost,                   // accepted, or reported as paid, and nothing arrived in time
  RefusedAndPaid,         // a customer who retries after the rejection is paid twice
  PaidButReportedFailed,  // the next double payment
  OtherAmount,
  NotBackInTime,
  PaidThenReportedFailed,  // it was never paid, and no fault of the chain took a payment back
  Late,
};
[[nodiscard]] const char* wrong_name(Wrong rule);  // "paid-twice", ...

struct Arrival {            // an output to an order's address
  std::string txid, block;  // as people write them
  std::uint32_t vout = 0;
  Amount amount = {};
  std::int64_t height = 0;
};

struct PaymentFinding {
  Wrong rule = Wrong::PaidTwice;
  std::string order, address;  // of a payment
  std::string part;            // of NotBackInTime
  Amount asked = {}, paid = {};
  std::vector<Arrival> arrivals;
  judge::Finding stated;  // all of it, for the verdict
};

// Each order ends in exactly one of these.
enum class OrderState : std::uint8_t {
  Paid,       // once, and in time as far as the file sets a deadline
  MaybeLate,  // paid once, and the records do not show whether in time
  Late,
  Refused,
  Failed,   // by its status
  NotSent,  // no request reached the service
  Open,
  Wrong,  // a finding says how
};

struct OrderAccount {
  OrderState state = OrderState::Open;
  // From its first request until its payment, refusal or failure was seen. Nothing without a
  // request.
  std::optional<judge::Interval> pending = {};
};

enum class Ruling : std::uint8_t { Pass, Fail, Inconclusive };
struct Judgement {
  Ruling ruling = Ruling::Inconclusive;
  std::vector<PaymentFinding> findings;  // each makes it fail
  std::vector<judge::Finding> doubts;    // each makes it inconclusive where nothing was found
  std::uint64_t orders = 0, paid = 0, refused = 0, failed = 0, unresolved = 0;
  std::uint64_t paid_after_faults = 0;
  std::set<std::int64_t> paid_requested_us;  // when each paid order was first sent
  // In the order of Payments::orders. Empty if the records are too damaged to be judged.
  std::vector<OrderAccount> accounts;
};

[[nodiscard]] Judgement judge_payments(const Payments& payments, const Terms& terms);

}  // namespace roulette::chaos::workload::payments

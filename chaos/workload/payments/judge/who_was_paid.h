// Who was paid, and by whose word: orders, requests and answers held against the blocks of a chain.
//
// Invariant: one pure function. What is missing, damaged or undecided is a doubt and can never
// become `pass`; a finding is something that the blocks show. Counted is what reached an address,
// not transactions: a batch that pays twice and a second transaction are one rule. Times are
// microseconds of one clock; amounts are satoshi.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "chaos/judge/absence.h"
#include "chaos/judge/finding.h"
#include "chaos/judge/rules.h"
#include "common/base/bytes.h"

namespace roulette::chaos::workload::payments {

// What the experiment file says of payments.
struct Terms {
  std::uint32_t confirmations = 1;             // blocks that a payment needs, its own included
  std::optional<std::int64_t> paid_within_us;  // without it nothing unpaid can be called lost
  std::int64_t fee_from_amount_sat = 0;        // most that the service may keep back of an amount
  std::uint32_t paid_after_faults = 1;  // least payments asked for and made after the last fault
  bool asks_status = false;             // and so it has to say something
  judge::RulesVersion rules = judge::kCurrentRules;
};

// One payment that we want. Its address is fresh, so whatever reaches it is for this order.
struct Order {
  std::string id, address;
  std::int64_t amount_sat = 0;
};

// One request for an order's payment. No answer, or one that says neither yes nor no, is
// Unanswered; NotSent never left us, so it says nothing about the order.
enum class AttemptOutcome : std::uint8_t { Accepted, Refused, Unanswered, NotSent };
struct Attempt {
  std::string order;
  AttemptOutcome outcome = AttemptOutcome::Unanswered;
  std::int64_t sent_us = 0, ended_us = 0;
  std::string error = {};  // the service's own words, or why no answer came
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

// Every block of the active chain behind `start` (the tip before the first order), up to `tip`.
struct RecordedChain {
  ChainPoint start, tip;
  std::vector<Bytes> blocks;
  std::vector<std::string> unmined;  // txids that waited for a block when the chain was exported
  std::vector<MiningHold> holds;     // in the order of time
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
};

enum class Wrong : std::uint8_t {
  PaidTwice,
  Lost,                   // accepted, or told as paid, and nothing arrived in time
  RefusedAndPaid,         // whoever was refused asks elsewhere, and is paid twice
  PaidButReportedFailed,  // the next double payment
  OtherAmount,
  NotBackInTime,
};
inline constexpr Wrong kWrongs[] = {Wrong::PaidTwice,      Wrong::Lost,
                                    Wrong::RefusedAndPaid, Wrong::PaidButReportedFailed,
                                    Wrong::OtherAmount,    Wrong::NotBackInTime};
[[nodiscard]] const char* wrong_name(Wrong rule);  // "paid-twice", ...

struct Arrival {            // an output to an order's address
  std::string txid, block;  // as people write them
  std::uint32_t vout = 0;
  std::int64_t amount_sat = 0, height = 0;
};

struct PaymentFinding {
  Wrong rule = Wrong::PaidTwice;
  std::string order, address;  // of a payment
  std::string part;            // of NotBackInTime
  std::int64_t asked_sat = 0, paid_sat = 0;
  std::vector<Arrival> arrivals;
  judge::Finding stated;  // all of it, for the verdict
};

enum class Ruling : std::uint8_t { Pass, Fail, Inconclusive };
struct Judgement {
  Ruling ruling = Ruling::Inconclusive;
  std::vector<PaymentFinding> findings;  // each makes it fail
  std::vector<judge::Finding> doubts;    // each makes it inconclusive where nothing was found
  std::uint64_t orders = 0, paid = 0, refused = 0, failed = 0, unresolved = 0;
  std::uint64_t paid_after_faults = 0;
  std::set<std::int64_t> paid_requested_us;  // when each paid order was first sent
};

[[nodiscard]] Judgement judge_payments(const Payments& payments, const Terms& terms);

}  // namespace roulette::chaos::workload::payments

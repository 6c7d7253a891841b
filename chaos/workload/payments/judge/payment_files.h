// The files below state/ that only the payment workload writes (docs/reference/records.md).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/record/fields.h"
#include "chaos/record/run_files.h"
#include "chaos/workload/payments/judge/chain_listing.h"

namespace roulette::chaos::workload::payments {

inline constexpr record::RecordFile kBlocksRecord{"state/blocks.ndjson", "roulette-blocks"};
inline constexpr record::RecordFile kStatusesRecord{"state/statuses.ndjson", "roulette-statuses"};
inline constexpr record::RecordFile kPaymentsRecord{"state/payments.ndjson", "roulette-payments"};

// The start of the exported chain, or its tip.
struct ChainPointLine {
  static constexpr std::string_view kStart = "start", kTip = "tip";
  std::string_view hash = {};
  std::int64_t height = 0;
  void fields(record::FieldVisitor& field) {
    field("hash", &hash, record::kRequired.hex(32));
    field("height", &height);
  }
};

struct BlockLine {
  static constexpr std::string_view kKind = "block";
  std::string_view hex = {};
  void fields(record::FieldVisitor& field) { field("hex", &hex, record::kRequired.hex()); }
};

struct UnminedLine {
  static constexpr std::string_view kKind = "unmined";
  std::string_view txid = {};
  void fields(record::FieldVisitor& field) { field("txid", &txid, record::kRequired.hex(32)); }
};

struct HoldLine {
  static constexpr std::string_view kKind = "hold";
  std::int64_t from_us = 0, until_us = 0, from_height = 0, until_height = 0;
  void fields(record::FieldVisitor& field) {
    field("from_us", &from_us);
    field("until_us", &until_us);
    field("from_height", &from_height);
    field("until_height", &until_height);
  }
};

// The one kind of line in kStatusesRecord.
struct PaymentStatusLine {
  static constexpr std::string_view kKind = "status";
  std::string_view key = {}, reported = {};
  void fields(record::FieldVisitor& field) {
    field("key", &key);
    field("told", &reported);
  }
};

// The lines of kPaymentsRecord. See Sighting, Lapse and TransactionFacts in payment_records.h.
struct ArrivalLine {
  static constexpr std::string_view kKind = "arrival";
  std::string_view key = {};
  std::int64_t absent_us = 0, seen_us = 0;
  void fields(record::FieldVisitor& field) {
    field("key", &key);
    field("absent_us", &absent_us, record::kRequired.not_negative());
    field("seen_us", &seen_us, record::kRequired.not_negative());
  }
};

struct LapseLine {
  static constexpr std::string_view kKind = "lapse";
  std::string_view key = {};
  std::int64_t gone_us = 0, absent_us = 0, seen_us = 0;
  void fields(record::FieldVisitor& field) {
    field("key", &key);
    field("gone_us", &gone_us, record::kRequired.not_negative());
    field("absent_us", &absent_us);
    field("seen_us", &seen_us);
  }
};

struct TransactionLine {
  static constexpr std::string_view kKind = "transaction";
  std::string_view txid = {};
  std::int64_t seen_us = 0;
  std::optional<std::int64_t> spent_sat = {};
  bool from_wallet = false;
  std::vector<std::int64_t> own = {}, declared = {};
  void fields(record::FieldVisitor& field) {
    field("txid", &txid, record::kRequired.hex(32));
    field("seen_us", &seen_us, record::kRequired.not_negative());
    field("spent_sat", &spent_sat, record::kIfSet);
    field("from_wallet", &from_wallet, record::kIfSet);
    field("own", &own, record::kIfSet);
    field("declared", &declared, record::kIfSet);
  }
};

// An order that `status` did not know in the end, and that was reported as paid, or accepted and
// not paid.
struct ForgottenLine {
  static constexpr std::string_view kKind = "forgotten";
  std::string_view key = {};
  void fields(record::FieldVisitor& field) { field("key", &key); }
};

// A question that the node answered after a fault.
struct NodeAnswerLine {
  static constexpr std::string_view kKind = "answer";
  std::int64_t asked_us = 0, answered_us = 0;
  void fields(record::FieldVisitor& field) {
    field("asked_us", &asked_us, record::kRequired.not_negative());
    field("answered_us", &answered_us, record::kRequired.not_negative());
  }
};

// A time after a fault in which every question to the node failed.
struct NodeSilenceLine {
  static constexpr std::string_view kKind = "silence";
  std::int64_t from_us = 0, to_us = 0;
  void fields(record::FieldVisitor& field) {
    field("from_us", &from_us, record::kRequired.not_negative());
    field("to_us", &to_us, record::kRequired.not_negative());
  }
};

// How many orders of earlier runs the run has compared with its blocks.
struct ComparedLine {
  static constexpr std::string_view kKind = "compared";
  std::uint64_t orders = 0;
  void fields(record::FieldVisitor& field) { field("orders", &orders); }
};

// One of those that its blocks pay, as it stood before. The files of a series have such lines too.
struct EarlierOrder {
  static constexpr std::string_view kKind = "earlier";
  std::string run = {}, id = {}, address = {};
  Amount owed = {};
  std::vector<std::string> txids = {};  // that have paid it
  void fields(record::FieldVisitor& field) {
    field("run", &run);
    field("key", &id);
    field("address", &address);
    std::optional<std::int64_t> owed_sat = owed.small();
    std::string digits = owed_sat ? "" : owed.text();  // only beyond 64 bits
    field("owed", &digits, record::kIfSet);
    if (digits.empty()) {
      field("owed_sat", &owed_sat, record::kRequired.not_negative());
      owed = owed_sat.value_or(0);
    } else {
      take_amount(field, "owed", digits, owed);
    }
    field("txids", &txids, record::kIfSet);
  }
};

// The highest figures of the service's transactions in the first run of the series that paid.
struct UsualCoins {
  static constexpr std::string_view kKind = "usual";
  std::uint64_t outputs = 0;  // of a payment, without a known purpose and not taken for change
  std::optional<std::int64_t> fee_rate = {};  // sat/vB
  void fields(record::FieldVisitor& field) {
    field("outputs", &outputs);
    field("fee_rate", &fee_rate, record::kIfSet);
  }
};

// A signature in the blocks of an earlier run, whose nonce is in the blocks of this one with
// another s. The files of a series have such a line for every signature.
struct EarlierSignature {
  static constexpr std::string_view kKind = "signature";
  std::string run = {}, input = {}, r = {}, s = {};  // of ECDSA, the lower of s and -s
  void fields(record::FieldVisitor& field) {
    field("run", &run);
    field("input", &input);
    field("r", &r, record::kRequired.hex(32));
    field("s", &s, record::kRequired.hex(32));
  }
};

}  // namespace roulette::chaos::workload::payments

// The two files below state/ that only the payment workload writes (docs/RECORDS.md).
#pragma once

#include <cstdint>
#include <string_view>

#include "chaos/record/fields.h"
#include "chaos/record/run_files.h"

namespace roulette::chaos::workload::payments {

inline constexpr record::RecordFile kBlocksRecord{"state/blocks.ndjson", "roulette-blocks"};
inline constexpr record::RecordFile kStatusesRecord{"state/statuses.ndjson", "roulette-statuses"};

// The tip of the chain before the first payment, or at the end.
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

}  // namespace roulette::chaos::workload::payments

// What payments add to the lines of history.ndjson (history_lines.h). The built-in cluster and the
// payment workload both write them.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "chaos/record/fields.h"

namespace roulette::chaos::record {

// The `client` line, where requests are signed.
struct PaymentClient {
  std::string_view name = {}, cluster_id = {}, public_key = {};
  void fields(FieldVisitor& field) {
    field("name", &name);
    field("cluster_id", &cluster_id);
    field("public_key", &public_key, kRequired.hex(32));
  }
};

struct PaymentPayload {
  std::string_view account = {}, address = {};
  std::optional<std::int64_t> amount_sat = {};
  FieldRule rule = kRequired;  // kOptional in an `invoke`, because a query has no payload
  void fields(FieldVisitor& field) {
    field("account", &account, rule);
    field("address", &address, rule);
    field("amount_sat", &amount_sat, rule);
  }
};

// In its place where a chain driver reads the chain. The amount has decimal digits.
struct ListedPayload {
  std::string_view account = {}, address = {}, amount = {};
  FieldRule rule = kRequired;
  void fields(FieldVisitor& field) {
    field("account", &account, rule);
    field("address", &address, rule);
    field("amount", &amount, rule);
  }
};

struct PaymentResult {
  std::string_view txid = {};
  void fields(FieldVisitor& field) { field("txid", &txid, kOptional); }
};

}  // namespace roulette::chaos::record

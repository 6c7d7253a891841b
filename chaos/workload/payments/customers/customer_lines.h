// state/customers.ndjson, which only a run with `customers` has. The `account` of an order in
// history.ndjson is its customer.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "chaos/record/fields.h"
#include "chaos/record/run_files.h"
#include "chaos/workload/payments/customers/balance.h"

namespace roulette::chaos::workload::payments {

inline constexpr record::RecordFile kCustomersRecord{"state/customers.ndjson",
                                                     "roulette-customers"};

// Decimal digits in the chain's smallest unit, perhaps after a minus sign. Absent if not set.
inline void balance_field(record::FieldVisitor& field, const char* name,
                          std::optional<Balance>& balance) {
  std::optional<std::string> text = balance ? std::optional(balance->text()) : std::nullopt;
  field(name, &text, record::kIfSet);
  if (!text || (balance && balance->text() == *text)) return;
  balance = Balance::parse(*text);
  if (!balance || balance->text() != *text)
    field.fail("'" + std::string(name) + "' is not a balance");
}

// Without `balance`, it could not be read.
struct BalanceReading {
  std::optional<Balance> balance = {}, held = {};
  std::string problem = {};
  void fields(record::FieldVisitor& field) {
    balance_field(field, "balance", balance);
    balance_field(field, "held", held);
    field("problem", &problem, record::kIfSet);
  }
};

// A customer before its first order of the run. The files of a series have such lines too, with
// what the run left as `reading`.
struct OpeningLine {
  static constexpr std::string_view kKind = "opening";
  std::string id = {};
  BalanceReading reading = {};
  bool listed = false;               // by the file, so others may use it too
  bool raced = false;                // it was funded for one order, by the fault `overdraw`
  bool unsettled = false;            // orders of an earlier run may still change its balance
  std::optional<Balance> left = {};  // by the run before, if that one had settled it
  void fields(record::FieldVisitor& field) {
    field("customer", &id);
    reading.fields(field);
    field("listed", &listed, record::kIfSet);
    field("raced", &raced, record::kIfSet);
    field("unsettled", &unsettled, record::kIfSet);
    balance_field(field, "left", left);
  }
};

// The same customer after the run's last order. With kInterim: while one of its orders was open.
struct ClosingLine {
  static constexpr std::string_view kKind = "closing", kInterim = "interim";
  std::string id = {};
  std::int64_t asked_us = 0;
  BalanceReading reading = {};
  void fields(record::FieldVisitor& field) {
    field("customer", &id);
    field("asked_us", &asked_us, record::kRequired.not_negative());
    reading.fields(field);
  }
};

}  // namespace roulette::chaos::workload::payments

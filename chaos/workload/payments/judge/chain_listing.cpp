// See chain_listing.h.
#include "chaos/workload/payments/judge/chain_listing.h"

#include <algorithm>

#include "chaos/base/text/words.h"

namespace roulette::chaos::workload::payments {
namespace {

void fail_as_name(record::FieldVisitor& field, const std::string& name) {
  field.fail("'" + name + "' must have 1 to " + std::to_string(kMostListedNameBytes) +
             " letters, digits or any of :._-");
}

void names_field(record::FieldVisitor& field, const char* name, std::vector<std::string>& names) {
  field(name, &names);
  if (!std::ranges::all_of(names, is_listed_name)) fail_as_name(field, name);
}

}  // namespace

bool is_listed_name(std::string_view text) {
  return text.size() <= kMostListedNameBytes && is_word_of(text, ":._-");
}

void name_field(record::FieldVisitor& field, const char* name, std::string& text,
                record::FieldRule rule) {
  field(name, &text, rule);
  const bool may_be_empty = rule.check != record::FieldRule::Check::Required;
  if (!is_listed_name(text) && !(may_be_empty && text.empty())) fail_as_name(field, name);
}

void amount_field(record::FieldVisitor& field, const char* name, Amount& amount) {
  std::string digits = amount.text();
  field(name, &digits);
  take_amount(field, name, digits, amount);
}

void take_amount(record::FieldVisitor& field, const char* name, const std::string& digits,
                 Amount& amount) {
  if (digits == amount.text()) return;  // a sum that is written may be longer than any input
  if (std::optional<Amount> read = Amount::parse(digits))
    amount = std::move(*read);
  else
    field.fail("'" + std::string(name) + "' must be a string of 1 to " +
               std::to_string(kMostAmountDigits) + " decimal digits without a leading zero");
}

void ListedTransfer::fields(record::FieldVisitor& field) {
  name_field(field, "from", from);
  name_field(field, "to", to);
  amount_field(field, "amount", amount);
  name_field(field, "asset", asset, record::kIfSet);
}

std::map<std::string, Amount> paid_by(const std::vector<ListedTransfer>& transfers) {
  std::map<std::string, Amount> out;
  for (const ListedTransfer& transfer : transfers) {
    if (transfer.can_pay()) out[transfer.to] += transfer.amount;
  }
  return out;
}

void ListedSignature::fields(record::FieldVisitor& field) {
  field("r", &r, record::kRequired.hex(32));
  field("s", &s, record::kRequired.hex(32));
}

void ListedTransaction::fields(record::FieldVisitor& field) {
  field("txid", &txid, record::kRequired.hex(32));
  name_field(field, "payer", payer);
  amount_field(field, "fee", fee);
  field.nested_list("transfers", transfers, record::kRequired);
  field("raw", &raw, record::kIfSet);
  field.nested_list("signatures", signatures, record::kIfSet);
}

void ListedBlock::fields(record::FieldVisitor& field) {
  field("height", &height, record::kRequired.not_negative());
  field("hash", &hash, record::kRequired.hex(32));
  field("parent", &parent, record::kRequired.hex(32));
  field.nested_list("transactions", transactions, record::kRequired);
}

void ChainDescription::fields(record::FieldVisitor& field) {
  name_field(field, "network", network);
  name_field(field, "unit", unit);
  name_field(field, "fee_unit", fee_unit);
  names_field(field, "wallet", wallet);
  names_field(field, "destinations", destinations);
}

void DriverFile::fields(record::FieldVisitor& field) {
  field("kind", &kind);
  field("name", &name, record::kIfSet);
  field("sha256", &sha256, record::kIfSet.hex(32));
}

void DriverLine::fields(record::FieldVisitor& field) {
  chain.fields(field);
  field.nested_list("files", files, record::kRequired);
  field("opened_height", &opened_height, record::kRequired.not_negative());
}

void BalanceLine::fields(record::FieldVisitor& field) {
  name_field(field, "address", address);
  amount_field(field, "before", before);
  amount_field(field, "after", after);
}

}  // namespace roulette::chaos::workload::payments

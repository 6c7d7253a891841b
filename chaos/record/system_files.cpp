// See system_files.h.
#include "chaos/record/system_files.h"

#include "chaos/record/fields.h"

namespace roulette::chaos::record {

void StateLineHead::fields(FieldVisitor& field) {
  field("record", &kind);
  field("t_us", &t_us);
}

void StateEndLine::fields(FieldVisitor& field) {
  field("records", &records);
}

void TapMessage::fields(FieldVisitor& field) {
  field("tap", &tap);
  field("method", &method);
  field("fate", &fate);
  field("txid", &txid, kIfSet.hex(32));
  field("answer", &answer);
  field("status", &status, kRequired.not_negative());
  field("bytes", &bytes, kRequired.not_negative());
  field("transactions", &transactions, kIfSet);
  field("transactions_omitted", &transactions_omitted, kIfSet);
  field("failed", &failed, kUncheckedIfSet);
  field("error", &error, kIfSet);
  if (fate == "held") field("sender", &sender, kUnchecked);
  std::string word(access_name(access));
  field("access", &word, kUncheckedIfSet);
  access = access_named(word);
  std::optional<std::int64_t> requested_us;
  if (operation_us != 0) requested_us = operation_us;
  field("operation_us", &requested_us, kUncheckedIfSet);
  operation_us = requested_us.value_or(0);
}

void PartLine::fields(FieldVisitor& field) {
  field("part", &part);
  if (kind == kDied || kind == kNotIntercepted) return;
  if (is_for_explorations()) {
    field("point", &point);
    field("subject", &subject, kUnchecked);
    field("at_us", &at_us);
    field("from", &from, kIfSet);
    field("fails", &fails, kIfSet);
    field("repeats", &repeats, kIfSet);
    field("removed", &removed, kIfSet);
    field("emptied", &emptied, kIfSet);
    field("shortened", &shortened, kIfSet);
    field("overwritten", &overwritten, kIfSet);
    field("leaves_subject", &leaves_subject, kIfSet);
    field("files_left_out", &files_left_out, kIfSet);
    return;
  }
  if (kind != kCopied) field("fault_id", &fault_id);
  if (kind == kCall) {
    field("point", &point);
    field("sequence", &sequence);
    field("subject", &subject, kUnchecked);
  } else {
    field("files", &files);
    field("bytes", &bytes, kUnchecked);
  }
}

}  // namespace roulette::chaos::record

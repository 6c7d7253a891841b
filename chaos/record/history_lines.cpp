// See history_lines.h.
#include "chaos/record/history_lines.h"

#include "chaos/record/field_writer.h"

namespace roulette::chaos::record {
namespace {

struct HistoryType {
  std::string_view type;
  void fields(FieldVisitor& field) { field("type", &type); }
};

}  // namespace

std::string history_line(std::string_view type, std::initializer_list<FieldList> parts) {
  return sorted_json({HistoryType{type}, [&](FieldVisitor& field) {
                        for (const FieldList& part : parts) part(field);
                      }});
}

std::string_view history_type(FieldReader& line) {
  return line.read<HistoryType>().type;
}

std::int64_t history_time_us(FieldReader& line) {
  std::int64_t t_us = 0;
  line("t_us", &t_us, kUnchecked);
  return t_us;
}

void KeyLine::fields(FieldVisitor& field) {
  field("key", &key);
  field("t_us", &t_us);
  field("client", &client, kUnchecked);
  field("replaces", &replaces, kIfSet);
}

void InvokeLine::fields(FieldVisitor& field) {
  field("op", &op);
  field("t_us", &t_us);
  field("intended_us", &intended_us);
  field("key", &key);
  field("coordinator", &endpoint);
  field("intent", &intent);
  field("attempt", &attempt, kUnchecked);
}

void RequestPurpose::fields(FieldVisitor& field) {
  field("purpose", &purpose, kIfSet);
}

void RequestEnd::fields(FieldVisitor& field) {
  field("op", &op);
  field("t_us", &t_us);
}

void AnswerLine::fields(FieldVisitor& field) {
  field("status", &status);
  field("id", &id, kOptional);
  field("state", &state, kOptional);
  field("problem", &problem, kOptional);
  field("told", &outcome, kOptional);
}

void NoAnswerLine::fields(FieldVisitor& field) {
  field("error", &error, kOptional);
  field("not_sent", &not_sent, kIfSet);
}

// Earlier releases did not write the field, and began the error with this text instead.
bool NoAnswerLine::nothing_was_sent() const {
  return not_sent.value_or(error.starts_with("not sent: "));
}

void LateTurnsLine::fields(FieldVisitor& field) {
  field("t_us", &t_us);
  field("longest_us", &longest_us);
  field("turns", &turns);
  field("cause", &cause);
}

void SkippedLine::fields(FieldVisitor& field) {
  field("t_us", &t_us, kUnchecked);
  field("turns", &turns);
  field("first_intended_us", &first_intended_us, kRequired.not_negative());
  field("last_intended_us", &last_intended_us, kRequired.not_negative());
}

void HistoryEndLine::fields(FieldVisitor& field) {
  field("t_us", &t_us, kUnchecked);
  field("keys", &keys);
  field("ops", &ops);
}

}  // namespace roulette::chaos::record

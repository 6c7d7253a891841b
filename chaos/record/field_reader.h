// Reads the fields of one line: into a record (fields.h), or one at a time by name.
//
// Invariant: a field that breaks its rule makes the line defective, and the first defect is kept.
// The judge reports it (chaos/judge/record_reader.h), and a tolerant reader ignores it. A member
// whose field is missing or has another type keeps its value. It knows no record's meaning.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "chaos/record/fields.h"

namespace roulette::chaos::record {

// The line a value was read from.
struct At {
  std::uint16_t file = 0;  // index into the judge's RunRecords::sources
  std::uint32_t line = 0;
};

class FieldReader final : public FieldVisitor {
 public:
  FieldReader(const scratch::JsonValue& object, At at) : object_(&object), at_(at) {}

  template <class Record>
  [[nodiscard]] Record read() {
    Record record;
    record.fields(*this);
    return record;
  }
  // Reads and checks only these members of the record, in this order. They must not be nested.
  template <class... Members>
  void read_only(FieldList record, Members&... members) {
    (read_member(record, &members), ...);
  }

  // For records that other programs write. Each returns an empty value for a missing field.
  [[nodiscard]] std::string text(const char* name);
  [[nodiscard]] std::string text_or_empty(const char* name);
  [[nodiscard]] std::string hex(const char* name, std::size_t bytes);  // in lower case
  [[nodiscard]] std::string hex_or_empty(const char* name, std::size_t bytes);
  [[nodiscard]] std::string any_hex(const char* name);  // of any length; may be empty
  [[nodiscard]] std::string any_hex_or_empty(const char* name);
  [[nodiscard]] std::string outpoint(const char* name);  // "<txid>:<vout>"
  [[nodiscard]] std::int64_t integer(const char* name);
  [[nodiscard]] std::uint64_t count(const char* name);  // an integer >= 0
  [[nodiscard]] std::optional<std::int64_t> maybe_integer(const char* name);
  [[nodiscard]] bool boolean(const char* name);
  [[nodiscard]] bool boolean_or_false(const char* name);
  [[nodiscard]] std::vector<std::string> text_list(const char* name);
  [[nodiscard]] std::vector<std::string> hex_list(const char* name, std::size_t bytes);
  // Each of 1 to `most` bytes.
  [[nodiscard]] std::vector<std::string> any_hex_list(const char* name, std::size_t most);
  [[nodiscard]] bool has(const char* name) const;            // present and not null
  [[nodiscard]] std::size_t length(const char* name) const;  // of a list; 0 if it is absent
  // Each object of an array.
  void each(const char* name, const std::function<void(FieldReader&)>& take_one);
  // A nested object; nothing when absent or null.
  [[nodiscard]] std::optional<FieldReader> object(const char* name);
  [[nodiscard]] const scratch::JsonValue& raw() const { return *object_; }

  [[nodiscard]] At at() const { return at_; }
  [[nodiscard]] bool good() const { return defects_->count == 0; }
  [[nodiscard]] const std::string& defect() const { return defects_->first; }

  void fail(const std::string& what) override;
  void nested(const char* name, bool& present, FieldRule rule, FieldList members) override;
  [[nodiscard]] std::vector<const scratch::JsonValue*> stored_members() const override;

 private:
  struct Defects {
    std::uint32_t count = 0;
    std::string first;
  };

  FieldReader(const scratch::JsonValue& object, const FieldReader& outer)
      : object_(&object), at_(outer.at_), defects_(outer.defects_) {}

  void visit(const char* name, FieldMember member, FieldRule rule) override;
  std::size_t visit_list(const char* name, std::size_t length, FieldRule rule,
                         FieldList next_item) override;
  void read_member(FieldList record, const void* member);

  template <class Member>
  void take(const char* name, Member& member, FieldRule rule);
  template <class Value>
  [[nodiscard]] Value get(const char* name, FieldRule rule);
  [[nodiscard]] const scratch::JsonValue* find(const char* name, FieldRule rule);
  void refuse(const char* name, std::string_view what, FieldRule rule = kRequired);
  [[nodiscard]] std::vector<std::string> hex_between(const char* name, std::size_t least,
                                                     std::size_t most);

  const scratch::JsonValue* object_;
  At at_;
  Defects own_defects_;
  Defects* defects_ = &own_defects_;  // a nested reader has those of its line
  const void* only_ = nullptr;        // the member that read_member() waits for
  bool only_found_ = false;
};

}  // namespace roulette::chaos::record

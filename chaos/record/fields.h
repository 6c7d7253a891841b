// How a record lists its fields, once for its writer and for all of its readers:
//
//   struct Square {
//     std::int64_t number = 0;
//     std::string_view note = {};
//     void fields(FieldVisitor& field) { field("number", &number); field("note", &note, kIfSet); }
//   };
//
// A string_view member does not own its text. After reading, it is valid until the next line.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <variant>
#include <vector>

#include "chaos/base/scratch/json_line.h"

namespace roulette::chaos::record {

struct FieldRule {
  // What makes a line defective. A field that is null counts as absent.
  enum class Check : std::uint8_t { Required, IfPresent, None };
  // What is written for an empty text or list, for false, and for an optional without a value.
  enum class Empty : std::uint8_t { Written, Omitted, Null };

  Check check = Check::Required;
  Empty empty = Empty::Written;
  bool is_hex = false, is_count = false;
  std::uint16_t bytes = 0;  // of hex; 0: any number

  // Lower-case hex. A field that is not required may also be empty.
  [[nodiscard]] constexpr FieldRule hex(std::uint16_t exact_bytes = 0) const {
    return {check, empty, true, is_count, exact_bytes};
  }
  // For a signed member. An unsigned one is always checked in this way.
  [[nodiscard]] constexpr FieldRule not_negative() const {
    return {check, empty, is_hex, true, bytes};
  }
};
inline constexpr FieldRule kRequired{};
inline constexpr FieldRule kOptional{FieldRule::Check::IfPresent};  // but always written
inline constexpr FieldRule kIfSet{FieldRule::Check::IfPresent, FieldRule::Empty::Omitted};
// No verdict may depend on a field with one of these two rules.
inline constexpr FieldRule kUnchecked{FieldRule::Check::None};
inline constexpr FieldRule kUncheckedIfSet{FieldRule::Check::None, FieldRule::Empty::Omitted};

using FieldMember = std::variant<std::string_view*, std::string*, bool*, std::int64_t*,
                                 std::uint64_t*, std::optional<std::string>*, std::optional<bool>*,
                                 std::optional<std::int64_t>*, std::optional<std::uint64_t>*,
                                 std::vector<std::string>*, std::vector<std::int64_t>*>;

class FieldVisitor;

// Refers to a record, or to a function that lists fields. It is for parameters only.
class FieldList {
 public:
  template <class List>
  requires(!std::is_same_v<std::remove_cvref_t<List>, FieldList>) FieldList(List&& list)
      : list_(&list), call_(&call<std::remove_reference_t<List>>) {}

  void operator()(FieldVisitor& field) const { call_(list_, field); }

 private:
  template <class List>
  static void call(void* list, FieldVisitor& field) {
    if constexpr (std::is_invocable_v<List&, FieldVisitor&>)
      (*static_cast<List*>(list))(field);
    else
      static_cast<List*>(list)->fields(field);
  }

  void* list_;
  void (*call_)(void*, FieldVisitor&);
};

// A writer or a reader. A reader reports the first defect in the order of the list.
class FieldVisitor {
 public:
  virtual ~FieldVisitor() = default;

  void operator()(const char* name, FieldMember member, FieldRule rule = kRequired) {
    visit(name, member, rule);
  }
  // An object within the record. A writer reads `present`, and a reader sets it.
  virtual void nested(const char* name, bool& present, FieldRule rule, FieldList members) = 0;
  // A list of records. A reader keeps those before the first defective one.
  template <class Item>
  void nested_list(const char* name, std::vector<Item>& items, FieldRule rule) {
    std::size_t next = 0;
    items.resize(visit_list(name, items.size(), rule, [&](FieldVisitor& field) {
      if (next == items.size()) items.emplace_back();
      items[next++].fields(field);
    }));
  }

  // For an object whose names are not fixed: what a reader finds in it, sorted by name.
  [[nodiscard]] virtual std::vector<const scratch::JsonValue*> stored_members() const { return {}; }
  // Makes the line defective. It must not be called for a record that is being written.
  virtual void fail(const std::string& what) = 0;

 private:
  virtual void visit(const char* name, FieldMember member, FieldRule rule) = 0;
  // Calls `next_item` for each item, and returns the length of the list.
  virtual std::size_t visit_list(const char* name, std::size_t length, FieldRule rule,
                                 FieldList next_item) = 0;
};

}  // namespace roulette::chaos::record

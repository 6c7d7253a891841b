// See field_reader.h. Released verdicts contain the texts of these defects.
#include "chaos/record/field_reader.h"

#include <algorithm>
#include <utility>

#include "common/base/assert.h"

namespace roulette::chaos::record {
namespace {

using scratch::JsonValue;
using Kind = JsonValue::Kind;

// Without an early exit, so that the compiler checks many characters at a time.
bool is_lower_hex(std::string_view text) {
  std::uint8_t others = 0;
  for (const char c : text) {
    const bool no_digit = static_cast<std::uint8_t>(c - '0') > 9;
    const bool no_letter = static_cast<std::uint8_t>(c - 'a') > 5;
    others |= static_cast<std::uint8_t>(no_digit & no_letter);
  }
  return others == 0;
}

bool is_outpoint(std::string_view text) {
  if (text.find(':') != 64 || !is_lower_hex(text.substr(0, 64))) return false;
  const std::string_view vout = text.substr(65);
  return !vout.empty() && vout.size() <= 10 &&
         std::ranges::all_of(vout, [](char c) { return c >= '0' && c <= '9'; });
}

bool is_list_of(Kind kind, const JsonValue& value) {
  return value.kind == Kind::Array &&
         std::ranges::all_of(value.children(), [&](const auto& one) { return one.kind == kind; });
}

// ---- Each convert() stores a value that has the member's type, and returns what is wrong. ----

constexpr std::string_view kWrongLength = "has another length";  // take() adds the right one

std::string_view convert(const JsonValue& value, FieldRule rule, std::string_view& out) {
  if (value.kind != Kind::String) return "is not a text";
  out = value.text;
  if (!rule.is_hex || (out.empty() && rule.check != FieldRule::Check::Required)) return {};
  if (out.size() % 2 != 0 || !is_lower_hex(out)) return "is not lower-case hex";
  return rule.bytes != 0 && out.size() != std::size_t{2} * rule.bytes ? kWrongLength : "";
}

std::string_view convert(const JsonValue& value, FieldRule rule, std::string& out) {
  std::string_view text;
  const std::string_view wrong = convert(value, rule, text);
  if (value.kind == Kind::String) out = text;
  return wrong;
}

std::string_view convert(const JsonValue& value, FieldRule /*rule*/, bool& out) {
  if (value.kind != Kind::Boolean) return "is not true or false";
  out = value.integer != 0;
  return {};
}

std::string_view convert(const JsonValue& value, FieldRule rule, std::int64_t& out) {
  if (value.kind != Kind::Integer) return "is not an integer";
  if (rule.is_count && value.integer < 0) return "is negative";
  out = value.integer;
  return {};
}

// Only an unchecked field, such as a seed, can be 2^63 or more.
std::string_view convert(const JsonValue& value, FieldRule rule, std::uint64_t& out) {
  if (value.kind != Kind::Integer) return "is not an integer";
  if (rule.check == FieldRule::Check::None ? value.number < 0 : value.integer < 0)
    return "is negative";
  out = static_cast<std::uint64_t>(value.integer);
  return {};
}

// A checked field of another type still counts as present.
template <class Value>
std::string_view convert(const JsonValue& value, FieldRule rule, std::optional<Value>& out) {
  Value converted{};
  const std::string_view wrong = convert(value, rule, converted);
  if (wrong.empty() || rule.check != FieldRule::Check::None) out = std::move(converted);
  return wrong;
}

std::string_view convert(const JsonValue& value, FieldRule /*rule*/,
                         std::vector<std::string>& out) {
  if (!is_list_of(Kind::String, value)) return "is not a list of texts";
  out.clear();
  for (const JsonValue& element : value.children()) out.emplace_back(element.text);
  return {};
}

std::string_view convert(const JsonValue& value, FieldRule /*rule*/,
                         std::vector<std::int64_t>& out) {
  if (!is_list_of(Kind::Integer, value)) return "is not a list of integers";
  out.clear();
  for (const JsonValue& element : value.children()) out.push_back(element.integer);
  return {};
}

}  // namespace

void FieldReader::fail(const std::string& what) {
  if (defects_->count++ == 0) defects_->first = what;
}

void FieldReader::refuse(const char* name, std::string_view what, FieldRule rule) {
  if (rule.check != FieldRule::Check::None)
    fail(std::string("field '").append(name).append("' ").append(what));
}

const JsonValue* FieldReader::find(const char* name, FieldRule rule) {
  const JsonValue* found = object_->find(name);
  if (found != nullptr && found->kind != Kind::Null) return found;
  if (rule.check == FieldRule::Check::Required) refuse(name, "is missing");
  return nullptr;
}

template <class Member>
void FieldReader::take(const char* name, Member& member, FieldRule rule) {
  const JsonValue* value = find(name, rule);
  if (value == nullptr) return;
  const std::string_view wrong = convert(*value, rule, member);
  if (wrong.empty()) return;
  if (wrong != kWrongLength) return refuse(name, wrong, rule);
  refuse(name, "is not " + std::to_string(rule.bytes) + " bytes of hex", rule);
}

// ---- records ----

void FieldReader::visit(const char* name, FieldMember member, FieldRule rule) {
  std::visit(
      [&](auto* value) {
        if (only_ != nullptr && only_ != value) return;
        only_found_ = true;
        take(name, *value, rule);
      },
      member);
}

void FieldReader::read_member(FieldList record, const void* member) {
  only_ = member;
  only_found_ = false;
  record(*this);
  only_ = nullptr;
  ROULETTE_ASSERT(only_found_);  // otherwise the caller would rely on a check that was not made
}

void FieldReader::nested(const char* name, bool& present, FieldRule rule, FieldList members) {
  if (only_ != nullptr) return;
  const JsonValue* value = find(name, rule);
  present = value != nullptr && value->kind == Kind::Object;
  if (value == nullptr) return;
  if (!present) return refuse(name, "is not an object", rule);
  FieldReader inner(*value, *this);
  members(inner);
}

std::size_t FieldReader::visit_list(const char* name, std::size_t length, FieldRule rule,
                                    FieldList next_item) {
  const JsonValue* value = only_ == nullptr ? find(name, rule) : nullptr;
  if (value == nullptr) return length;
  if (value->kind != Kind::Array) {
    refuse(name, "is not a list", rule);
    return length;
  }
  const std::uint32_t defects = defects_->count;
  std::size_t intact = 0;
  for (const JsonValue& element : value->children()) {
    if (element.kind != Kind::Object) {
      refuse(name, "holds something else than objects", rule);
      break;
    }
    FieldReader inner(element, *this);
    next_item(inner);
    if (defects_->count != defects) break;
    ++intact;
  }
  return intact;
}

std::vector<const JsonValue*> FieldReader::stored_members() const {
  return object_->members();
}

// ---- single fields ----

template <class Value>
Value FieldReader::get(const char* name, FieldRule rule) {
  Value value{};
  take(name, value, rule);
  return value;
}

bool FieldReader::has(const char* name) const {
  const JsonValue* found = object_->find(name);
  return found != nullptr && found->kind != Kind::Null;
}

std::size_t FieldReader::length(const char* name) const {
  return has(name) ? object_->find(name)->children().size() : 0;
}

std::string FieldReader::text(const char* name) {
  return std::string(get<std::string_view>(name, kRequired));
}

std::string FieldReader::text_or_empty(const char* name) {
  return std::string(get<std::string_view>(name, kOptional));
}

std::string FieldReader::hex(const char* name, std::size_t bytes) {
  ROULETTE_ASSERT(bytes > 0 && bytes <= UINT16_MAX);
  return std::string(get<std::string_view>(name, kRequired.hex(static_cast<std::uint16_t>(bytes))));
}

std::string FieldReader::hex_or_empty(const char* name, std::size_t bytes) {
  return get<std::string_view>(name, kOptional).empty() ? "" : hex(name, bytes);
}

std::string FieldReader::any_hex(const char* name) {
  return std::string(get<std::string_view>(name, kRequired.hex()));
}

std::string FieldReader::any_hex_or_empty(const char* name) {
  return std::string(get<std::string_view>(name, kOptional.hex()));
}

std::string FieldReader::outpoint(const char* name) {
  std::string value = text(name);
  if (!is_outpoint(value)) refuse(name, "is not \"<txid>:<vout>\"");
  return value;
}

std::int64_t FieldReader::integer(const char* name) {
  return get<std::int64_t>(name, kRequired);
}

std::uint64_t FieldReader::count(const char* name) {
  return get<std::uint64_t>(name, kRequired);
}

std::optional<std::int64_t> FieldReader::maybe_integer(const char* name) {
  return get<std::optional<std::int64_t>>(name, kOptional);
}

bool FieldReader::boolean(const char* name) {
  return get<bool>(name, kRequired);
}

bool FieldReader::boolean_or_false(const char* name) {
  return get<bool>(name, kOptional);
}

std::vector<std::string> FieldReader::text_list(const char* name) {
  return get<std::vector<std::string>>(name, kRequired);
}

std::vector<std::string> FieldReader::hex_list(const char* name, std::size_t bytes) {
  return hex_between(name, bytes, bytes);
}

std::vector<std::string> FieldReader::any_hex_list(const char* name, std::size_t most) {
  return hex_between(name, 1, most);
}

std::vector<std::string> FieldReader::hex_between(const char* name, std::size_t least,
                                                  std::size_t most) {
  const JsonValue* value = find(name, kRequired);
  if (value == nullptr) return {};
  if (value->kind != Kind::Array) {
    refuse(name, "is not a list");
    return {};
  }
  std::vector<std::string> out;
  for (const JsonValue& element : value->children()) {
    const std::string_view digits = element.kind == Kind::String ? element.text : "?";
    if (!is_lower_hex(digits) || digits.size() % 2 != 0 || digits.size() < 2 * least ||
        digits.size() > 2 * most) {
      const std::string from = least == most ? "" : std::to_string(least) + " to ";
      refuse(name, "holds something else than " + from + std::to_string(most) + " bytes of hex");
      return {};
    }
    out.emplace_back(digits);
  }
  return out;
}

void FieldReader::each(const char* name, const std::function<void(FieldReader&)>& take_one) {
  const JsonValue* value = find(name, kRequired);
  if (value == nullptr) return;
  if (value->kind != Kind::Array) return refuse(name, "is not a list");
  for (const JsonValue& element : value->children()) {
    if (element.kind != Kind::Object) return refuse(name, "holds something else than objects");
    FieldReader inner(element, *this);
    take_one(inner);
  }
}

std::optional<FieldReader> FieldReader::object(const char* name) {
  const JsonValue* value = find(name, kOptional);
  if (value == nullptr) return std::nullopt;
  if (value->kind == Kind::Object) return FieldReader(*value, *this);
  refuse(name, "is not an object");
  return std::nullopt;
}

}  // namespace roulette::chaos::record

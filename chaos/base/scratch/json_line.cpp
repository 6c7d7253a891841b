// See json_line.h.
#include "chaos/base/scratch/json_line.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstring>
#include <istream>

#include <simdjson.h>

namespace roulette::chaos::inline base::scratch {
namespace {

using Kind = JsonValue::Kind;
using simdjson::dom::element;
using simdjson::dom::element_type;

constexpr std::size_t kReadBytes = std::size_t{128} << 10U;

void append_string(std::string_view text, std::string& out) {
  const auto is_special = [](char c) { return c == '"' || c == '\\'; };
  out += '"';
  if (text.find('"') == std::string_view::npos && text.find('\\') == std::string_view::npos) {
    out += text;
  } else {
    for (const char c : text) out.append(is_special(c) ? "\\" : "").push_back(c);
  }
  out += '"';
}

// With an exponent, so that it differs from an integer.
void append_real(double number, std::string& out) {
  std::array<char, 32> digits{};
  out.append(digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), number,
                                          std::chars_format::scientific)
                                .ptr);
}

void append_canonical(const JsonValue& value, std::string& out) {
  const auto separate = [&out, start = out.size() + 1] { out += out.size() > start ? "," : ""; };
  switch (value.kind) {
    case Kind::Null:
      out += "null";
      return;
    case Kind::Boolean:
      out += value.integer != 0 ? "true" : "false";
      return;
    case Kind::Integer:
      out += value.number < 0 ? std::to_string(value.integer)
                              : std::to_string(static_cast<std::uint64_t>(value.integer));
      return;
    case Kind::Real:
      return append_real(value.number, out);
    case Kind::String:
      return append_string(value.text, out);
    case Kind::Array:
      out += '[';
      for (const JsonValue& child : value.children()) {
        separate();
        append_canonical(child, out);
      }
      out += ']';
      return;
    case Kind::Object:
      out += '{';
      for (const JsonValue* member : value.members()) {
        separate();
        append_string(member->name, out);
        append_canonical(*member, out += ':');
      }
      out += '}';
      return;
  }
}

}  // namespace

const JsonValue* JsonValue::find(std::string_view member) const {
  const std::span<const JsonValue> all = children();
  for (std::size_t i = all.size(); i-- > 0;) {
    if (all[i].name == member) return &all[i];
  }
  return nullptr;
}

std::vector<const JsonValue*> JsonValue::members() const {
  std::vector<const JsonValue*> out;
  out.reserve(child_count);
  for (const JsonValue& child : children()) out.push_back(&child);
  std::ranges::sort(out, [](const JsonValue* a, const JsonValue* b) {
    const auto order = a->name <=> b->name;
    return order != 0 ? order < 0 : a > b;
  });
  out.erase(std::ranges::unique(out, {}, &JsonValue::name).begin(), out.end());
  return out;
}

std::string JsonValue::canonical() const {
  std::string out;
  append_canonical(*this, out);
  return out;
}

// Lays the children of each value side by side. simdjson limits the depth to 1024.
class JsonParser::State {
 public:
  // A line that is not followed by SIMDJSON_PADDING readable bytes is copied.
  const JsonValue* parse(std::string_view line, bool is_padded) {
    element root;
    if (parser_.parse(line.data(), line.size(), !is_padded).get(root) != simdjson::SUCCESS)
      return nullptr;
    values_.assign(1, {});
    return fill(0, root) ? values_.data() : nullptr;
  }

 private:
  bool fill(std::size_t at, const element& from) {
    JsonValue& value = values_[at];
    switch (from.type()) {
      case element_type::NULL_VALUE:
        break;
      case element_type::BOOL:
        value.kind = Kind::Boolean;
        value.integer = from.get_bool().value_unsafe() ? 1 : 0;
        break;
      case element_type::INT64:
      case element_type::UINT64:
        value.kind = Kind::Integer;
        value.number = from.get_double().value_unsafe();
        value.integer = value.number < 0
                            ? from.get_int64().value_unsafe()
                            : static_cast<std::int64_t>(from.get_uint64().value_unsafe());
        break;
      case element_type::DOUBLE:
        value.kind = Kind::Real;
        value.number = from.get_double().value_unsafe();
        break;
      case element_type::STRING:
        value.kind = Kind::String;
        value.text = from.get_string().value_unsafe();
        break;
      case element_type::ARRAY:
        return fill_children(at, Kind::Array, from.get_array().value_unsafe());
      case element_type::OBJECT:
        return fill_children(at, Kind::Object, from.get_object().value_unsafe());
    }
    return true;
  }

  bool fill(std::size_t at, const simdjson::dom::key_value_pair& from) {
    values_[at].name = from.key;
    return fill(at, from.value);
  }

  template <class Children>
  bool fill_children(std::size_t at, Kind kind, Children children) {
    std::size_t next = values_.size();
    if (next + children.size() > kMaxLineValues) return false;
    values_[at].kind = kind;
    values_[at].first_child = static_cast<std::uint32_t>(next - at);
    values_[at].child_count = static_cast<std::uint32_t>(children.size());
    values_.resize(next + children.size());
    for (const auto child : children) {
      if (!fill(next++, child)) return false;
    }
    return true;
  }

  simdjson::dom::parser parser_;
  std::vector<JsonValue> values_;
};

JsonParser::JsonParser() : state_(std::make_unique<State>()) {}
JsonParser::JsonParser(JsonParser&&) noexcept = default;
JsonParser& JsonParser::operator=(JsonParser&&) noexcept = default;
JsonParser::~JsonParser() = default;

const JsonValue* JsonParser::parse(std::string_view text) {
  return text.empty() ? nullptr : state_->parse(text, false);
}

JsonLines::Next JsonLines::next() {
  std::size_t end = unread_.find('\n');
  while (end == std::string_view::npos) {
    const std::size_t searched = unread_.size();
    if (searched > kMaxLineBytes) return Next::TooLong;
    if (!read_more()) return unread_.empty() ? Next::End : Next::Torn;
    end = unread_.find('\n', searched);
  }
  if (end > kMaxLineBytes) return Next::TooLong;
  line_ = unread_.substr(0, end);
  unread_.remove_prefix(end + 1);
  return Next::Line;
}

bool JsonLines::read_more() {
  const std::size_t kept = unread_.size();
  if (kept > 0 && unread_.data() != buffer_.data())
    std::memmove(buffer_.data(), unread_.data(), kept);
  buffer_.resize(std::max(buffer_.size(), kept + kReadBytes + simdjson::SIMDJSON_PADDING));
  in_.read(buffer_.data() + kept, kReadBytes);
  unread_ = {buffer_.data(), kept + static_cast<std::size_t>(in_.gcount())};
  return in_.gcount() > 0;
}

const JsonValue* JsonLines::parse() {
  return parser_.state_->parse(line_, true);
}

}  // namespace roulette::chaos::inline base::scratch

// See field_writer.h.
#include "chaos/record/field_writer.h"

#include <algorithm>
#include <utility>

#include "common/base/assert.h"
#include "common/base/json_text.h"
#include "common/json/json.h"
#include "common/runtime/event_log.h"

namespace roulette::chaos::record {
namespace {

// Event logs also differ from the other records in how they escape control characters.
enum class Layout : std::uint8_t { Sorted, Event };

template <class Value>
bool is_unset(const Value& value) {
  if constexpr (requires { value.empty(); })
    return value.empty();
  else if constexpr (requires { value.has_value(); })
    return !value.has_value();
  else
    return std::is_same_v<Value, bool> && value == Value{};
}

class FieldWriter final : public FieldVisitor {
 public:
  explicit FieldWriter(Layout layout) : layout_(layout) {}

  void nested(const char* name, bool& present, FieldRule rule, FieldList members) override {
    add(name, present ? object_of(members) : "null", !present, rule);
  }
  void fail(const std::string& /*what*/) override {
    assertion_failed("a defective record is being written", __FILE__, __LINE__);
  }

  [[nodiscard]] std::string object() {
    if (layout_ == Layout::Sorted) {
      std::ranges::sort(fields_, {}, &Field::name);
      ROULETTE_ASSERT(std::ranges::adjacent_find(fields_, {}, &Field::name) == fields_.end());
    }
    std::string out = "{";
    for (const Field& field : fields_)
      out.append(out.size() > 1 ? "," : "").append(json(field.name)).append(":").append(field.json);
    return out += '}';
  }

  [[nodiscard]] runtime::EventFields event() const {
    runtime::EventFields out;
    for (const Field& field : fields_) out.add_json(field.name, field.json);
    return out;
  }

 private:
  struct Field {
    std::string name, json;
  };

  void visit(const char* name, FieldMember member, FieldRule rule) override {
    std::visit([&](const auto* value) { add(name, json(*value), is_unset(*value), rule); }, member);
  }

  std::size_t visit_list(const char* name, std::size_t length, FieldRule rule,
                         FieldList next_item) override {
    std::string list = "[";
    for (std::size_t i = 0; i < length; ++i)
      list.append(i > 0 ? "," : "").append(object_of(next_item));
    add(name, list + "]", length == 0, rule);
    return length;
  }

  void add(const char* name, std::string value, bool unset, FieldRule rule) {
    if (unset && rule.empty == FieldRule::Empty::Omitted) return;
    if (unset && rule.empty == FieldRule::Empty::Null) value = "null";
    fields_.push_back({name, std::move(value)});
  }

  [[nodiscard]] std::string object_of(FieldList members) const {
    FieldWriter inner(layout_);
    members(inner);
    return inner.object();
  }

  [[nodiscard]] std::string json(std::string_view text) const {
    const auto is_plain = [](unsigned char c) { return c >= ' ' && c < 0x7f; };
    if (layout_ == Layout::Sorted && !std::ranges::all_of(text, is_plain))
      return json_line(roulette::json(std::string(text)));
    std::string out;
    runtime::append_json_string(out, text);
    return out;
  }
  [[nodiscard]] static std::string json(bool value) { return value ? "true" : "false"; }
  [[nodiscard]] static std::string json(std::int64_t value) { return std::to_string(value); }
  [[nodiscard]] static std::string json(std::uint64_t value) { return std::to_string(value); }
  template <class Value>
  [[nodiscard]] std::string json(const std::optional<Value>& value) const {
    return value ? json(*value) : "null";
  }
  template <class Value>
  [[nodiscard]] std::string json(const std::vector<Value>& values) const {
    std::string out = "[";
    for (const Value& value : values) out.append(out.size() > 1 ? "," : "").append(json(value));
    return out += ']';
  }

  Layout layout_;
  std::vector<Field> fields_;
};

}  // namespace

std::string sorted_json(std::initializer_list<FieldList> parts) {
  FieldWriter writer(Layout::Sorted);
  for (const FieldList& part : parts) part(writer);
  return writer.object();
}

runtime::EventFields event_fields(FieldList event) {
  FieldWriter writer(Layout::Event);
  event(writer);
  return writer.event();
}

}  // namespace roulette::chaos::record

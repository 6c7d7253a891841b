// See flat_fields.h.
#include "chaos/record/flat_fields.h"

#include <utility>

#include "common/base/assert.h"

namespace roulette::chaos::record {
namespace {

using OptionalInteger = std::optional<std::int64_t>;
using OptionalText = std::optional<std::string>;

class FlatVisitor : public FieldVisitor {
 public:
  void nested(const char* /*name*/, bool& /*present*/, FieldRule /*rule*/,
              FieldList /*members*/) override {
    assertion_failed("a flat record has no object", __FILE__, __LINE__);
  }
  void fail(const std::string& /*what*/) override {
    assertion_failed("a defective flat record", __FILE__, __LINE__);
  }

 private:
  std::size_t visit_list(const char* /*name*/, std::size_t /*length*/, FieldRule /*rule*/,
                         FieldList /*next_item*/) override {
    assertion_failed("a flat record has no list", __FILE__, __LINE__);
  }
};

class Flattener final : public FlatVisitor {
 public:
  FlatFields values;

 private:
  void visit(const char* name, FieldMember member, FieldRule rule) override {
    if (const auto* number = std::get_if<std::int64_t*>(&member)) {
      values[name] = **number;
    } else if (const auto* optional = std::get_if<OptionalInteger*>(&member)) {
      if (const OptionalInteger& value = **optional) values[name] = *value;
    } else if (const auto* optional_text = std::get_if<OptionalText*>(&member)) {
      if (const OptionalText& value = **optional_text) values[name] = *value;
    } else {
      const auto* owned = std::get_if<std::string*>(&member);
      const std::string_view text =
          owned != nullptr ? std::string_view(**owned) : *std::get<std::string_view*>(member);
      if (!text.empty() || rule.empty == FieldRule::Empty::Written)
        values[name] = std::string(text);
    }
  }
};

class Unflattener final : public FlatVisitor {
 public:
  explicit Unflattener(const FlatFields& values) : values_(values) {}

 private:
  void visit(const char* name, FieldMember member, FieldRule rule) override {
    const auto found = values_.find(name);
    ROULETTE_ASSERT(found != values_.end() || rule.check != FieldRule::Check::Required);
    if (found == values_.end()) return;
    if (const auto* number = std::get_if<std::int64_t*>(&member))
      **number = std::get<std::int64_t>(found->second);
    else if (const auto* optional = std::get_if<OptionalInteger*>(&member))
      **optional = std::get<std::int64_t>(found->second);
    else if (const auto* optional_text = std::get_if<OptionalText*>(&member))
      **optional_text = std::get<std::string>(found->second);
    else if (const auto* owned = std::get_if<std::string*>(&member))
      **owned = std::get<std::string>(found->second);
    else
      *std::get<std::string_view*>(member) = std::get<std::string>(found->second);
  }

  const FlatFields& values_;
};

}  // namespace

FlatFields flatten(FieldList record) {
  Flattener flattener;
  record(flattener);
  return std::move(flattener.values);
}

void unflatten(const FlatFields& values, FieldList record) {
  Unflattener unflattener(values);
  record(unflattener);
}

}  // namespace roulette::chaos::record

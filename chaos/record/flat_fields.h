// A record of texts and integers as named values, for code that carries it without knowing its
// type.
//
// Invariant: the record has only texts and signed integers, each of which may be optional.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <variant>

#include "chaos/record/fields.h"

namespace roulette::chaos::record {

using FlatFields = std::map<std::string, std::variant<std::string, std::int64_t>>;

[[nodiscard]] FlatFields flatten(FieldList record);
// `values` must have come from flatten(). A string_view member points into them.
void unflatten(const FlatFields& values, FieldList record);
template <class Record>
[[nodiscard]] Record unflatten(const FlatFields& values) {
  Record record;
  unflatten(values, record);
  return record;
}

}  // namespace roulette::chaos::record

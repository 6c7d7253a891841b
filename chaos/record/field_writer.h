// Writes records (fields.h) as JSON.
//
// Invariant: the output is one line of valid UTF-8. Other bytes in a text become U+FFFD.
#pragma once

#include <initializer_list>
#include <string>

#include "chaos/record/fields.h"

namespace roulette::runtime {
class EventFields;
}

namespace roulette::chaos::record {

// One object with the fields of all `parts`, sorted by name, without a line end. No name may occur
// twice.
[[nodiscard]] std::string sorted_json(std::initializer_list<FieldList> parts);
// For an event log, whose fields are in the order of their list.
[[nodiscard]] runtime::EventFields event_fields(FieldList event);

}  // namespace roulette::chaos::record

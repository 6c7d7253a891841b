// YAML (or JSON) text as a JSON tree that remembers the line of every value.
//
// Invariant: what YAML 1.2's core schema calls a string stays a string ("no" is text, 0x1f is a
// number, 010 is ten); a duplicate key, an alias, a second document or a line end that only some
// programs see is an error with its line. It knows nothing about experiments.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "common/base/result.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {

// Line numbers from 1, by JSON pointer ("/extensions/0/seed"; "" is the root). A key's line where
// the value has one.
using LineMap = std::map<std::string, int>;

// The line of the value at `pointer`, or of the nearest enclosing one that has a line.
[[nodiscard]] int line_of_pointer(const LineMap& lines, std::string pointer);

// ErrorKind::Usage, "NAME:LINE: what": how everything that is wrong in a file is said.
[[nodiscard]] Error error_at(const std::string& name, int line, const std::string& what);

// "a non-breaking blank (U+00A0): write a plain one": the first character that looks like another
// one; empty when there is none. In free text they are what they are.
[[nodiscard]] std::string odd_character(std::string_view text);

// Errors are as error_at() makes them.
[[nodiscard]] Result<LineMap> parse_yaml(const std::string& text, const std::string& name,
                                         json& out);

}  // namespace roulette::chaos::experiment

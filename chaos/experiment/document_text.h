// An experiment's JSON tree as the text of a file.
//
// Invariant: parse_yaml() of the text gives the same tree, and a "${" in it is not read as a
// variable.
#pragma once

#include <string>

#include "common/json/json.h"

namespace roulette::chaos::experiment {

[[nodiscard]] std::string json_document(const json& document);
// For a person to read and edit.
[[nodiscard]] std::string yaml_document(const json& document);

}  // namespace roulette::chaos::experiment

// Holds a JSON tree against the experiment schema (draft-07) and reports the deepest violation with
// its place.
//
// valijson stays in schema.cpp: it is the most expensive header of the tree.
#pragma once

#include <optional>
#include <string>

#include "common/json/json.h"

namespace roulette::chaos::experiment {

struct SchemaViolation {
  std::string pointer;  // JSON pointer of the value (or of the unknown key)
  std::string what;
};

[[nodiscard]] std::optional<SchemaViolation> check_experiment_schema(
    const json& document);
[[nodiscard]] std::optional<SchemaViolation> check_against_schema(const json& schema_document,
                                                                  const json& document);

}  // namespace roulette::chaos::experiment

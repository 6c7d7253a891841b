// Where a system publishes a value that it makes at its start, such as a key or an address.
#pragma once

#include <string>

#include "chaos/experiment/client_plan.h"
#include "common/json/json.h"

namespace roulette::chaos::workload {

struct ValueSource {
  std::string file = {};
  RequestTemplate request = {};  // if there is no file
  std::string field = {};        // a JSON pointer; empty: the whole text
};

// Of an object that the schema accepted.
[[nodiscard]] inline ValueSource read_value_source(const json& object) {
  ValueSource out{object.value("file", ""), read_request(object), object.value("field", "")};
  out.request.method = "GET";
  return out;
}

}  // namespace roulette::chaos::workload

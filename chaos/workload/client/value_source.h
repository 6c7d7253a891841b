// A value that a system makes at its start, such as a key or an address, in a file or at a URL.
//
// Invariant: no error quotes what was read.
#pragma once

#include <string>

#include "chaos/experiment/client_plan.h"
#include "common/base/result.h"
#include "common/json/json.h"

namespace roulette::chaos::workload {

struct ValueSource {
  std::string file = {};
  RequestTemplate request = {};  // if there is no file
  std::string field = {};        // a JSON pointer; empty: the whole text
};

// Of an object that the schema accepted.
[[nodiscard]] ValueSource read_value_source(const json& object);
// Blocks. A URL that does not serve yet is asked again for 30 s.
[[nodiscard]] Result<std::string> value_at_source(const ValueSource& source);

}  // namespace roulette::chaos::workload

// Content that is passed on in pieces, because it may not fit into memory.
#pragma once

#include <functional>
#include <string_view>

#include "common/base/result.h"

namespace roulette::chaos::inline base::files {

// A piece is valid only during the call. The owner of a sink reports its errors.
using Sink = std::function<void(std::string_view piece)>;
using Producer = std::function<Status(const Sink&)>;

// `text` must outlive it.
[[nodiscard]] inline Producer producer_of(std::string_view text) {
  return [text](const Sink& out) {
    out(text);
    return Status();
  };
}

}  // namespace roulette::chaos::inline base::files

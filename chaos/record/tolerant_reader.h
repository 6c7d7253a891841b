// Reads records for displays and alarms, which use whatever a line has. See growing_file.h for a
// file that is still being written.
//
// Invariant: no line is an error. One that is not a JSON object has no fields.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <string_view>

#include "chaos/record/field_reader.h"

namespace roulette::chaos::record {

class LineParser {
 public:
  // The result, and each string_view that is read from it, is valid until the next call.
  [[nodiscard]] FieldReader parse(std::string_view line, At at = {});

 private:
  scratch::JsonParser parser_;
};

enum class LinesRead : std::uint8_t { All, NotOpened, Damaged };  // Damaged: not read to its end
// A plain or compressed record, including its header. Lines are numbered from 1.
[[nodiscard]] LinesRead read_each_line(const std::filesystem::path& path,
                                       const std::function<void(FieldReader&)>& take);

}  // namespace roulette::chaos::record

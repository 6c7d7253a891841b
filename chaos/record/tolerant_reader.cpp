// See tolerant_reader.h.
#include "chaos/record/tolerant_reader.h"

#include <string>

#include "chaos/base/files/record_file.h"

namespace roulette::chaos::record {

FieldReader LineParser::parse(std::string_view line, At at) {
  static const scratch::JsonValue kNoFields;
  const scratch::JsonValue* value = parser_.parse(line);
  const bool is_object = value != nullptr && value->kind == scratch::JsonValue::Kind::Object;
  return {is_object ? *value : kNoFields, at};
}

LinesRead read_each_line(const std::filesystem::path& path,
                         const std::function<void(FieldReader&)>& take) {
  files::RecordStream file(path);
  if (!file) return LinesRead::NotOpened;
  LineParser parser;
  std::uint32_t number = 0;
  for (std::string line; std::getline(file, line);) {
    FieldReader fields = parser.parse(line, {.line = ++number});
    take(fields);
  }
  return file.bad() ? LinesRead::Damaged : LinesRead::All;
}

}  // namespace roulette::chaos::record

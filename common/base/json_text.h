// Prints JSON and reads optional members without throwing, for json and ordered_json.
//
// Bytes that are not valid UTF-8 are printed as U+FFFD. Evidence bundles hold this output, so its
// layout must not change.
#pragma once

#include <cstdint>
#include <string>

namespace roulette {

// On one line, without a line end.
template <class Json>
[[nodiscard]] std::string json_line(const Json& value) {
  return value.dump(-1, ' ', false, Json::error_handler_t::replace);
}

// Indented by two spaces, with a final line end.
template <class Json>
[[nodiscard]] std::string json_document(const Json& value) {
  return value.dump(2, ' ', false, Json::error_handler_t::replace) + "\n";
}

// Empty if `object` has no string of this name.
template <class Json>
[[nodiscard]] std::string string_member(const Json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->template get<std::string>() : "";
}

// 0 if `object` has no unsigned number of this name.
template <class Json>
[[nodiscard]] std::uint64_t unsigned_member(const Json& object, const char* name) {
  const auto found = object.find(name);
  if (found == object.end() || !found->is_number_unsigned()) return 0;
  return found->template get<std::uint64_t>();
}

}  // namespace roulette

// See service_json.h.
#include "chaos/workload/client/service_json.h"

#include <algorithm>
#include <cmath>
#include <cstdint>

#include "chaos/base/text/shallow_json.h"
#include "common/base/strings.h"
#include "common/base/whole_number.h"

namespace roulette::chaos::workload {
namespace {

constexpr std::size_t kDigitsThatAlwaysFit = 18;
constexpr double kFirstInexactWhole = 9007199254740992.0;  // 2^53

bool is_big_integer(std::string_view number) {
  const std::string_view digits = number.substr(number.starts_with('-') ? 1 : 0);
  return digits.size() > kDigitsThatAlwaysFit && consists_of(digits, "0123456789") &&
         !digits.starts_with('0') && !read_whole_number<std::int64_t>(number) &&
         !read_whole_number<std::uint64_t>(number);
}

// Empty if the text has none.
std::string with_big_integers_quoted(std::string_view text) {
  std::string out;
  std::size_t copied = 0;
  bool in_string = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '\\') ++i;
    if (c == '"') in_string = !in_string;
    if (in_string || (c != '-' && (c < '0' || c > '9'))) continue;
    const std::size_t end = std::min(text.find_first_not_of("+-.eE0123456789", i), text.size());
    if (const std::string_view number = text.substr(i, end - i); is_big_integer(number)) {
      out.append(text.substr(copied, i - copied)).append("\"").append(number).append("\"");
      copied = end;
    }
    i = end - 1;
  }
  return copied == 0 ? out : out.append(text.substr(copied));
}

}  // namespace

json parse_service_json(std::string_view text) {
  const std::string quoted = with_big_integers_quoted(text);
  return parse_shallow<json>(quoted.empty() ? text : std::string_view(quoted));
}

std::optional<std::string> id_text(const json& value) {
  if (value.is_string()) return value.text();
  if (value.is_number_integer()) return value.dump();
  if (!value.is_number()) return std::nullopt;
  const auto number = value.get<double>();
  if (std::abs(number) >= kFirstInexactWhole || std::trunc(number) != number) return std::nullopt;
  return std::to_string(static_cast<std::int64_t>(number));
}

}  // namespace roulette::chaos::workload

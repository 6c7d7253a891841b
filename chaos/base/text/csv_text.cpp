// See csv_text.h.
#include "chaos/base/text/csv_text.h"

#include "chaos/base/text/terminal_text.h"

namespace roulette::chaos::inline base {
namespace {

// Spreadsheets for East Asian languages also take the full-width signs.
bool begins_formula(const Character& c) {
  return c.code == '=' || c.code == '+' || c.code == '-' || c.code == '@' || c.code == 0xff1d ||
         c.code == 0xff0b || c.code == 0xff0d || c.code == 0xff20;
}

}  // namespace

std::string csv_field(std::string_view text) {
  const std::string shown = without_direction_overrides(text);
  std::string out;
  bool at_start = true;  // of what may become a cell; blanks and quotes may be dropped from it
  for (std::string_view rest = shown; !rest.empty();) {
    const Character c = take_character(rest);
    if (at_start && begins_formula(c)) out += '\'';
    out += c.code == '"' ? "\"\"" : c.bytes;
    at_start = c.code == ';' || c.is_control() || (at_start && (c.code == ' ' || c.code == '"'));
  }
  return shown.find_first_of(",\"\r\n") == std::string::npos ? out : "\"" + out + "\"";
}

}  // namespace roulette::chaos::inline base

// See xml_text.h.
#include "chaos/base/text/xml_text.h"

#include "chaos/base/text/terminal_text.h"

namespace roulette::chaos::inline base {

std::string xml_text(std::string_view text) {
  std::string out;
  for (const char c : without_direction_overrides(text)) {
    switch (c) {
      case '&': out += "&amp;"; break;
      case '<': out += "&lt;"; break;
      case '>': out += "&gt;"; break;
      case '"': out += "&quot;"; break;
      // An attribute would make a blank of a bare one.
      case '\n': out += "&#10;"; break;
      case '\t': out += "&#9;"; break;
      default: out += static_cast<unsigned char>(c) < 0x20 ? '?' : c;
    }
  }
  return out;
}

}  // namespace roulette::chaos::inline base

// See markdown.h.
#include "chaos/evidence/programme/markdown.h"

#include "chaos/base/text/terminal_text.h"
#include "common/base/json_text.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence::programme {

std::string markdown_text(std::string_view text) {
  const std::string shown = without_direction_overrides(text);
  const std::string_view raw = shown;
  std::string out;
  for (std::size_t i = 0; i < raw.size(); ++i) {
    const char c = raw[i];
    const auto byte = static_cast<unsigned char>(c);
    if (byte < 0x20 || byte == 0x7f) out += ' ';
    // Entities, for a bare address is a link even where its marks are escaped.
    else if (c == ':' && raw.substr(i).starts_with("://"))
      out += "&#58;";
    else if (c == '@')
      out += "&#64;";
    else if (c == '.' && i >= 3 && (raw.substr(i - 3, 3) == "www" || raw.substr(i - 3, 3) == "WWW"))
      out += "&#46;";
    else if (c == '&')
      out += "&amp;";
    else if (c == '<')
      out += "&lt;";
    else if (c == '>')
      out += "&gt;";
    else if (std::string_view("\\`*_[]|~#!").find(c) != std::string_view::npos ||
             // These make a list or a rule at the beginning of a line only.
             (out.empty() && std::string_view("-+=").find(c) != std::string_view::npos))
      out += std::string("\\") + c;
    else
      out += c;
  }
  return out;
}

std::string yaml_text(std::string_view raw) {
  const std::string quoted = without_direction_overrides(json_line(json(std::string(raw))));
  std::string out;
  for (const char c : quoted) out += c == '`' ? std::string("\\u0060") : std::string(1, c);
  return out;
}

}  // namespace roulette::chaos::evidence::programme

// See markup.h.
#include "chaos/base/html/markup.h"

#include "chaos/base/text/terminal_text.h"
#include "chaos/base/text/xml_text.h"
#include "common/base/strings.h"

namespace roulette::chaos::inline base::html {

std::string escaped(std::string_view text) {
  return xml_text(visible_line(text));
}

std::string tag(const std::string& name, const std::string& html, const std::string& attributes) {
  return "<" + name + (attributes.empty() ? "" : " " + attributes) + ">" + html + "</" + name + ">";
}

std::string attribute(const std::string& name, std::string_view value) {
  return name + "=\"" + escaped(value) + "\"";
}

std::string styled(std::string_view classes) {
  return attribute("class", classes);
}

std::string code(std::string_view text) {
  return tag("code", escaped(text));
}

std::string prose(std::string_view text) {
  std::string out;
  for (;;) {
    const std::size_t open = text.find('`');
    const std::size_t close = open == std::string_view::npos ? open : text.find('`', open + 1);
    if (close == std::string_view::npos) return out + escaped(text);
    out += escaped(text.substr(0, open)) + code(text.substr(open + 1, close - open - 1));
    text.remove_prefix(close + 1);
  }
}

std::string bullet_list(const std::vector<std::string>& texts) {
  if (texts.empty()) return "";
  return tag("ul",
             joined(texts, "\n", [](const std::string& one) { return tag("li", prose(one)); }));
}

std::string scrolling(const std::string& label, const std::string& html) {
  return tag("div", html,
             R"(class="wide" tabindex="0" role="region" )" + attribute("aria-label", label));
}

std::string table_of(const std::string& caption, const std::vector<std::string>& heads,
                     const std::string& rows, const std::string& style) {
  const std::string head =
      joined(heads, "", [](const std::string& one) { return tag("th", one, "scope=\"col\""); });
  return scrolling(caption, tag("table",
                                tag("caption", escaped(caption)) + tag("thead", tag("tr", head)) +
                                    tag("tbody", "\n" + rows),
                                styled(style)));
}

}  // namespace roulette::chaos::inline base::html

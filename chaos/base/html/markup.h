// Pieces of HTML.
//
// Invariant: a parameter named `html`, `heads`, `rows` or `attributes` is markup already. Every
// other text is escaped here.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace roulette::chaos::inline base::html {

[[nodiscard]] std::string escaped(std::string_view text);
[[nodiscard]] std::string tag(const std::string& name, const std::string& html,
                              const std::string& attributes = "");
[[nodiscard]] std::string attribute(const std::string& name, std::string_view value);
[[nodiscard]] std::string styled(std::string_view classes);
[[nodiscard]] std::string code(std::string_view text);
// Sets `this` as code.
[[nodiscard]] std::string prose(std::string_view text);
[[nodiscard]] std::string bullet_list(const std::vector<std::string>& texts);
// For what may be wider than a phone.
[[nodiscard]] std::string scrolling(const std::string& label, const std::string& html);
[[nodiscard]] std::string table_of(const std::string& caption,
                                   const std::vector<std::string>& heads, const std::string& rows,
                                   const std::string& style = "rows");

}  // namespace roulette::chaos::inline base::html

// See person_name.h.
#include "chaos/evidence/programme/person_name.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include <utf8proc.h>

namespace roulette::chaos::evidence::programme {
namespace {

using CodePoints = std::vector<utf8proc_int32_t>;
using NameWords = std::multiset<CodePoints>;

constexpr utf8proc_int32_t kDotlessI = 0x131, kDotAbove = 0x307;

bool is_among(utf8proc_int32_t c, std::u32string_view set) {
  return set.find(static_cast<char32_t>(c)) != std::u32string_view::npos;
}

// Decomposed, which compares like NFKC_Casefold. Bytes that are not UTF-8 stay as they are.
CodePoints case_folded(const std::string& text) {
  constexpr auto kOptions = static_cast<utf8proc_option_t>(UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT |
                                                           UTF8PROC_CASEFOLD | UTF8PROC_IGNORE);
  const auto* bytes = reinterpret_cast<const utf8proc_uint8_t*>(text.data());
  const auto size = static_cast<utf8proc_ssize_t>(text.size());
  const utf8proc_ssize_t length = utf8proc_decompose(bytes, size, nullptr, 0, kOptions);
  if (length < 0) return CodePoints(bytes, bytes + size);
  CodePoints all(static_cast<std::size_t>(length));
  utf8proc_decompose(bytes, size, all.data(), length, kOptions);
  // Turkish has I with and without a dot in both cases, which the default folding keeps apart.
  CodePoints out;
  for (const utf8proc_int32_t c : all) {
    if (c == kDotAbove && !out.empty() && out.back() == 'i') continue;
    out.push_back(c == kDotlessI ? 'i' : c);
  }
  return out;
}

bool is_blank(utf8proc_int32_t c) {
  const utf8proc_category_t kind = utf8proc_category(c);
  return kind >= UTF8PROC_CATEGORY_ZS && kind <= UTF8PROC_CATEGORY_CF;
}

bool ends_word(utf8proc_int32_t c) {
  const utf8proc_category_t kind = utf8proc_category(c);
  return is_blank(c) || (kind >= UTF8PROC_CATEGORY_PC && kind <= UTF8PROC_CATEGORY_PO) ||
         is_among(c, U"+|`\u02bc");
}

// "Ana Example (SRE) <ana@example.org>" is Ana Example.
CodePoints without_brackets(const CodePoints& text) {
  CodePoints out;
  int depth = 0;
  for (const utf8proc_int32_t c : text) {
    if (is_among(c, U"(<[")) ++depth;
    if (depth == 0) out.push_back(c);
    if (is_among(c, U")>]") && depth > 0) --depth;
  }
  return out;
}

// Adds the text as one name ("Example, Ana") and as a list of names ("Ana, Ben and Cy").
void add_readings(CodePoints text, std::set<NameWords>& out) {
  const CodePoints conjunction{'a', 'n', 'd'};
  NameWords whole, part;
  CodePoints word;
  text.push_back(',');
  for (const utf8proc_int32_t c : text) {
    if (!ends_word(c)) {
      word.push_back(c);
      continue;
    }
    if (!word.empty() && word != conjunction) {
      whole.insert(word);
      part.insert(word);
    }
    if ((word == conjunction || is_among(c, U",;/&+|\n\u3001\u060c")) && !part.empty())
      out.insert(std::exchange(part, {}));
    word.clear();
  }
  if (!whole.empty()) out.insert(whole);
}

std::set<NameWords> readings(const std::string& text) {
  CodePoints folded = case_folded(text);
  std::set<NameWords> out;
  add_readings(without_brackets(folded), out);
  // Some scripts are written with or without a space between the names.
  std::erase_if(folded, is_blank);
  out.insert(NameWords{folded});
  return out;
}

}  // namespace

bool share_a_person(const std::string& a, const std::string& b) {
  const std::set<NameWords> others = readings(b);
  return std::ranges::any_of(readings(a),
                             [&](const NameWords& name) { return others.contains(name); });
}

bool is_short_for(const std::string& log_name, const std::string& name) {
  CodePoints folded = case_folded(name);  // a log's names are ASCII
  std::erase_if(folded, [](auto c) { return utf8proc_category(c) == UTF8PROC_CATEGORY_MN; });
  std::set<NameWords> names = readings(name);
  add_readings(without_brackets(folded), names);
  for (const NameWords& words : readings(log_name))
    for (const NameWords& full : names)
      if (std::ranges::includes(full, words)) return true;
  return false;
}

bool is_blank_name(const std::string& text) {
  return std::ranges::all_of(case_folded(text), is_blank);
}

}  // namespace roulette::chaos::evidence::programme

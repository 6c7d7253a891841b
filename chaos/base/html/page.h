// A page of results: a first screen that needs no knowledge of the tool, and sections below it.
//
// Invariant: it is complete without scripts or a network. The report of a run has charts, so
// chaos/evidence/web/page.js writes the same markup from the same FirstScreen.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/json/json.h"

namespace roulette::chaos::inline base::html {

enum class Tone : std::uint8_t { Pass, Fail, Open };
// Of "pass", "fail", or any other result.
[[nodiscard]] Tone tone_of(std::string_view verdict);

// Texts of a sentence or two.
struct FirstScreen {
  Tone tone = Tone::Open;
  std::string result;  // a word or two
  std::string happened, strength, next;
};
// `first_screen` of `roulette explain --json` and of the live page's API.
[[nodiscard]] ordered_json first_screen_json(const FirstScreen& first);

struct Section {
  std::string id, title;
  std::string html;  // empty: the section is left out
  bool is_folded = true;
};

struct Page {
  std::string kind;  // a class of the style sheet
  std::string title;
  std::string note_html;  // below the title
  FirstScreen first;
  std::vector<Section> sections;
  std::string source;  // the file that it is made from
};

[[nodiscard]] std::string page_text(const Page& page);

// "1500 sat paid" becomes "0.000015 BTC paid".
[[nodiscard]] std::string with_amounts_in_btc(std::string_view text);

}  // namespace roulette::chaos::inline base::html

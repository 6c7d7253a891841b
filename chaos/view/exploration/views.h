// An exploration for people and for CI: text for a terminal, JUnit XML, and one HTML page.
//
// Invariant: each view follows from explore.json and `strength` alone, and text from a user's file
// or service is escaped. The JUnit XML has a failure or an error unless the verdict is `pass`.
// `strength` is the sentence of explore::stored_strength(). The views of a bundle have none.
#pragma once

#include <cstddef>
#include <filesystem>
#include <string>

#include "chaos/base/html/page.h"
#include "chaos/explore/record/exploration.h"

namespace roulette::chaos::view {

inline constexpr std::size_t kTextColumns = 80;

// The end of `roulette explore`: the undecided cells, the findings, the table of parts, three
// lines, and last the verdict. `folder` is the exploration's, as the printed commands should name
// it. Sentences are wrapped at `width`; commands and the verdict's line are not.
[[nodiscard]] std::string result_text(const explore::Exploration& exploration,
                                      const std::filesystem::path& folder,
                                      std::size_t width = kTextColumns);
// For `roulette explain`: the same, after the grid, what is not covered, and the strength.
[[nodiscard]] std::string grid_text(const explore::Exploration& exploration,
                                    const std::filesystem::path& folder,
                                    const std::string& strength = "",
                                    std::size_t width = kTextColumns);

// A test case for each cell, each finding and the verdict. A cell of the search that has neither
// held nor failed is skipped.
[[nodiscard]] std::string exploration_junit(const explore::Exploration& exploration,
                                            const std::string& strength = "");

// What its report and the live page say first.
[[nodiscard]] html::FirstScreen exploration_first_screen(const explore::Exploration& exploration);

// Complete without scripts or a network. Paths in it are relative to the exploration's folder.
[[nodiscard]] std::string exploration_html(const explore::Exploration& exploration,
                                           const std::string& strength = "");

}  // namespace roulette::chaos::view

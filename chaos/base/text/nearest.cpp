// See nearest.h.
#include "chaos/base/text/nearest.h"

#include <algorithm>

namespace roulette::chaos::inline base {
namespace {

constexpr std::size_t kLongestWord = 64;  // no command or flag is longer
constexpr std::size_t kLeastBeginning = 4;

}  // namespace

std::size_t edits_between(const std::string& a, const std::string& b) {
  std::vector<std::vector<std::size_t>> cost(a.size() + 1, std::vector<std::size_t>(b.size() + 1));
  for (std::size_t i = 0; i <= a.size(); ++i) cost[i][0] = i;
  for (std::size_t j = 0; j <= b.size(); ++j) cost[0][j] = j;
  for (std::size_t i = 1; i <= a.size(); ++i) {
    for (std::size_t j = 1; j <= b.size(); ++j) {
      const std::size_t change = a[i - 1] == b[j - 1] ? 0 : 1;
      cost[i][j] = std::min({cost[i - 1][j] + 1, cost[i][j - 1] + 1, cost[i - 1][j - 1] + change});
      const bool swapped = i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1];
      if (swapped) cost[i][j] = std::min(cost[i][j], cost[i - 2][j - 2] + 1);
    }
  }
  return cost[a.size()][b.size()];
}

std::optional<std::string> nearest_word(const std::string& typed,
                                        const std::vector<std::string>& known) {
  if (typed.empty() || typed.size() > kLongestWord) return std::nullopt;
  std::optional<std::string> best;
  std::size_t fewest = std::max<std::size_t>(1, typed.size() / 3) + 1;
  for (const std::string& word : known) {
    const std::size_t edits = edits_between(typed, word);
    if (edits >= fewest) continue;
    fewest = edits;
    best = word;
  }
  if (best) return best;
  for (const std::string& word : known) {
    const std::size_t shorter = std::min(typed.size(), word.size());
    if (shorter >= kLeastBeginning && typed.substr(0, shorter) == word.substr(0, shorter))
      return word;
  }
  return std::nullopt;
}

}  // namespace roulette::chaos::inline base

// A list of words as one text.
#pragma once

#include <string>
#include <vector>

namespace roulette::chaos {

[[nodiscard]] inline std::string joined(const std::vector<std::string>& words,
                                        const char* between) {
  std::string out;
  for (const std::string& word : words) out.append(out.empty() ? "" : between).append(word);
  return out;
}

}  // namespace roulette::chaos

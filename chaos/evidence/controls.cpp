// See controls.h.
#include "chaos/evidence/controls.h"

#include <algorithm>
#include <array>

#include "chaos/evidence/controls_text.h"

namespace roulette::evidence {

std::string_view controls_text() {
  return kControlsText;
}

bool asks_of_keys(std::string_view reference) {
  constexpr std::array<std::string_view, 6> kOfKeys{"1.02.2", "1.04.6", "1.04.7",
                                                    "1.04.8", "1.05.2", "A1.2"};
  return std::find(kOfKeys.begin(), kOfKeys.end(), reference) != kOfKeys.end();
}

bool shows_keys(const check::Verdict& verdict) {
  return std::ranges::any_of(verdict.invariants, [](const check::InvariantResult& result) {
    return result.id == "signing-policy-respected";
  });
}

}  // namespace roulette::evidence

// Templates for the findings about a user's own system. See wording.h.
#include "chaos/check/wording.h"

namespace roulette::check {

std::span<const Wording> system_wording() {
  static constexpr Wording kTable[] = {
      {"paid-twice", "paid-twice: {detail}"},
      {"lost", "lost: {detail}"},
      {"refused-and-paid", "refused-and-paid: {detail}"},
      {"paid-but-told-failed", "paid-but-told-failed: {detail}"},
      {"other-amount", "other-amount: {detail}"},
      {"not-back-in-time", "not-back-in-time: {detail}"},
      {"no-fault-injected", "nobody was struck"},
      {"system-doubt", "{detail}"},
  };
  return kTable;
}

}  // namespace roulette::check

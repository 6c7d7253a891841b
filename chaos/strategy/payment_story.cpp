// See payment_story.h.
#include "chaos/strategy/payment_story.h"

#include <cstdio>

namespace roulette::chaos {

void print_stories(const check::Verdict& verdict) {
  if (verdict.stories.empty()) return;
  const check::PaymentStory& story = verdict.stories.front();
  std::fprintf(stderr, "\n\n%s\n  %s\n", story.subject.c_str(), story.title.c_str());
  const std::int64_t began = story.steps.empty() ? 0 : story.steps.front().t_us.value_or(0);
  for (const check::StoryStep& step : story.steps) {
    char when[32] = "";
    if (step.t_us)
      std::snprintf(when, sizeof when, "%+.3f s", static_cast<double>(*step.t_us - began) / 1e6);
    std::fprintf(stderr, "  %10s  %-9s %s\n", when, step.who.c_str(), step.what.c_str());
  }
  std::fprintf(stderr, "  To mend it: %s", story.remedy.c_str());
  if (verdict.stories.size() > 1)
    std::fprintf(stderr, "\n  and %zu more like it: `roulette report` tells each",
                 verdict.stories.size() - 1);
}

}  // namespace roulette::chaos

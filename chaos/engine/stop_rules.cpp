// See stop_rules.h.
#include "chaos/engine/stop_rules.h"

namespace roulette::chaos::engine {

std::optional<std::string> StopRules::broken(const Load& load, Instant now) {
  std::optional<std::string> why;
  for (std::size_t i = 0; i < rules_.size(); ++i) {
    const experiment::StopRule& rule = rules_[i];
    const double value = rule.metric == "error_rate" ? load.error_rate()
                         : rule.metric == "p99_ms"   ? load.counts().p99_ms
                                                     : static_cast<double>(load.counts().open);
    if (value <= rule.above) {
      since_[i].reset();
    } else if (!since_[i]) {
      since_[i] = now;
    } else if (!why && now - *since_[i] >= milliseconds(rule.for_ms)) {
      why = "stop condition: " + rule.metric + " above " + std::to_string(rule.above) + " for " +
            std::to_string(rule.for_ms) + " ms";
    }
  }
  return why;
}

}  // namespace roulette::chaos::engine

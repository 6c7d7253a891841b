// `stop:` of an experiment: what ends its load before its time.
//
// Invariant: a rule applies once its metric stood above its bound without a break for its time.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "chaos/engine/load/load.h"
#include "chaos/experiment/experiment.h"

namespace roulette::chaos::engine {

class StopRules {
 public:
  explicit StopRules(const std::vector<experiment::StopRule>& rules)
      : rules_(rules), since_(rules.size()) {}
  // Why the load ends now, if it does.
  [[nodiscard]] std::optional<std::string> broken(const Load& load, Instant now);

 private:
  std::vector<experiment::StopRule> rules_;
  std::vector<std::optional<Instant>> since_;  // it is above its bound
};

}  // namespace roulette::chaos::engine

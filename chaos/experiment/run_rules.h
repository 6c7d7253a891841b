// What of an experiment only its run looks at: figures of the user's own that stop it, and the list
// that is executed before it.
//
// Invariant: of rules without a defect each figure stands alone, and its bound says which way is
// worse. They are read from the experiment's text and change nothing that is drawn or judged.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chaos/base/request/request_template.h"
#include "chaos/experiment/experiment.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {

inline constexpr std::size_t kMostKpis = 16;  // of a run; each has a thread that asks

// None: what counts is that it answers well. Both: a defect.
enum class Bound : std::uint8_t { Above, Below, None, Both };

struct KpiRule {
  std::string prometheus, query;     // "http://127.0.0.1:9090", and a query that gives one number
  std::string http;                  // an address that answers 2xx as long as all is well
  std::vector<std::string> command;  // prints a number as its last word; without a bound: ends well
  Bound bound = Bound::None;         // what is worse than the limit
  double limit = 0;
  std::uint32_t for_ms = 0;
  RequestTemplate request;                        // `headers` and `tls` for the address
  std::optional<double> no_data;                  // stands for a query's NaN or empty result
  [[nodiscard]] std::string metric_text() const;  // for people, without secrets
};

struct PreflightCheck {
  std::string name;  // "targets", "disk", "clock"; with a command: the user's own words
  std::vector<std::string> command;
  std::uint32_t within_s = 60;   // of a command
  std::uint64_t least_mb = 500;  // of "disk"
};

struct RunRules {
  std::vector<KpiRule> kpis;  // rules of `stop` on the run's own clients are Experiment::stop
  std::vector<PreflightCheck> preflight;
};
// Of an experiment that load_experiment() returned.
[[nodiscard]] Result<RunRules> run_rules(const Experiment& experiment);
// Of an extension that the schema accepted.
[[nodiscard]] std::optional<PlanDefect> run_rules_defect(const json& extension);

}  // namespace roulette::chaos::experiment

// Polls the user's own metrics while a run injects faults. Each has its own thread, so that one
// that hangs delays nothing else.
//
// Invariants: a missing metric is beyond any bound, and its last value is never reported instead. A
// rule applies once its metric was beyond its bound without a break for its time. Polling ends when
// the object is destroyed.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chaos/experiment/run_rules.h"
#include "common/base/result.h"
#include "common/base/time.h"

namespace roulette::chaos::engine {

struct KpiReading {
  bool asked = false;           // it has answered, or failed to, at least once
  std::optional<double> value;  // nothing: `why`; of a figure without a bound 0: all is well
  std::string why;
};

class KpiWatch {
 public:
  explicit KpiWatch(const std::vector<experiment::KpiRule>& rules);
  ~KpiWatch();  // waits for a question under way: kAnswerLimit at most
  KpiWatch(const KpiWatch&) = delete;
  KpiWatch& operator=(const KpiWatch&) = delete;

  [[nodiscard]] KpiReading latest(std::size_t rule) const;
  // The first figure that is not there, for a run that would begin blind.
  [[nodiscard]] Status all_there() const;
  // Why the load ends now, if it does. Asked several times a second.
  [[nodiscard]] std::optional<std::string> broken(Instant now);

 private:
  struct Asker;
  std::vector<std::unique_ptr<Asker>> askers_;
  std::vector<std::optional<Instant>> since_;  // it is beyond its bound
};

// Of an answer of Prometheus' /api/v1/query: the one number in it, or `no_data` for NaN or none.
[[nodiscard]] Result<double> prometheus_value(const std::string& body,
                                              std::optional<double> no_data = {});
// The last word of what a program said.
[[nodiscard]] Result<double> printed_value(const std::string& said);

}  // namespace roulette::chaos::engine

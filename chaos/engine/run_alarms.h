// Reports a safety violation while the run is in progress: to the watcher, and in the alarm log.
//
// Invariant: each kind of alarm is reported once. An alarm does not stop the run.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "chaos/engine/run.h"
#include "chaos/record/record_watch.h"

namespace roulette::chaos::engine {

class RunAlarms {
 public:
  // The subject and the workload have started. `on_alarm` gets "KIND: text".
  RunAlarms(const experiment::Experiment& experiment, RunFolder& folder, targets::Subject& subject,
            workload::Workload& workload, RunWatcher& watcher,
            std::function<void(const std::string&)> on_alarm);
  // Looks for the last time. Call it before the records are exported.
  void finish();

 private:
  void look();
  void report(const std::string& kind, const std::string& text);

  RunFolder& folder_;
  targets::Subject& subject_;
  workload::Workload& workload_;
  RunWatcher& watcher_;
  std::function<void(const std::string&)> on_alarm_;
  std::set<std::string> reported_;              // kinds
  std::optional<record::RecordWatch> records_;  // nothing: the workload reports a violation
  std::string violation_kind_;                  // of the alarm for that
  runtime::Timer timer_;
};

}  // namespace roulette::chaos::engine

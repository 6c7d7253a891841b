// The figures that all daemons have alike, and what their own are made with.
//
// Invariant: every name begins with `roulette_<role>_`. Numbers that a machine keeps are followed,
// so /metrics and the records cannot disagree. The registry is the process's: links count in it
// until their very end, when a daemon's own parts are gone.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "common/base/ids.h"
#include "common/runtime/event_log.h"
#include "common/runtime/metrics.h"

namespace roulette::runtime {

class DaemonMetrics {
 public:
  DaemonMetrics(Role role, Metrics& registry) : registry_(registry), role_(role) {}
  virtual ~DaemonMetrics() = default;
  DaemonMetrics(const DaemonMetrics&) = delete;
  DaemonMetrics& operator=(const DaemonMetrics&) = delete;

  [[nodiscard]] Metrics& registry() { return registry_; }
  void message(const char* name);        // one that was taken; `name` is a literal
  void dropped(const std::string& why);  // a message or greeting that was not
  void misrouted();                      // a message that its sender's role may not send
  // The highest values since start beside their bounds, for `limits` events.
  [[nodiscard]] virtual EventFields limits() const = 0;

 protected:
  void set(const char* name, const char* help, double value);
  void count(const char* name, const char* help, std::uint64_t total, const Labels& labels = {});

  Metrics& registry_;

 private:
  [[nodiscard]] std::string full_name(const char* name) const;

  Role role_;
  std::vector<std::pair<const char*, Counter*>> messages_;  // by the address of the name
};

}  // namespace roulette::runtime

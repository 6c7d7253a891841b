// A machine without power sends no FIN, and the kernel of a killed process does. So the taps on
// this machine keep the end of such a part's connections from its peers (docs/guides/faults.md).
//
// Invariant: those connections are reset by end(), or by the end of the tap's lease.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "chaos/base/process/proc_files.h"
#include "chaos/experiment/tap_plan.h"
#include "chaos/targets/system/tap_faults.h"

namespace roulette::chaos::targets {

class TapOutages {
 public:
  TapOutages(const std::vector<experiment::TapPlan>& plans, const TapHolders& taps)
      : plans_(plans), taps_(taps) {}

  // Before the part is killed, with the sockets that it has.
  void begin(const std::string& part, const std::vector<TcpSocket>& sockets);
  // The taps that have reported that they keep silent for it.
  [[nodiscard]] std::vector<std::string> confirmed(const std::string& part) const;
  // Its machine is back. Does nothing for a part that has its power.
  void end(const std::string& part);

 private:
  struct Outage {
    std::int64_t id = 0;
    std::vector<std::string> taps = {};
  };

  const std::vector<experiment::TapPlan>& plans_;
  const TapHolders& taps_;
  std::map<std::string, Outage> outages_;  // by part
  std::int64_t last_id_ = 0;
};

}  // namespace roulette::chaos::targets

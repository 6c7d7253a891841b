// Network faults whose victim is a tap (docs/guides/network-faults.md).
//
// Invariant: a fault whose tap was lost, or did not report its end, has a problem as its evidence.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "chaos/fault/network_control.h"
#include "chaos/tap/tap_holder.h"

namespace roulette::chaos::targets {

using TapHolders = std::map<std::string, std::unique_ptr<tap::TapHolder>>;

class TapFaults final : public fault::NetworkControl {
 public:
  TapFaults(runtime::EventLoop& loop, const TapHolders& taps) : loop_(loop), taps_(taps) {}

  [[nodiscard]] Status begin(const fault::NetworkFault& fault) override;
  void end(std::uint32_t id, std::function<void(fault::NetworkEvidence)> healed) override;

 private:
  runtime::EventLoop& loop_;
  const TapHolders& taps_;
  std::map<std::uint32_t, std::string> victims_;  // of the faults in effect
};

}  // namespace roulette::chaos::targets

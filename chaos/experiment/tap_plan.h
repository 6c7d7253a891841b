// `system.taps` of an experiment file, and the names of the points at a tap.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

#include "chaos/experiment/plan_defect.h"

namespace roulette::chaos {

struct TapPlan {
  std::string name, listen, to;  // "127.0.0.1:18500"
};

// "node-rpc.sendrawtransaction.answer.before": a message that passes a tap.
struct TapPoint {
  std::string tap, method;
  bool answer = false;  // held when the other side has done it; else before it has seen it
};
[[nodiscard]] std::optional<TapPoint> parse_tap_point(std::string_view text);

// Of an object that the schema accepted.
[[nodiscard]] TapPlan read_tap(const std::string& name, const nlohmann::json& object);
// The pointer starts at `system`.
[[nodiscard]] std::optional<PlanDefect> tap_defect(const TapPlan& tap);
// Why this tap can never see the point, and what to write instead; empty if it can.
[[nodiscard]] std::string tap_point_defect(const TapPlan& tap, const TapPoint& point);

}  // namespace roulette::chaos

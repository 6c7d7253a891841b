// See tap_plan.h.
#include "chaos/experiment/tap_plan.h"

#include <nlohmann/json.hpp>

namespace roulette::chaos {

std::optional<TapPoint> parse_tap_point(std::string_view text) {
  constexpr std::string_view kRequest = ".request.before", kAnswer = ".answer.before";
  TapPoint out;
  out.answer = text.ends_with(kAnswer);
  if (!out.answer && !text.ends_with(kRequest)) return std::nullopt;
  text.remove_suffix(out.answer ? kAnswer.size() : kRequest.size());
  const std::size_t dot = text.find('.');
  if (dot == 0 || dot == std::string_view::npos || dot + 1 == text.size()) return std::nullopt;
  out.tap = std::string(text.substr(0, dot));
  out.method = std::string(text.substr(dot + 1));
  return out;
}

TapPlan read_tap(const std::string& name, const nlohmann::json& object) {
  return {name, object.at("listen"), object.at("to")};
}

std::optional<PlanDefect> tap_defect(const TapPlan& tap) {
  if (tap.listen != tap.to) return std::nullopt;
  return PlanDefect{"/taps/" + tap.name,
                    "it would talk to itself: listen on another port, and "
                    "point your program at that one"};
}

std::string tap_point_defect(const TapPlan& /*tap*/, const TapPoint& /*point*/) {
  return {};
}

}  // namespace roulette::chaos

// `system.taps` of an experiment file, and the names of the points at a tap.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/base/text/plan_defect.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {

struct PartPlan;

inline constexpr std::size_t kMaxPointNameBytes = 256;
// At a tap of a member of a quorum, the name of the first message of each signing session.
inline constexpr char kSessionPoint[] = "session";

// An entry of `taps.NAME.points`: the messages that pass all its tests get its name.
struct OwnPoint {
  std::string name, of;  // of: empty for any message
  std::int64_t min_bytes = 0, max_bytes = std::numeric_limits<std::int64_t>::max();
  std::vector<std::string> contains = {};  // bytes
};

struct TapPlan {
  std::string name, listen, to;  // "127.0.0.1:18500"
  std::vector<OwnPoint> points = {};
  // A part on another host or in pods: the tap runs there. Without `listen`, the part's connections
  // to `to` are redirected to it.
  std::string beside = {};
  // With neither `listen` nor `beside`: see is_redirected(). The run chooses `listen`.
  bool redirects = false;
  std::vector<std::string> from = {};  // empty: every part
  bool temporary = false;              // if the run starts it, it ends with the run or the tool
  bool shares_port = false;     // another tap beside its part leads to this port of another server
  std::string unexpanded = {};  // why this entry could not become a tap for each member
};

// Whether this part's connections to `to` are led through the tap, at their system calls.
[[nodiscard]] bool is_redirected(const PartPlan& part, const TapPlan& tap);

// "node-rpc.sendrawtransaction.answer.before": a message that passes a tap.
struct TapPoint {
  std::string tap, method;
  bool answer = false;  // held when the other side has done it; else before it has seen it
};
[[nodiscard]] std::optional<TapPoint> parse_tap_point(std::string_view text);

// Whether a name is one of raw TCP: "tcp", "tcp.3".
[[nodiscard]] bool names_burst(std::string_view name);

// Of an object that the schema accepted.
[[nodiscard]] TapPlan read_tap(const std::string& name, const json& object);
// The pointer starts at `system`.
[[nodiscard]] std::optional<PlanDefect> tap_defect(const TapPlan& tap);
[[nodiscard]] std::optional<PlanDefect> tap_place_defect(const TapPlan& tap,
                                                         const std::vector<PartPlan>& parts);
// Why this tap can never see the point, and what to write instead; empty if it can. Only a tap
// with `points` is checked.
[[nodiscard]] std::string tap_point_defect(const TapPlan& tap, const TapPoint& point);

}  // namespace roulette::chaos::experiment

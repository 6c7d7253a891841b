// See tap_plan.h.
#include "chaos/experiment/tap_plan.h"

#include <algorithm>
#include <utility>

#include "chaos/experiment/part_plan.h"
#include "common/base/bytes.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {
namespace {

constexpr std::string_view kDigits = "0123456789";

// Names ignore case, and a space stands for a dot.
std::string plain_spelling(std::string_view name) {
  std::string out = lower_case(name);
  std::ranges::replace(out, ' ', '.');
  return out;
}

// Whether `name` is `stem`, or `stem` and a number from 1.
bool is_numbered(const std::string& name, const std::string& stem) {
  return name == stem || (name.starts_with(stem + ".") && !name.starts_with(stem + ".0") &&
                          consists_of(name.substr(stem.size() + 1), kDigits));
}

// Why no message can have this name; empty if one can.
std::string name_defect(const std::string& written) {
  const std::string name = plain_spelling(written);
  if (name.size() > kMaxPointNameBytes)
    return "a message's name has at most " + std::to_string(kMaxPointNameBytes) + " bytes";
  if (std::ranges::any_of(name, [](unsigned char c) { return c < ' ' || c == 0x7f || c == ','; }))
    return "a message's name has no comma or control character: write one fault for each name";
  if (name.starts_with("tcp.") && !is_numbered(name, "tcp"))
    return "'" + written + "' is not a raw TCP point: write tcp, or tcp.N with N from 1";
  if ((name == "tls" || name.starts_with("tls.")) && name != "tls.handshake" &&
      !is_numbered(name, "tls.data"))
    return "'" + written +
           "' is not a TLS point: write tls.handshake, tls.data, or tls.data.N with N from 1";
  if (name.find("://") != std::string::npos)
    return "'" + written + "' is a URL: write only the verb and the path, such as POST /v1/payouts";
  return {};
}

std::string own_point_defect(const TapPlan& tap, const OwnPoint& point) {
  if (point.name == "tcp") return "the name tcp is reserved for raw TCP: choose another name";
  if (point.min_bytes > point.max_bytes)
    return "min_bytes is greater than max_bytes, so no message can match: correct one of them";
  if (point.of != point.name && std::ranges::count(tap.points, point.of, &OwnPoint::name) > 0)
    return "`of` names another of your points: write a built-in name, such as tcp or ws";
  if (plain_spelling(point.of).starts_with("tls.") && !point.contains.empty())
    return "a tap cannot search encrypted data: use min_bytes and max_bytes, or put the tap behind "
           "the program that terminates TLS";
  return name_defect(point.of);
}

std::optional<PlanDefect> redirect_defect(const TapPlan& tap, const std::vector<PartPlan>& parts) {
  const std::string at = "/taps/" + tap.name;
  for (const std::string& name : tap.from) {
    const auto part = std::ranges::find(parts, name, &PartPlan::name);
    if (part == parts.end() || !is_redirected(*part, tap))
      return PlanDefect{at + "/from", "'" + name +
                                          "' is not a part with a `command` on this machine, or it "
                                          "is the server itself"};
  }
  if (std::ranges::any_of(parts, [&](const PartPlan& part) { return is_redirected(part, tap); }))
    return std::nullopt;
  return PlanDefect{at,
                    "missing key 'listen': only a part with a `command` on this machine reaches a "
                    "tap without a change of address"};
}

OwnPoint read_own_point(const std::string& name, const json& object) {
  OwnPoint out{name, object.value("of", "")};
  out.min_bytes = object.value("min_bytes", out.min_bytes);
  out.max_bytes = object.value("max_bytes", out.max_bytes);
  if (object.contains("contains")) out.contains.push_back(object.at("contains"));
  if (object.contains("contains_hex")) {
    const Bytes bytes = from_hex(lower_case(object.at("contains_hex").get<std::string>())).value();
    out.contains.emplace_back(bytes.begin(), bytes.end());
  }
  return out;
}

}  // namespace

bool is_redirected(const PartPlan& part, const TapPlan& tap) {
  return tap.redirects && part.is_started_by_run() && !part.is_remote() && !part.is_tools_own &&
         !same_address(part.ready, tap.to) &&
         (tap.from.empty() || std::ranges::count(tap.from, part.name) > 0);
}

bool names_burst(std::string_view name) {
  return is_numbered(plain_spelling(name), "tcp");
}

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

TapPlan read_tap(const std::string& name, const json& object) {
  TapPlan out{name, object.value("listen", ""), object.at("to")};
  out.beside = object.value("beside", "");
  out.redirects = out.temporary = out.beside.empty() && out.listen.empty();
  out.from = object.value("from", out.from);
  const json points = object.value("points", json::object());
  for (const auto& [own, tests] : points.items()) out.points.push_back(read_own_point(own, tests));
  return out;
}

std::optional<PlanDefect> tap_defect(const TapPlan& tap) {
  if (!tap.unexpanded.empty()) return PlanDefect{"/taps/" + tap.name, tap.unexpanded};
  if (tap.listen == tap.to)
    return PlanDefect{"/taps/" + tap.name,
                      "it would talk to itself: listen on another port, and "
                      "point your program at that one"};
  for (const OwnPoint& point : tap.points) {
    if (std::string why = own_point_defect(tap, point); !why.empty())
      return PlanDefect{"/taps/" + tap.name + "/points/" + point.name, std::move(why)};
  }
  return std::nullopt;
}

std::optional<PlanDefect> tap_place_defect(const TapPlan& tap, const std::vector<PartPlan>& parts) {
  const std::string at = "/taps/" + tap.name;
  if (tap.redirects) return redirect_defect(tap, parts);
  if (!tap.from.empty())
    return PlanDefect{at + "/from", "only a tap without `listen` and `beside` has `from`"};
  const auto part = std::ranges::find(parts, tap.beside, &PartPlan::name);
  if (tap.beside.empty() || (part != parts.end() && part->is_remote())) return std::nullopt;
  return PlanDefect{at + "/beside", "name a part that has `host`, `pods` or `service`"};
}

std::string tap_point_defect(const TapPlan& tap, const TapPoint& point) {
  // Files from before `points` could name any method, and they and their bundles must still open.
  if (tap.points.empty()) return {};
  const std::string name = plain_spelling(point.method);
  if (std::ranges::count(tap.points, name, &OwnPoint::name) > 0) return {};
  if (name == "autocommit" && !point.answer)
    return "only an answer shows that a statement was committed: write autocommit.answer.before, "
           "or name the statement, such as insert.payouts.request.before";
  return name_defect(point.method);
}

}  // namespace roulette::chaos::experiment

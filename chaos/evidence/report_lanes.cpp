// See report_lanes.h.
#include "chaos/evidence/report_lanes.h"

#include <algorithm>
#include <map>

#include <nlohmann/json.hpp>

#include "common/crypto/hash.h"

namespace roulette::evidence {
namespace {

using Json = nlohmann::ordered_json;

constexpr std::string_view kEventsFile = "events.ndjson";

struct Slice {
  std::size_t step = 0;
  std::uint64_t records = 0;
  std::uint32_t line = 0;
};

Json lane_json(const Facts& facts, const check::Lane& lane, const EventLines& lines,
               const RunSpan& span) {
  std::string file;
  std::map<std::int64_t, Slice> sliced;
  for (const check::Lane::Step& step : lane.steps) {
    if (step.t_us < span.begin || step.t_us >= span.end) continue;
    Slice& slice = sliced[(step.t_us - span.begin) * kSlices / (span.end - span.begin)];
    if (slice.records++ == 0) slice.line = step.at.line;
    slice.step = std::max(slice.step, step.kind);
    file = facts.records.source(step.at.file).file;
  }
  Json slices = Json::array(), away = Json::array();
  for (const auto& [number, slice] : sliced)
    slices.push_back({number, facts.details.steps.at(slice.step), slice.records, slice.line,
                      file == kEventsFile ? lines.leaf_hash(slice.line).substr(0, 16) : ""});
  for (const auto& [time, why, at] : lane.away) {
    if (time.to <= span.begin || time.from >= span.end) continue;
    away.push_back({span.ms(std::max(time.from, span.begin)), span.ms(std::min(time.to, span.end)),
                    why, at.line});
    file = facts.records.source(at.file).file;
  }
  return {{"process", lane.process},
          {"role", lane.role},
          {"file", file},
          {"slices", std::move(slices)},
          {"away", std::move(away)}};
}

}  // namespace

EventLines::EventLines(std::string_view text) {
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    lines_.push_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
}

std::string EventLines::leaf_hash(std::uint32_t line) const {
  if (line == 0 || line > lines_.size()) return {};
  return to_hex(crypto::Sha256().update_u8(0).update(as_bytes(lines_[line - 1])).finish());
}

RunSpan span_of(const check::Events& events) {
  RunSpan span;
  for (const check::Phase& phase : events.phases) {
    if (phase.name == "undisturbed") span.begin = phase.t_us;
    if (phase.name == "export") span.end = phase.t_us;
  }
  if (span.begin == 0 && !events.phases.empty()) span.begin = events.phases.front().t_us;
  if (span.end <= span.begin && !events.phases.empty()) span.end = events.phases.back().t_us;
  return span;
}

Json lanes_json(const Facts& facts, const EventLines& lines, const RunSpan& span) {
  Json out = Json::array();
  for (const check::Lane& lane : facts.details.lanes)
    out.push_back(lane_json(facts, lane, lines, span));
  return out;
}

Json members_json(const check::Details& details, const RunSpan& span) {
  Json out = Json::array();
  for (const auto& [t_us, up] : details.members_up) {
    const double at = std::max(0.0, span.ms(t_us));
    if (!out.empty() && out.back().at(0) == at) out.back().at(1) = up;
    else out.push_back({at, up});
  }
  return out;
}

}  // namespace roulette::evidence

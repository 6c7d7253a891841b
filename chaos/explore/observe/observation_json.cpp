// An Observation as JSON, both ways: see observation.h.
#include <algorithm>
#include <array>
#include <limits>
#include <stdexcept>
#include <string_view>
#include <utility>

#include "chaos/explore/observe/observation.h"
#include "common/json/json.h"

namespace roulette::chaos::explore {
namespace {

constexpr std::array<std::string_view, 4> kKindNames{"request", "answer", "before-call",
                                                     "after-call"};

// In the order of KillSpared.
constexpr std::array<std::string_view, 6> kKillSparedNames{"",           "same-state", "repeated",
                                                           "same-files", "server",     "poll"};

// Each is written only if it is set, so that older observations keep their text.
template <class AnyStep>
auto flags_of(AnyStep& step) {
  return std::array{
      std::pair{"carries", &step.carries},         std::pair{"own", &step.own},
      std::pair{"hand_over", &step.hand_over},     std::pair{"incidental", &step.incidental},
      std::pair{"no_loss", &step.spared.loss},     std::pair{"no_pause", &step.spared.pause},
      std::pair{"no_delay", &step.spared.delay},   std::pair{"no_receiver", &step.spared.receiver},
      std::pair{"no_change", &step.spared.change}, std::pair{"follows_write", &step.follows_write}};
}

void write_folding(const Step& step, json& object) {
  for (const auto& [key, flag] : flags_of(step)) {
    if (*flag) object[key] = true;
  }
  if (step.access != record::Access::Unknown)
    object["access"] = std::string(record::access_name(step.access));
  if (!step.other_senders.empty()) object["other_senders"] = step.other_senders;
  if (step.spared.kill != KillSpared::No)
    object["no_kill"] =
        std::string(kKillSparedNames.at(static_cast<std::size_t>(step.spared.kill)));
}

void read_folding(const json& object, Step& step) {
  for (const auto& [key, flag] : flags_of(step)) *flag = object.value(key, false);
  step.access = record::access_named(object.value("access", std::string()));
  step.other_senders = object.value("other_senders", std::vector<std::string>{});
  const auto* why = std::ranges::find(kKillSparedNames, object.value("no_kill", std::string()));
  if (why == kKillSparedNames.end()) throw std::invalid_argument("'no_kill' is not a reason");
  step.spared.kill = static_cast<KillSpared>(why - kKillSparedNames.begin());
}

json steps_json(const std::vector<Step>& steps) {
  json out = json::array();
  for (const Step& step : steps) {
    json object{{"point", step.point},
                {"kind", kKindNames.at(static_cast<std::size_t>(step.kind))},
                {"via", step.via},
                {"senders", step.senders},
                {"receivers", step.receivers},
                {"after", step.after},
                {"occurrence", step.occurrence},
                {"irreversible", step.irreversible},
                {"at_ms", step.at_ms},
                {"client", step.client},
                {"some_operations", step.some_operations}};
    if (!step.errors.empty()) object["errors"] = step.errors;
    write_folding(step, object);
    out.push_back(std::move(object));
  }
  return out;
}

std::uint32_t count_at(const json& object, const std::string& key) {
  const json& value = object.at(key);
  if (!value.is_number_integer() || value < 0 || value > std::numeric_limits<std::uint32_t>::max())
    throw std::invalid_argument("'" + key + "' is not a whole number from 0 to 4294967295");
  return value.get<std::uint32_t>();
}

std::vector<Step> steps_of(const json& list) {
  std::vector<Step> steps;
  list.expect(json::value_t::array);
  for (const json& object : list) {
    Step& step = steps.emplace_back();
    const auto* kind = std::ranges::find(kKindNames, object.at("kind").get<std::string>());
    if (kind == kKindNames.end()) throw std::invalid_argument("'kind' is not a kind of step");
    step.kind = static_cast<StepKind>(kind - kKindNames.begin());
    object.at("point").get_to(step.point);
    object.at("via").get_to(step.via);
    object.at("senders").get_to(step.senders);
    object.at("receivers").get_to(step.receivers);
    object.at("after").get_to(step.after);
    step.occurrence = count_at(object, "occurrence");
    object.at("irreversible").get_to(step.irreversible);
    step.at_ms = count_at(object, "at_ms");
    if (object.contains("errors")) object.at("errors").get_to(step.errors);
    object.at("client").get_to(step.client);
    object.at("some_operations").get_to(step.some_operations);
    read_folding(object, step);
  }
  return steps;
}

}  // namespace

json observation_json(const Observation& observation) {
  json out{{"operations", observation.operations},
           {"operation_ms", observation.operation_ms},
           {"accepted_ms", observation.accepted_ms},
           {"steps", steps_json(observation.steps)},
           {"background", steps_json(observation.background)},
           {"longest_gap_ms", observation.longest_gap_ms},
           {"rare", observation.rare},
           {"blind_spots", observation.blind_spots},
           {"not_intercepted", observation.not_intercepted}};
  if (!observation.of_status.empty()) out["of_status"] = observation.of_status;
  if (!observation.with_spare_instance.empty())
    out["with_spare_instance"] = observation.with_spare_instance;
  return out;
}

Result<Observation> parse_observation(const json& object) {
  try {
    Observation out;
    out.operations = count_at(object, "operations");
    out.operation_ms = count_at(object, "operation_ms");
    out.accepted_ms = count_at(object, "accepted_ms");
    out.steps = steps_of(object.at("steps"));
    out.background = steps_of(object.at("background"));
    out.longest_gap_ms = count_at(object, "longest_gap_ms");
    object.at("rare").get_to(out.rare);
    out.of_status = object.value("of_status", std::vector<std::string>{});
    object.at("blind_spots").get_to(out.blind_spots);
    object.at("not_intercepted").get_to(out.not_intercepted);
    out.with_spare_instance = object.value("with_spare_instance", std::vector<std::string>{});
    return out;
  } catch (const std::exception& error) {
    return Error{ErrorKind::Usage, std::string("the observation is malformed: ") + error.what()};
  }
}

}  // namespace roulette::chaos::explore

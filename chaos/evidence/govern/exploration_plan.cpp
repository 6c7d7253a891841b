// See exploration_plan.h.
#include "chaos/evidence/govern/exploration_plan.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>
#include <vector>

#include "chaos/evidence/govern/search_plan.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence::govern {
namespace {

// A footprint's name of each upper bound of the load, and its key in an experiment file.
constexpr std::array<std::pair<const char*, const char*>, 4> kLoadBounds{
    {{"clients", "clients"},
     {"rate_per_1000_s", "rate_per_s"},
     {"duplicates_per_1000", "duplicate_share"},
     {"max_amount_sat", "max_amount_sat"}}};

// Null if there is none.
const json& member(const json& object, const char* key) {
  static const json kNone;
  const auto found = object.find(key);
  return found == object.end() ? kNone : *found;
}

bool has_only_counts(const json& object) {
  return object.is_object() && std::all_of(object.begin(), object.end(), [](const json& value) {
           return value.is_number_unsigned();
         });
}

bool is_footprint(const json& footprint) {
  const json& parts = member(footprint, "parts");
  const json& load = member(footprint, "load");
  return member(footprint, "basis").is_string() && parts.is_array() &&
         std::all_of(parts.begin(), parts.end(), [](const json& one) { return one.is_string(); }) &&
         has_only_counts(member(footprint, "kinds")) && has_only_counts(load) &&
         load.contains("think_ms") && std::ranges::all_of(kLoadBounds, [&](const auto& one) {
           return load.contains(one.first);
         });
}

bool states_bounds(const json& facts, const char* footprint) {
  return is_footprint(member(facts, footprint)) && has_only_counts(member(facts, "blast_radius")) &&
         member(facts, "duration_s").is_number_unsigned();
}

std::string faults_defect(const json& allowed, const json& run) {
  const json& parts = allowed.at("parts");
  for (const json& part : run.at("parts")) {
    if (std::find(parts.begin(), parts.end(), part) == parts.end())
      return "does not allow faults in " + part.get<std::string>();
  }
  const json& kinds = allowed.at("kinds");
  for (const auto& [kind, duration_ms] : run.at("kinds").items()) {
    if (!kinds.contains(kind)) return "does not allow the fault " + kind;
    if (duration_ms > kinds.at(kind))
      return "allows " + kind + " for at most " + kinds.at(kind).dump() + " ms";
  }
  return "";
}

std::string load_defect(const json& allowed, const json& run) {
  for (const auto& [name, key] : kLoadBounds) {
    if (run.at(name) > allowed.at(name))
      return std::string("allows no higher `") + key + "` than the explored file has";
  }
  if (run.at("clients") != 0 && run.at("think_ms") < allowed.at("think_ms"))
    return "allows no lower `think_ms` than the explored file has";
  return "";
}

// Taps, the chain and the client are never down, so a plan has no limit for them.
std::string blast_radius_defect(const json& allowed, const json& run) {
  for (const auto& [group, most] : allowed.items()) {
    if (run.contains(group) && run.at(group) > most)
      return "allows fewer of " + group + " to be down at once";
  }
  return "";
}

std::string from_thousandths(const json& value) {
  return formatted("%.10g", value.get<double>() / 1000);
}

std::string load_words(const json& load) {
  std::vector<std::string> words;
  if (load.at("clients") != 0)
    words.push_back(counted(load.at("clients").get<std::uint64_t>(), "client") +
                    " with a think time of " + load.at("think_ms").dump() + " ms");
  if (load.at("rate_per_1000_s") != 0)
    words.push_back("a rate of " + from_thousandths(load.at("rate_per_1000_s")) + " per second");
  if (load.at("duplicates_per_1000") != 0)
    words.push_back("a share of " + from_thousandths(load.at("duplicates_per_1000")) +
                    " sent as duplicates");
  if (load.at("max_amount_sat") != 0)
    words.push_back(load.at("max_amount_sat").dump() + " sat per payment");
  return joined(words, ", ");
}

}  // namespace

bool is_valid_exploration(const json& plan) {
  return states_bounds(plan, kExplore) && !plan.contains(kSearch);
}

bool explores_file_of(const json& plan, const json& run) {
  const json& basis = member(member(plan, kExplore), "basis");
  return basis.is_string() && basis == member(member(run, kFootprint), "basis");
}

std::string exploration_defect(const json& plan, const json& run, std::uint64_t remaining_s) {
  if (!states_bounds(run, kFootprint) || !explores_file_of(plan, run) ||
      member(run, "kind") != member(plan, "kind"))
    return "explores another file: a run may change only its faults, load, seed and floor";
  if (member(run, "place") != member(plan, "place")) return "is for another machine or folder";
  const json& allowed = plan.at(kExplore);
  const json& footprint = run.at(kFootprint);
  for (const std::string& defect :
       {faults_defect(allowed, footprint), load_defect(allowed.at("load"), footprint.at("load")),
        blast_radius_defect(plan.at("blast_radius"), run.at("blast_radius"))}) {
    if (!defect.empty()) return defect;
  }
  if (run.at("duration_s").get<std::uint64_t>() <= remaining_s) return "";
  return "has " + std::to_string(remaining_s) + " s left, and this run may last " +
         run.at("duration_s").dump() + " s: request a new plan";
}

std::string exploration_bounds(const json& plan) {
  std::map<std::uint64_t, std::vector<std::string>> by_duration;
  for (const auto& [kind, duration_ms] : plan.at(kExplore).at("kinds").items())
    by_duration[duration_ms.get<std::uint64_t>()].push_back(kind);
  const std::string faults = joined(by_duration, "; ", [](const auto& group) {
    return joined(group.second, ", ") + " for at most " + from_thousandths(group.first) +
           " s at a time";
  });
  return "Allowed faults: " + (faults.empty() ? "none" : faults) +
         ". The heaviest load: " + load_words(plan.at(kExplore).at("load"));
}

}  // namespace roulette::chaos::evidence::govern

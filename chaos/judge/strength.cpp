// Measuring a run's strength, and its sentences: see strength.h and checker.h.
#include "chaos/judge/strength.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "chaos/judge/checker.h"
#include "chaos/judge/fault_proof.h"
#include "chaos/judge/process_roles.h"
#include "chaos/judge/record_reader.h"
#include "chaos/judge/verdict_summary.h"
#include "chaos/record/fault_line.h"
#include "common/base/bytes.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/crypto/hash.h"
#include "common/json/json.h"

namespace roulette::chaos::judge {
namespace {

// Stored verdicts have these names, so another class needs new rules.
struct FaultClass {
  const char* name;
  fault::FaultEffect effect;
  bool loses_writes = false;
};
constexpr FaultClass kFaultClasses[] = {
    {"crash", fault::FaultEffect::Kills},         {"power-loss", fault::FaultEffect::Kills, true},
    {"graceful-stop", fault::FaultEffect::Stops}, {"pause", fault::FaultEffect::Pauses},
    {"network-cut", fault::FaultEffect::Cuts},    {"message", fault::FaultEffect::Message}};

std::vector<std::string> classes_not_tried(const RunRecords& records) {
  std::vector<std::string> out;
  for (const FaultClass& one : kFaultClasses) {
    const auto tries_it = [&one](const FaultRecord& fault) {
      return fault.tests_operation() && has_effect(fault, one.effect) &&
             (!one.loses_writes || fault::find_fault(fault.signal)->watches_writes);
    };
    const bool lacks_taps = one.effect == fault::FaultEffect::Message && !records.experiment.system;
    if (!lacks_taps && std::ranges::none_of(records.faults, tries_it)) out.emplace_back(one.name);
  }
  return out;
}

// Empty for a fault of a tap, a client or the chain.
std::string component_hit_by(const FaultRecord& fault, const Labels& labels) {
  const std::string& name = labels.process_suffix.empty() ? fault.victim : fault.role;
  return std::ranges::count(labels.components, name, &Component::name) > 0 ? name : "";
}

// Where a list cannot tell them apart, every component that the run started or hit.
std::set<std::string> components_in_use(const RunRecords& records, const Labels& labels) {
  std::set<std::string> out;
  for (const ProcessSpawned& e : records.log().spawned) {
    const std::string role = role_of_process(records.experiment, e.name);
    if (std::ranges::count(labels.components, role, &Component::name) > 0) out.insert(role);
  }
  for (const FaultRecord& fault : records.faults) out.insert(component_hit_by(fault, labels));
  out.erase("");
  return out;
}

// Over the sorted lines "PART KIND VALUE". The tool is not among what is tested.
std::string build_digest(const std::string& run_dir) {
  const json environment = read_document(run_dir + "/environment.json", "roulette-environment");
  const auto section = [&environment](const char* name) {
    const bool has_it = environment.contains(name) && environment.at(name).is_object();
    return has_it ? environment.at(name) : json::object();
  };
  const json programs = section("programs"), software = section("software");
  std::set<std::string> lines;
  for (const auto& [name, program] : programs.items()) {
    const std::string hash = string_member(program, "sha256");
    if (name != "roulette" && !hash.empty()) lines.insert(name + " executable sha256:" + hash);
  }
  for (const auto& [part, items] : software.items()) {
    for (const json& item : items) {
      const std::string value = string_member(item, "value");
      if (!value.empty()) lines.insert(part + " " + string_member(item, "kind") + " " + value);
    }
  }
  return lines.empty() ? "" : to_hex(crypto::sha256(as_bytes(joined(lines, "\n") + "\n")));
}

std::vector<Bound> bounds_with_floors(std::vector<Bound> bounds, const experiment::Floor& floor) {
  for (const Bound& one :
       {Bound{"floor.settled", floor.settled, true}, Bound{"floor.kills", floor.kills, true},
        Bound{"floor.points", floor.points, true}}) {
    if (one.value > 0) bounds.push_back(one);
  }
  return bounds;
}

void note_points(const RunRecords& records, Verdict& verdict) {
  std::set<std::string> points;
  for (const FaultRecord& fault : records.faults) {
    if (fault.tests_operation() && !record::is_timed_point(fault.point)) points.insert(fault.point);
  }
  verdict.strength.points_tested = points;
  if (!records.experiment.system) return;
  for (const auto& [point, count] : verdict.coverage.points_observed) points.insert(point);
  verdict.strength.points_seen = std::move(points);
}

std::string points_words(const Strength& strength) {
  const std::size_t tested = strength.points_tested.size();
  if (!strength.points_seen || strength.points_seen->empty()) return counted(tested, "point");
  return std::to_string(tested) + " of " + counted(strength.points_seen->size(), "point");
}

// The built-in cluster, which alone sees no points, counts all its signers as one role.
std::string parts_words(const Strength& strength) {
  return "hit " + std::to_string(strength.parts_hit.size()) + " of " +
         counted(strength.parts.size(), strength.points_seen ? "part" : "role");
}

// The other lower bounds say how much the run must test, and not what the system must achieve.
std::string objective_words(std::vector<Bound> bounds) {
  std::erase_if(bounds, [](const Bound& one) {
    return one.value == 0 || (one.at_least && !one.key.ends_with(".success_percent"));
  });
  return joined(bounds, ", ",
                [](const Bound& one) { return one.key + " " + std::to_string(one.value); });
}

}  // namespace

void measure_strength(const CheckerList& list, Assessment& out) {
  RunRecords& records = *list.records;
  Strength& strength = out.verdict.strength;
  strength.parts = list.involved ? list.involved() : components_in_use(records, list.labels);
  for (FaultRecord& fault : records.faults) {
    const std::string part = component_hit_by(fault, list.labels);
    fault.hit_bystander = !part.empty() && !strength.parts.contains(part);
    if (!fault.counts()) continue;
    if (!part.empty())
      (fault.hit_bystander ? strength.other_parts_hit : strength.parts_hit).insert(part);
    if (fault.tests_operation()) ++strength.faults[fault.signal];
  }
  strength.not_tried = classes_not_tried(records);
  note_points(records, out.verdict);
  strength.objectives = bounds_with_floors(list.labels.bounds, records.experiment.floor);
  strength.build = build_digest(out.run_dir);
  if (!strength.faults.empty() || strength.other_parts_hit.empty()) return;
  const std::vector<std::string> parts(strength.other_parts_hit.begin(),
                                       strength.other_parts_hit.end());
  out.state(
      Claim::waived("fault-tested", "faults", Finding("only-bystanders-hit", {{"parts", parts}})));
}

Strength combined(Strength one, const Strength& other) {
  const auto unite = [](std::set<std::string>& to, const std::set<std::string>& more) {
    to.insert(more.begin(), more.end());
  };
  unite(one.parts, other.parts);
  unite(one.parts_hit, other.parts_hit);
  unite(one.other_parts_hit, other.other_parts_hit);
  std::erase_if(one.other_parts_hit,
                [&](const auto& part) { return one.parts_hit.contains(part); });
  for (const auto& [kind, count] : other.faults) one.faults[kind] += count;
  std::erase_if(one.not_tried,
                [&](const auto& name) { return std::ranges::count(other.not_tried, name) == 0; });
  unite(one.points_tested, other.points_tested);
  if (one.points_seen && other.points_seen) unite(*one.points_seen, *other.points_seen);
  return one;
}

std::optional<Bound> weakened_bound(const std::vector<Bound>& earlier,
                                    const std::vector<Bound>& later) {
  for (const Bound& was : earlier) {
    const auto now = std::ranges::find(later, was.key, &Bound::key);
    if (now == later.end() || (was.at_least ? now->value < was.value : now->value > was.value))
      return was;
  }
  return std::nullopt;
}

std::string strength_sentence(const Strength& strength, const std::string& operation) {
  std::vector<std::string> spared, kinds;
  std::ranges::set_difference(strength.parts, strength.parts_hit, std::back_inserter(spared));
  for (const auto& [kind, count] : strength.faults)
    kinds.push_back(std::to_string(count) + " " + kind);
  std::string out = parts_words(strength) + " shown to take part in a " + operation + ", at " +
                    points_words(strength);
  const auto add = [&out](const char* what, const std::string& words) {
    if (!words.empty()) out += std::string("; ") + what + ": " + words;
  };
  add("not hit", joined(spared, ", "));
  add("hit, but not shown to take part", joined(strength.other_parts_hit, ", "));
  add("faults", kinds.empty() ? "none" : joined(kinds, ", "));
  add("not tried", joined(strength.not_tried, ", "));
  add("objectives", objective_words(strength.objectives));
  add("build", strength.build.empty() ? "not identified" : short_hash(strength.build));
  return out;
}

std::string strength_in_brief(const Strength& strength, const std::string& operation) {
  if (strength.faults.empty() && !strength.other_parts_hit.empty())
    return "NO FAULT hit a part that is shown to take part in a " + operation;
  if (strength.faults.empty() || strength.parts.empty()) return "";
  return parts_words(strength) + ", at " + points_words(strength) + ", with " +
         counted(strength.faults.size(), "kind") + " of fault";
}

}  // namespace roulette::chaos::judge

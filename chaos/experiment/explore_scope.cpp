// See explore_scope.h.
#include "chaos/experiment/explore_scope.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>
#include <utility>

#include "chaos/experiment/document_text.h"
#include "chaos/experiment/read_key.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/experiment/yaml_tree.h"
#include "chaos/fault/fault_kind.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {
namespace {

using Names = std::vector<std::string>;

constexpr char kExplore[] = "/extensions/0/explore";
// Libraries have timers of up to 30 s whatever the file promises, and few leases exceed a minute.
constexpr std::uint32_t kLibraryTimerMs = 30'000, kUnknownTimerMs = 60'000;
constexpr std::uint32_t kBeyondTimerMs = 5000;

constexpr std::array kRetiredKeys{
    std::pair{"copy", "remove it: each copy now has its own view of all files"},
    std::pair{"untested_repairs",
              "remove it: a pass no longer depends on the kills at the system calls of a recovery"},
    std::pair{"takeover_pause_ms",
              "remove it. Set `absence_ms` if your failover takes more than 30 s"}};

bool lists(const Names& names, const std::string& name) {
  return std::ranges::count(names, name) > 0;
}

std::optional<PlanDefect> names_defect(const json& object, const char* key, const Names& known) {
  for (const std::string& name : object.value(key, Names{})) {
    if (lists(known, name)) continue;
    return PlanDefect{std::string("/") + key,
                      "'" + name + "' is not one of: " + joined(known, ", ")};
  }
  return std::nullopt;
}

// The user leaves out what cannot be tried, so that the exploration lists it as not planned.
std::optional<PlanDefect> unpausable_part_defect(const ExploreScope& scope,
                                                 const SystemPlan& system) {
  for (const fault::FaultKind* kind : fault::fault_table()) {
    if (kind->effect != fault::FaultEffect::Pauses || !scope.allows(kind->name)) continue;
    for (const PartPlan& part : system.parts) {
      if (part.target.pausable || !scope.hits(part.name)) continue;
      return PlanDefect{"/skip", part.name + " is of a kind that cannot be paused: list " +
                                     kind->name +
                                     " under `skip`, or leave that part out of `parts`"};
    }
  }
  return std::nullopt;
}

std::optional<PlanDefect> read_scope(const json& object, const Experiment& experiment,
                                     ExploreScope& out) {
  const SystemPlan& system = *experiment.system;
  const ExploreTerms terms = system.workload->explore_terms(experiment);
  for (const PartPlan& part : system.parts) out.parts.push_back(part.name);
  if (auto defect = names_defect(object, "parts", out.parts)) return defect;
  for (const PartPlan& part : system.parts) {
    if (terms.spares_witness && system.workload->is_witness(part)) std::erase(out.parts, part.name);
  }
  read_key(object, "parts", out.parts);
  const Names skip = object.value("skip", Names{});
  const Names also = object.value("also", Names{});
  Names known;
  for (const ScopeKind& kind : explore_kinds(terms)) {
    if (kind.use == ExploreUse::Never) continue;
    known.push_back(kind.name);
    if (lists(skip, kind.name) && lists(also, kind.name))
      return PlanDefect{"/also", "'" + kind.name + "' is under `skip` too: remove one of them"};
    if (kind.has_target != nullptr && !kind.has_target(system)) continue;
    if (kind.use == ExploreUse::Default ? !lists(skip, kind.name) : lists(also, kind.name))
      out.kinds.push_back(kind.name);
    else if (!lists(skip, kind.name))
      out.unrequested.push_back(kind.name);
  }
  if (auto defect = names_defect(object, "skip", known)) return defect;
  if (auto defect = names_defect(object, "also", known)) return defect;
  out.skipped = skip;
  out.requested = also;
  read_key(object, "untapped", out.untapped);
  Names taps;
  for (const TapPlan& tap : system.taps) taps.push_back(tap.name);
  if (auto defect = names_defect(object, "procedure_taps", taps)) return defect;
  read_key(object, "procedure_taps", out.procedure_taps);
  if (auto defect = names_defect(object, "standby_taps", taps)) return defect;
  read_key(object, "standby_taps", out.standby_taps);
  for (const PartPlan& part : system.parts) {
    if (!out.hits(part.name)) out.spared_parts.push_back(part.name);
  }
  out.pause_ms = object.value("pause_ms", terms.pause_ms);
  const std::uint32_t timer_ms = terms.most_down_ms > 0 ? terms.most_down_ms : kUnknownTimerMs;
  const std::uint32_t usual_ms =
      std::min(std::max({kLibraryTimerMs, timer_ms, terms.pause_ms, out.pause_ms}) + kBeyondTimerMs,
               kLongestWaitMs);
  out.absence_ms = object.value("absence_ms", usual_ms);
  out.has_short_absences = out.absence_ms < usual_ms;
  return unpausable_part_defect(out, system);
}

}  // namespace

ExploreKinds explore_kinds(const ExploreTerms& terms) {
  ExploreKinds out;
  for (const auto& [name, kind] : registry().all<ScopeKind>()) out.push_back(*kind);
  std::ranges::stable_sort(out, {}, &ScopeKind::listed_with);
  for (const ScopeKind& own : terms.kinds) {
    const auto common = std::ranges::find(out, own.name, &ScopeKind::name);
    if (common == out.end())
      out.push_back(own);
    else
      common->use = own.use;
  }
  return out;
}

bool ExploreScope::hits(const std::string& part) const {
  return lists(parts, part);
}

bool ExploreScope::allows(const std::string& kind) const {
  return lists(kinds, kind);
}

Result<ExploreScope> explore_scope(const Experiment& experiment) {
  if (!experiment.system)
    return error_at(experiment.path, 1,
                    "`explore` needs a file with `system`; for the built-in cluster, use "
                    "`roulette matrix`");
  json document;
  const Result<LineMap> lines = parse_yaml(experiment.text, experiment.path, document);
  if (!lines) return lines.error();
  ExploreScope scope;
  const auto defect =
      read_scope(document.value(json::json_pointer(kExplore), json::object()), experiment, scope);
  if (!defect) return scope;
  const auto line = experiment.lines.find(kExplore + defect->pointer);
  return error_at(experiment.path, line == experiment.lines.end() ? 1 : line->second,
                  "explore" + defect->pointer + ": " + defect->what);
}

Status refuse_retired_explore_keys(const Experiment& experiment) {
  for (const auto& [key, remedy] : kRetiredKeys) {
    const auto line = experiment.lines.find(kExplore + ("/" + std::string(key)));
    if (line != experiment.lines.end())
      return error_at(experiment.path, line->second,
                      "`explore." + std::string(key) + "` is no longer used: " + remedy);
  }
  return {};
}

void drop_unexplored_keys(const Experiment& explored, json& system) {
  const ExploreTerms terms = explored.system->workload->explore_terms(explored);
  for (const std::string& key : terms.dropped_keys) {
    const json::json_pointer place(key);
    if (system.contains(place)) system.at(place.parent_pointer()).erase(place.back());
  }
}

Result<Experiment> derived_experiment(const Experiment& explored, const json& changes) {
  json document;
  if (const auto lines = parse_yaml(explored.text, explored.path, document); !lines)
    return lines.error();
  json& extension = document.at("extensions").at(0);
  for (const char* key : {"explore", "faults", "sequence", "observe", "floor"})
    extension.erase(key);
  drop_unexplored_keys(explored, extension.at("system"));
  for (const char* key : {"title", "description", "tags"}) {
    if (changes.contains(key)) document[key] = changes.at(key);
  }
  for (const char* key : {"seed", "workload", "faults", "sequence", "observe", "floor"}) {
    if (changes.contains(key)) extension[key] = changes.at(key);
  }
  return parse_experiment(json_document(document), explored.path);
}

}  // namespace roulette::chaos::experiment

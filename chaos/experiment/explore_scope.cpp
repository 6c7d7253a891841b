// See explore_scope.h.
#include "chaos/experiment/explore_scope.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include <nlohmann/json.hpp>

#include "chaos/experiment/document_text.h"
#include "chaos/experiment/read_key.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/experiment/yaml_tree.h"
#include "chaos/fault/fault_kind.h"
#include "chaos/workload/signing/signing_plan.h"
#include "common/base/strings.h"

namespace roulette::chaos::experiment {
namespace {

using nlohmann::json;
using Names = std::vector<std::string>;

constexpr char kExplore[] = "/extensions/0/explore";
constexpr std::uint32_t kDefaultPauseMs = 10'000;

// OnRequest: a correct system need not survive it, or it goes beyond the usual blast radius.
enum class Use : std::uint8_t { Default, OnRequest, Never };
struct Kind {
  const char* name;
  Use payments, signing;
};
constexpr Kind kKinds[] = {{"SIGKILL", Use::Default, Use::Default},
                           {"SIGTERM", Use::OnRequest, Use::OnRequest},
                           {"SIGSTOP", Use::Default, Use::Default},
                           {"power-loss", Use::Default, Use::Default},
                           {"rolled-back", Use::OnRequest, Use::Default},
                           {"wiped", Use::OnRequest, Use::OnRequest},
                           {"lose-request", Use::Default, Use::Default},
                           {"lose-answer", Use::Default, Use::Default},
                           {"delay", Use::Default, Use::Default},
                           {"partition", Use::Default, Use::Default},
                           {"inbound-partition", Use::Default, Use::Never},
                           {"black-hole", Use::Default, Use::Never},
                           {"connection-reset", Use::Default, Use::Default},
                           {"evict-pod", Use::Default, Use::Default},
                           {"delete-pod", Use::Default, Use::Default},
                           {"duplicate", Use::Default, Use::Default},
                           {"late-retry", Use::Default, Use::Default},
                           {"hold-blocks", Use::Default, Use::Never},
                           {"evict", Use::Default, Use::Never},
                           {"reorganise", Use::Default, Use::Never},
                           {"lag", Use::Default, Use::Never},
                           {"orphan", Use::OnRequest, Use::Never},
                           {"member-rejoins", Use::Never, Use::Default},
                           {"threshold-enforced", Use::Never, Use::OnRequest}};

Use use_of(const Kind& kind, const SystemPlan& system) {
  if (!system.signing) return kind.payments;
  const workload::signing::QuorumPlan& quorum = system.signing->quorum;
  const bool within_radius = system.most_members_down > quorum.parts.size() - quorum.threshold;
  return within_radius && std::string_view(kind.name) == "threshold-enforced" ? Use::Default
                                                                              : kind.signing;
}

// An approver is not asked for a kind that nothing in the system can have.
bool has_target(const Kind& kind, const SystemPlan& system) {
  const fault::FaultKind* fault = fault::find_fault(kind.name);
  if (fault == nullptr) return true;
  if (fault->removal)
    return std::ranges::any_of(system.parts, [](auto& part) { return part.pods.has_value(); });
  return !fault->network || !system.taps.empty() ||
         (fault->network == fault::NetworkAction::Partition &&
          std::ranges::any_of(system.parts, &PartPlan::is_remote));
}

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

std::optional<PlanDefect> read_scope(const json& object, const SystemPlan& system,
                                     ExploreScope& out) {
  for (const PartPlan& part : system.parts) out.parts.push_back(part.name);
  if (auto defect = names_defect(object, "parts", out.parts)) return defect;
  read_key(object, "parts", out.parts);
  const Names skip = object.value("skip", Names{});
  const Names also = object.value("also", Names{});
  Names known;
  for (const Kind& kind : kKinds) {
    const Use use = use_of(kind, system);
    if (use == Use::Never) continue;
    known.emplace_back(kind.name);
    if (lists(skip, kind.name) && lists(also, kind.name))
      return PlanDefect{"/also", "'" + known.back() + "' is under `skip` too: remove one of them"};
    if (!has_target(kind, system)) continue;
    if (use == Use::Default ? !lists(skip, kind.name) : lists(also, kind.name))
      out.kinds.emplace_back(kind.name);
  }
  if (auto defect = names_defect(object, "skip", known)) return defect;
  if (auto defect = names_defect(object, "also", known)) return defect;
  out.skipped = skip;
  // The manual asks for a hold that is longer than any lease, so it is the best guess.
  const std::uint32_t hold_ms = system.signing ? 0 : system.chain.hold_blocks_s * 1000;
  out.pause_ms = object.value("pause_ms", hold_ms > 0 ? hold_ms : kDefaultPauseMs);
  return std::nullopt;
}

}  // namespace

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
  const auto defect = read_scope(document.value(json::json_pointer(kExplore), json::object()),
                                 *experiment.system, scope);
  if (!defect) return scope;
  const auto line = lines->find(kExplore + defect->pointer);
  return error_at(experiment.path, line == lines->end() ? 1 : line->second,
                  "explore" + defect->pointer + ": " + defect->what);
}

ExploreScope scope_of_version(ExploreScope scope, const Experiment& explored,
                              std::uint64_t version) {
  // A file with remote parts is newer than version 1, whatever its exploration claims.
  if (version > 1 || std::ranges::any_of(explored.system->parts, &PartPlan::is_remote))
    return scope;
  std::erase_if(scope.kinds, [](const std::string& kind) {
    const fault::FaultKind* fault = fault::find_fault(kind);
    return fault != nullptr && fault->network;
  });
  return scope;
}

Result<Experiment> derived_experiment(const Experiment& explored, const json& changes) {
  json document;
  if (const auto lines = parse_yaml(explored.text, explored.path, document); !lines)
    return lines.error();
  json& extension = document.at("extensions").at(0);
  for (const char* key : {"explore", "faults", "sequence", "observe", "floor"})
    extension.erase(key);
  if (json& system = extension.at("system"); system.contains("/signing/objectives"_json_pointer))
    system["signing"]["objectives"].erase("p99_ms");
  for (const char* key : {"title", "description", "tags"}) {
    if (changes.contains(key)) document[key] = changes.at(key);
  }
  for (const char* key : {"seed", "workload", "faults", "sequence", "observe", "floor"}) {
    if (changes.contains(key)) extension[key] = changes.at(key);
  }
  return parse_experiment(json_document(document), explored.path);
}

}  // namespace roulette::chaos::experiment

// See footprint.h.
#include "chaos/experiment/footprint.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "chaos/experiment/system_faults.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/experiment/yaml_tree.h"
#include "chaos/fault/fault_kind.h"
#include "common/base/json_text.h"
#include "common/crypto/hash.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {
namespace {

using Durations = std::map<std::string, std::uint32_t>;  // in ms, by kind

// The SHA-256 of the file without the keys that the runs of an exploration replace.
std::string basis_of(const Experiment& experiment) {
  json document;
  if (!parse_yaml(experiment.text, experiment.path, document)) return "";
  for (const char* key : {"title", "description", "tags"}) document.erase(key);
  json& extension = document.at("extensions").at(0);
  for (const char* key : {"explore", "seed", "workload", "faults", "sequence", "observe", "floor"})
    extension.erase(key);
  extension.erase("clean_up");  // it only ends what the run has started
  drop_unexplored_keys(experiment, extension.at("system"));
  return to_hex(crypto::sha256(as_bytes(json_line(document))));
}

// The audit log has only whole numbers, so that an entry has one spelling in every language.
std::uint64_t thousandths(double value) {
  return static_cast<std::uint64_t>(std::ceil(value * 1000));
}

json footprint(const Experiment& experiment, const std::set<std::string>& parts,
               const Durations& kinds) {
  const std::string basis = basis_of(experiment);
  if (basis.empty()) return nullptr;
  const WorkloadPlan& load = experiment.workload;
  const ExploreTerms terms = experiment.system->workload->explore_terms(experiment);
  return {{"basis", basis},
          {"parts", parts},
          {"kinds", kinds},
          {"load",
           {{"clients", load.clients},
            {"think_ms", load.think_ms},
            {"rate_per_1000_s", thousandths(load.rate_per_s)},
            {"duplicates_per_1000", thousandths(load.duplicate_share)},
            {"max_amount_sat", terms.max_amount_sat}}}};
}

// The fault, a recovery other than its usual one, and the probe.
std::vector<std::string> kinds_of(const FaultRule& rule) {
  std::vector<std::string> kinds{rule.fault->name};
  const targets::RecoverHow how = rule.recover.how;
  if (how != rule.fault->recoveries.front())
    kinds.emplace_back(how == targets::RecoverHow::None ? "no-recovery"
                                                        : targets::recover_name(how));
  if (!rule.probe.empty()) kinds.push_back(rule.probe);
  return kinds;
}

std::uint32_t duration_ms(const FaultRule& rule) {
  std::uint32_t longest = rule.recover.how == targets::RecoverHow::None ? 0 : rule.recover.after_ms;
  for (const std::uint32_t ms : rule.fault.durations_ms()) longest = std::max(longest, ms);
  return longest;
}

std::uint32_t allowed_ms(const ScopeKind& kind, const ExploreTerms& terms,
                         const ExploreScope& scope) {
  if (kind.longest_ms > 0) return kind.longest_ms;
  const fault::FaultKind* fault = fault::find_fault(kind.name);  // null for a recovery or a probe
  const bool takes_down = fault == nullptr || fault->applies_to(fault::FaultTarget::Part);
  if (!takes_down) return scope.pause_ms;
  return std::max({scope.pause_ms, terms.most_down_ms, scope.absence_ms});
}

}  // namespace

json footprint_of(const Experiment& experiment) {
  if (!experiment.system || experiment.text.empty()) return nullptr;
  std::set<std::string> parts;
  Durations kinds;
  for (const FaultRule& rule : experiment.faults) {
    for (const std::string& part : parts_hit_by(rule, *experiment.system)) parts.insert(part);
    for (const std::string& kind : kinds_of(rule))
      kinds[kind] = std::max(kinds[kind], duration_ms(rule));
  }
  return footprint(experiment, parts, kinds);
}

json footprint_of(const Experiment& explored, const ExploreScope& scope) {
  const ExploreTerms terms = explored.system->workload->explore_terms(explored);
  Durations kinds;
  for (const ScopeKind& kind : explore_kinds(terms)) {
    if (scope.allows(kind.name)) kinds[kind.name] = allowed_ms(kind, terms, scope);
  }
  return footprint(explored, {scope.parts.begin(), scope.parts.end()}, kinds);
}

}  // namespace roulette::chaos::experiment

// See described_stack.h.
#include "chaos/engine/strategy/described_stack.h"

#include <algorithm>
#include <iostream>
#include <memory>
#include <optional>
#include <utility>

#include "chaos/engine/strategy/first_connections.h"
#include "chaos/evidence/govern/governed.h"
#include "chaos/evidence/govern/lever.h"
#include "chaos/experiment/document_text.h"
#include "chaos/experiment/experiment_input.h"
#include "chaos/experiment/input_completion.h"
#include "chaos/experiment/masked_file.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/schema.h"
#include "chaos/experiment/short_form.h"
#include "chaos/experiment/stack_declaration.h"
#include "chaos/experiment/system_faults.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/experiment/witness_kind.h"

namespace roulette::chaos::engine {
namespace {

using experiment::Experiment;
using experiment::StackKind;
using experiment::YamlDocument;

// A file in the long form, which may still lack `parts` and `chain`.
class StackFile {
 public:
  StackFile(YamlDocument document, std::string path)
      : document_(std::move(document)), path_(std::move(path)) {}

  [[nodiscard]] const json& extension() const { return document_.tree.at("extensions").at(0); }
  [[nodiscard]] const json& written() const { return extension().at("system"); }

  // The folder that its runs have to obey, if any.
  [[nodiscard]] Result<std::optional<std::string>> governance(const std::string& flag) const {
    Experiment unread;
    unread.path = path_;
    unread.text = experiment::yaml_document(document_.tree);
    return evidence::govern::folder_to_obey(flag, &unread);
  }

  // `for_trial`: without what may name a tap.
  [[nodiscard]] Result<Experiment> with(const json& system, bool for_trial) const {
    YamlDocument whole = document_;
    json& own = whole.tree.at("extensions").at(0);
    own["system"] = system;
    for (const char* key : {"explore", "faults", "sequence", "observe", "floor", "stop"}) {
      if (for_trial) own.erase(key);
    }
    Result<Experiment> read =
        experiment::read_experiment(whole, experiment::yaml_document(whole.tree), path_);
    return for_trial ? read : experiment::completed(std::move(read));
  }

 private:
  YamlDocument document_;
  std::string path_;
};

// Null if the document has none.
json* system_in(json& tree) {
  const json::json_pointer in_long_form("/extensions/0/system");
  if (!tree.is_object()) return nullptr;
  if (!tree.contains("extensions")) return &tree;
  return tree.contains(in_long_form) && tree.at(in_long_form).is_object() ? &tree.at(in_long_form)
                                                                          : nullptr;
}

bool asks_for_description(const json& system) {
  const auto lacks_kind = [](const json& part) {
    const auto kinds = experiment::registry().all<experiment::PartKind>();
    return std::ranges::none_of(kinds, [&](const auto& kind) { return part.contains(kind.first); });
  };
  const json parts = system.value("parts", json());
  return parts.is_null() || std::any_of(parts.begin(), parts.end(), lacks_kind);
}

// Null if the workload has none.
const experiment::WitnessKind* witness_kind_of(const json& system) {
  for (const auto& [key, kind] : experiment::registry().all<experiment::WorkloadKind>()) {
    if (system.contains(key)) return experiment::registry().find<experiment::WitnessKind>(key);
  }
  return nullptr;
}

// What is wrong in the workload or in `faults`, whatever the parts and the taps are.
std::optional<PlanDefect> defect_without_stack(const json& extension) {
  if (auto defect = experiment::workload_keys_defect(extension)) return defect;
  experiment::SystemPlan system;
  system.workload = experiment::read_workload_plan(extension.at("system"));
  const json faults = extension.value("faults", json::array());
  for (std::size_t i = 0; i < faults.size(); ++i) {
    const auto defect =
        experiment::fault_keys_defect(faults[i], system, extension.contains("sequence"));
    if (defect && defect->pointer != "/trigger/round")  // a round needs its tap
      return PlanDefect{"/faults/" + std::to_string(i) + defect->pointer, defect->what};
  }
  return std::nullopt;
}

// The schema requires keys that the stack will supply, so they are lent for the check.
Result<YamlDocument> checked_long_form(YamlDocument document, const std::string& path) {
  json& system = *system_in(document.tree);
  const json written = system;
  const experiment::WitnessKind* kind = witness_kind_of(system);
  const std::string witness = kind == nullptr ? "" : kind->key;
  system.emplace("parts", json{{"lent", json::object()}});
  if (!witness.empty()) system.emplace(witness, json::object());
  for (const char* key : {"rpc", "cookie"}) {
    if (!witness.empty() && system.at(witness).is_object()) system.at(witness).emplace(key, "lent");
  }
  if (const Status filled = experiment::refuse_unfilled_variables(document, path); !filled)
    return filled.error();
  Result<YamlDocument> out =
      document.tree.contains("extensions") ? document : experiment::long_form(document, path);
  if (!out) return out;
  YamlDocument whole = std::move(out).value();
  if (const auto violation = experiment::check_experiment_schema(whole.tree))
    return experiment::error_at(path, experiment::line_of_pointer(whole.lines, violation->pointer),
                                violation->what);
  const std::string at = "/extensions/0";
  if (const auto defect = defect_without_stack(whole.tree.at(json::json_pointer(at)));
      defect && (witness.empty() || !defect->pointer.starts_with("/system/" + witness)))
    return experiment::error_at(
        path, experiment::line_of_pointer(whole.lines, at + defect->pointer), defect->what);
  json& own = *system_in(whole.tree);
  for (const std::string& key : {std::string("parts"), witness}) {
    own.erase(key);
    if (written.contains(key)) own[key] = written.at(key);
  }
  return whole;
}

Result<json> described_system(experiment::Stack& stack, const json& written) {
  const Result<json> found = stack.describe(written, witness_kind_of(written));
  if (!found) return found;
  json out = *found;
  out.update(stack.with_inner_addresses(written), true);
  return out;
}

// Whether governance applies. An error if it forbids what has to be done before an approved run.
Result<bool> is_governed(const StackFile& file, const experiment::Stack& stack,
                         const RunOptions& options) {
  const auto obeyed = file.governance(options.govern);
  if (!obeyed) return obeyed.error();
  const std::optional<std::string>& folder = *obeyed;
  if (!folder) return false;
  if (const auto lever = evidence::govern::lever_says(*folder))
    return Error{ErrorKind::Preflight, "the lever is engaged: " + *lever};
  if (!options.dry_run || !stack.is_started_by_tool()) return true;
  return Error{ErrorKind::Preflight, "under " + *folder + ", only an approved run may start the " +
                                         "stack: check the file with `roulette govern plan`"};
}

// Why no operation may be sent to find the taps; empty if one may.
std::string why_no_trial(const Experiment& trial, const experiment::Stack& stack, bool governed,
                         const RunOptions& options) {
  if (trial.system->workload->has_numbered_requests())
    return "its requests use up numbers that the runs need";
  if (governed) return "under governance, only an approved run may use the system";
  if (options.stack_use == experiment::StackUse::Check && !stack.is_private())
    return "a dry run sends none to a stack that can change anything outside itself";
  return "";
}

// A server that has no probe yet is ready when its port is open.
void add_taps(const std::vector<FoundTap>& taps, json& system) {
  system["taps"] = json::object();
  for (const FoundTap& tap : taps) {
    system["taps"][tap.name] = {{"beside", tap.client}, {"to", tap.server.to}};
    if (json& parts = system.at("parts"); parts.contains(tap.server.name))
      parts.at(tap.server.name).emplace("ready", json{{"tcp", tap.server.to}});
  }
}

Result<Experiment> described_experiment(const StackFile& file, const std::string& kind,
                                        experiment::Stack& stack, const RunOptions& options) {
  const Result<bool> governed = is_governed(file, stack, options);
  if (!governed) return governed.error();
  Result<json> system = *governed && stack.is_started_by_tool()
                            ? experiment::registry().at<experiment::StackDeclaration>(kind).system(
                                  file.written(), witness_kind_of(file.written()))
                            : described_system(stack, file.written());
  if (!system) return system.error();
  if (system->contains("taps")) return file.with(*system, false);
  const Result<Experiment> trial = file.with(*system, true);
  if (!trial) return trial;
  if (const std::string refusal = why_no_trial(*trial, stack, *governed, options); !refusal.empty())
    return Error{ErrorKind::Preflight,
                 trial->path + ": the taps are found by sending a few operations, and " + refusal +
                     ": write `taps` in the file, or `taps: {}` for none (docs/guides/compose.md)"};
  const Result<FirstConnections> found = first_connections(*trial);
  // A set-up job may have ended only now. If the trial took it for a part, it is made again.
  const std::size_t parts_before = system->at("parts").size();
  if (!found && (found.error().message == "interrupted" || !stack.is_started_by_tool()))
    return found.error();
  system = described_system(stack, file.written());
  if (!found && system && system->at("parts").size() < parts_before)
    return described_experiment(file, kind, stack, options);
  if (!found) return found.error();
  if (!system) return system.error();
  json whole = *system;
  add_taps(taps_for(found->seen, whole.at("parts"), stack, std::cerr, found->members), whole);
  return file.with(whole, false);
}

// Nothing if it has no stack's format.
Result<std::optional<YamlDocument>> in_stack_format(const std::string& path,
                                                    const std::string& text,
                                                    const experiment::Variables& variables) {
  for (const auto& [key, kind] : experiment::registry().all<StackKind>()) {
    if (kind->experiment_in == nullptr) continue;
    Result<std::optional<YamlDocument>> found = kind->experiment_in(path, text);
    if (found && !found->has_value()) continue;
    if (!found || variables.empty()) return found;
    return Error{ErrorKind::Usage,
                 "--var does not apply to " + path + ": set its own variables in the environment"};
  }
  return std::optional<YamlDocument>();
}

}  // namespace

Result<Experiment> load_with_stack(const std::string& path, const experiment::Variables& variables,
                                   const RunOptions& options) {
  const Result<std::string> text = experiment::read_experiment_file(path);
  if (!text) return text.error();
  const Result<std::optional<YamlDocument>> inner = in_stack_format(path, *text, variables);
  if (!inner) return inner.error();
  const std::optional<YamlDocument>& held = *inner;
  Result<YamlDocument> read = held ? *held : experiment::input_document(*text, path, variables);
  if (!read) return read.error();
  YamlDocument document = std::move(read).value();
  const json* system = system_in(document.tree);
  const auto kinds = experiment::registry().all<StackKind>();
  const auto named = std::ranges::find_if(kinds, [system](const auto& kind) {
    return system != nullptr && system->contains(kind.first);
  });
  const auto as_written = [&] {
    return held ? experiment::parse_short_form(document, path)
                : experiment::parse_experiment_input(*text, path, variables);
  };
  if (named == kinds.end()) return as_written();

  const Result<YamlDocument> whole = checked_long_form(document, path);
  if (!whole) return whole.error();
  const StackFile file(*whole, path);
  const std::shared_ptr<experiment::Stack> stack =
      named->second->make(file.written().at(named->first));
  const bool describes = stack && asks_for_description(file.written());
  if (describes && !options.stack_use)
    return Error{ErrorKind::Usage,
                 path + " has no complete `parts`, which this command needs: give it the " +
                     "experiment.yaml from a folder of `roulette run` or `roulette explore`"};
  if (!describes && options.dry_run && stack && stack->is_started_by_tool()) {
    if (const Result<bool> governed = is_governed(file, *stack, options); !governed)
      return governed.error();
  }
  Result<Experiment> out =
      describes ? described_experiment(file, named->first, *stack, options) : as_written();
  if (out) out->stack = stack;
  return out;
}

}  // namespace roulette::chaos::engine

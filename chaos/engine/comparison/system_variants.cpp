// See system_variants.h.
#include "chaos/engine/comparison/system_variants.h"

#include <algorithm>
#include <filesystem>

#include "chaos/experiment/document_text.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/schedule.h"
#include "chaos/experiment/system_faults.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/experiment/yaml_tree.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::engine {

namespace {

constexpr char kExtension[] = "/extensions/0";

Result<json> document_of(const experiment::Experiment& file) {
  json document;
  const Result<experiment::LineMap> lines = experiment::parse_yaml(file.text, file.path, document);
  if (!lines) return lines.error();
  return document;
}

std::string variant_name(const experiment::Experiment& file) {
  return std::filesystem::path(file.path).stem().string();
}

Variant variant_of(const experiment::Experiment& file) {
  const experiment::SystemPlan& system = *file.system;
  Variant out{variant_name(file),
              system.workload->scheme_name(),
              counted(system.parts.size(), "part"),
              file,
              {}};
  if (const experiment::QuorumPlan* quorum = system.workload->quorum_plan())
    out.shape =
        std::to_string(quorum->threshold) + " of " + counted(quorum->parts.size(), "member");
  return out;
}

class SystemDeriver {
 public:
  SystemDeriver(const experiment::Experiment& reference, const json& document)
      : reference_(reference), shared_(document.at(json::json_pointer(kExtension))) {}

  [[nodiscard]] Result<Variant> derive(const experiment::Experiment& file) const {
    Result<json> document = document_of(file);
    if (!document) return document.error();
    Variant out = variant_of(file);
    json& extension = document->at(json::json_pointer(kExtension));
    extension["seed"] = reference_.seed;
    extension["workload"] = shared_.at("workload");
    extension["workload"]["duration_s"] = reference_.workload.duration_s;
    extension["faults"] = faults_for(file);
    extension["floor"] = {{"settled", 1}};
    if (std::ranges::any_of(reference_.faults, [](auto& rule) { return !rule.probe.empty(); }))
      out.notes.emplace_back("probes are left out, because they depend on the quorum");
    if (&file != &reference_ && !file.faults.empty())
      out.notes.push_back("its own faults are replaced by those of " + reference_.path);
    Result<experiment::Experiment> parsed =
        experiment::parse_experiment(experiment::json_document(*document), file.path);
    if (!parsed)
      return parsed.error().with_context("under the faults of " + reference_.path +
                                         " (line numbers are of the combined file)");
    out.experiment = std::move(parsed).value();
    out.experiment.stack = file.stack;
    return out;
  }

 private:
  [[nodiscard]] std::string counterpart(const std::string& part,
                                        const experiment::Experiment& file) const {
    const std::vector<std::string> own = experiment::member_limit(reference_).members;
    const std::vector<std::string> other = experiment::member_limit(file).members;
    const auto found = std::ranges::find(own, part);
    if (found == own.end()) return part;
    return other.at(static_cast<std::size_t>(found - own.begin()) % other.size());
  }

  [[nodiscard]] json target_for(const experiment::FaultInstance& fault,
                                const experiment::Experiment& file) const {
    std::vector<std::string> parts;
    for (const targets::Victim& victim : fault.victims) {
      const std::string part = counterpart(victim.name, file);
      if (std::ranges::count(parts, part) == 0) parts.push_back(part);
    }
    return parts.size() == 1 ? json{{"part", parts.front()}} : json{{"parts", parts}};
  }

  [[nodiscard]] json faults_for(const experiment::Experiment& file) const {
    json out = json::array();
    for (const experiment::FaultInstance& fault : experiment::draw_schedule(reference_).instances) {
      const experiment::FaultRule& drawn_from = reference_.faults.at(fault.rule);
      if (!drawn_from.probe.empty()) continue;
      json rule = shared_.at("faults").at(fault.rule);
      // `member` is drawn from each variant's own quorum, so that it can hit all of them.
      const json& target = rule.at("target");
      if (target.is_object() && drawn_from.target.tap.empty() &&
          !experiment::is_found_late(drawn_from.target.part))
        rule["target"] = target_for(fault, file);
      if (!fault.trigger_process) {
        rule["trigger"] = {{"at_ms", fault.at_ms.value_or(0)}};
      } else if (!rule.at("trigger").contains("round")) {
        const std::string& by = fault.trigger_process->name;  // a tap, or a part's system call
        rule["trigger"]["point"] = counterpart(by, file) + fault.point.substr(by.size());
      }
      out.push_back(std::move(rule));
    }
    return out;
  }

  const experiment::Experiment& reference_;
  const json& shared_;
};

// "signers with signers, and payout services with payout services"
std::string comparable_services() {
  auto kinds = experiment::registry().all<experiment::WorkloadKind>();
  std::ranges::reverse(kinds);
  return joined(kinds, ", and ", [](const auto& named) {
    return named.second->service + "s with " + named.second->service + "s";
  });
}

}  // namespace

Status check_comparable(const std::vector<experiment::Experiment>& files) {
  if (files.size() > kMaxComparedFiles)
    return Error{ErrorKind::Usage,
                 "at most " + std::to_string(kMaxComparedFiles) + " files can be compared"};
  const experiment::Experiment* first = nullptr;
  for (const experiment::Experiment& file : files) {
    if (std::ranges::count(files, variant_name(file), variant_name) > 1)
      return Error{ErrorKind::Usage, "two files are named '" + variant_name(file) +
                                         "', so their results could not be distinguished: "
                                         "rename one"};
    if (!file.system) continue;
    if (first == nullptr) first = &file;
    if (file.system->workload->key != first->system->workload->key)
      return Error{ErrorKind::Usage, file.path + " and " + first->path +
                                         " have different workloads: compare " +
                                         comparable_services()};
  }
  return {};
}

ComparePlan plan_system(const experiment::Experiment& file) {
  return {.experiment = file,
          .schedule_hash = experiment::draw_schedule(file).hash,
          .variants = {variant_of(file)}};
}

Result<ComparePlan> plan_system_compare(const std::vector<experiment::Experiment>& files) {
  for (const experiment::Experiment& file : files) {
    if (!file.system)
      return Error{ErrorKind::Usage,
                   file.path +
                       " tests the built-in cluster, whose variants are compared within "
                       "one file: name only that file, or add --benchmark"};
  }
  if (const Status comparable = check_comparable(files); !comparable) return comparable.error();
  const Result<json> document = document_of(files.front());
  if (!document) return document.error();
  const SystemDeriver deriver(files.front(), *document);
  ComparePlan plan = plan_system(files.front());
  plan.variants.clear();
  for (const experiment::Experiment& file : files) {
    Result<Variant> variant = deriver.derive(file);
    if (!variant) return variant.error();
    if (variant->experiment.faults.empty())
      return Error{ErrorKind::Usage, files.front().path +
                                         " has no fault except probes, and the first file's "
                                         "faults are used for all: add --benchmark, add a fault, "
                                         "or change the order"};
    plan.variants.push_back(std::move(variant).value());
  }
  return plan;
}

}  // namespace roulette::chaos::engine

// Deriving variants: see scheme_variants.h.
#include "chaos/cluster/comparison/scheme_variants.h"

#include <algorithm>
#include <map>
#include <set>

#include "chaos/cluster/plan/cluster_shape.h"
#include "chaos/cluster/plan/requirements.h"
#include "chaos/experiment/schedule.h"
#include "chaos/experiment/yaml_tree.h"
#include "common/base/strings.h"
#include "common/crypto/schemes.h"
#include "common/json/json.h"

namespace roulette::chaos::cluster {
namespace {

using engine::ComparePlan;
using engine::Variant;

constexpr char kExtension[] = "/extensions/0";

// What is to be compared, before anything is derived from it.
struct Wanted {
  std::string name, scheme;
  json cluster = json::object();  // overrides
  int line = 1;
};

std::string shape_of(const ClusterPlan& c) {
  return std::to_string(c.threshold) + " of " + std::to_string(c.signers) + " signers, " +
         counted(c.coordinators, "coordinator") + ", " + counted(c.ledgers, "ledger") + " on " +
         c.log;
}

class Deriver {
 public:
  Deriver(const json& document, const experiment::Experiment& experiment)
      : document_(document), e_(experiment), schedule_(experiment::draw_schedule(experiment)) {}

  [[nodiscard]] const experiment::Schedule& schedule() const { return schedule_; }

  Result<Variant> derive(const Wanted& wanted) {
    Variant out;
    out.name = wanted.name;
    out.scheme = wanted.scheme;
    const json made = variant_document(wanted, out.notes);
    const std::string label = e_.path + " as " + wanted.name;
    Result<experiment::Experiment> parsed =
        experiment::parse_experiment(made.dump(1) + "\n", label);
    if (!parsed) {
      return experiment::error_at(e_.path, wanted.line,
                      "variant '" + wanted.name + "': " + parsed.error().message);
    }
    out.experiment = std::move(parsed).value();
    out.shape = shape_of(cluster_plan(out.experiment));
    return out;
  }

 private:
  // The one place where a shape decides anything: scheme_variants.h lists it.
  json variant_document(const Wanted& wanted, std::vector<std::string>& notes) {
    json out = document_;
    json& extension = out[json::json_pointer(kExtension)];
    out.erase("steady-state-hypothesis");
    out["title"] = e_.title + " (" + wanted.name + ")";
    extension.erase("compare");
    extension.erase("stop");
    extension["seed"] = e_.seed;
    extension["workload"]["duration_s"] = e_.workload.duration_s;
    extension["cluster"] = cluster_of(wanted, extension.value("cluster", json::object()));
    const ClusterPlan plan = plan_of(extension["cluster"]);
    const json faults = faults_of(plan, notes);
    extension["faults"] = faults;
    extension["blast_radius"] = budget_of(plan);
    extension["floor"] = floor_of(plan);
    extension["require"] = required_of(plan);
    if (lost_for_good(plan) > spares(plan, Role::Signer)) extension["expect"] = "refusal";
    return out;
  }

  json cluster_of(const Wanted& wanted, json cluster) const {
    const crypto::SchemeKind* kind = crypto::scheme_by_name(wanted.scheme);
    ROULETTE_ASSERT(kind != nullptr);
    cluster.update(wanted.cluster);
    cluster["scheme"] = wanted.scheme;
    if (cluster.value("log", "etcd") != "etcd") cluster.erase("etcd");
    const bool said = wanted.cluster.contains("signers") || wanted.cluster.contains("threshold");
    if (said) return cluster;
    const bool threshold_file =
        facts_of(cluster_plan(e_)).form == crypto::SignerForm::AnyThreshold;
    cluster.erase("signers");
    cluster.erase("threshold");
    switch (kind->facts().form) {
      case crypto::SignerForm::AnyThreshold:
        cluster["signers"] =
            threshold_file ? cluster_plan(e_).signers : ClusterPlan{}.signers;
        cluster["threshold"] =
            threshold_file ? cluster_plan(e_).threshold : ClusterPlan{}.threshold;
        break;
      case crypto::SignerForm::AllSigners:
        cluster["signers"] = std::max<std::uint16_t>(cluster_plan(e_).signers, 2);
        cluster["threshold"] = cluster["signers"];
        break;
      case crypto::SignerForm::OneSigner:
        cluster["signers"] = cluster["threshold"] = 1;
        break;
    }
    return cluster;
  }

  static ClusterPlan plan_of(const json& cluster) {
    ClusterPlan plan;
    plan.scheme = cluster.at("scheme").get<std::string>();
    const auto number = [&](const char* key, std::uint16_t otherwise) {
      return cluster.value(key, otherwise);
    };
    plan.log = cluster.value("log", plan.log);
    std::optional<std::uint16_t> signers, threshold;
    if (cluster.contains("signers")) signers = cluster.at("signers").get<std::uint16_t>();
    if (cluster.contains("threshold")) threshold = cluster.at("threshold").get<std::uint16_t>();
    set_shape(plan, signers, threshold);
    plan.coordinators = number("coordinators", plan.coordinators);
    plan.ledgers = number("ledgers", plan.ledgers);
    plan.etcd = plan.log == "etcd" ? number("etcd", plan.etcd) : std::uint16_t{0};
    return plan;
  }

  static std::vector<std::uint16_t> mapped(const std::vector<targets::Victim>& victims,
                                           std::uint16_t count) {
    std::vector<std::uint16_t> out;
    for (const targets::Victim& victim : victims) {
      const auto index = static_cast<std::uint16_t>(process_of(victim).index % count);
      if (std::find(out.begin(), out.end(), index) == out.end()) out.push_back(index);
    }
    return out;
  }

  // A site keeps its name, so its victims are those of its members that the variant has.
  std::vector<std::uint16_t> victims_in(const ClusterPlan& plan,
                                        const experiment::FaultInstance& instance,
                                        Role role) const {
    const std::uint16_t count = instances_of(plan, role);
    const bool is_site = !e_.faults[instance.rule].target.processes.empty();
    std::vector<targets::Victim> own = instance.victims;
    std::erase_if(own, [&](const targets::Victim& victim) {
      const ProcessName name = process_of(victim);
      return count == 0 || name.role != role || (is_site && name.index >= count);
    });
    return mapped(own, count);
  }

  json faults_of(const ClusterPlan& plan, std::vector<std::string>& notes) const {
    json out = json::array();
    const json& rules = document_.at(json::json_pointer(kExtension)).value("faults", json::array());
    std::set<Role> absent;
    for (const experiment::FaultInstance& instance : schedule_.instances) {
      const Role role = process_of(instance.victims.front()).role;
      const std::uint16_t count = instances_of(plan, role);
      const bool is_site = !e_.faults[instance.rule].target.processes.empty();
      if (count == 0 && !is_site) {
        absent.insert(role);
        continue;
      }
      json rule = rules.at(instance.rule);
      if (!is_site)
        rule["target"] = {{"role", role_name(role)}, {"index", mapped(instance.victims, count)}};
      const auto* point = std::get_if<experiment::PointTrigger>(&e_.faults[instance.rule].trigger);
      if (!instance.trigger_process) {
        rule["trigger"] = {{"at_ms", instance.at_ms.value_or(0)}};
      } else {
        ProcessName by = process_of(*instance.trigger_process);
        by.index = static_cast<std::uint16_t>(by.index % instances_of(plan, by.role));
        rule["trigger"] = {{"point", instance.point},
                           {"occurrence", point != nullptr ? point->occurrence : 1},
                           {"process", by.text()}};
      }
      out.push_back(std::move(rule));
    }
    for (const Role role : absent)
      notes.push_back(std::string("this variant has no ") + role_name(role) +
                      ", so the faults for that role are skipped");
    return out;
  }

  json budget_of(const ClusterPlan& plan) const {
    json out;
    for (const Role role : kClusterRoles) {
      out[budget_key(role)] = std::min<std::uint32_t>(
          instances_of(plan, role),
          std::max(spares(plan, role), experiment::most_down(e_, role_name(role))));
    }
    return out;
  }

  json floor_of(const ClusterPlan& plan) const {
    json floor = document_.at(json::json_pointer(kExtension)).value("floor", json::object());
    const bool as_strong =
        std::all_of(std::begin(kClusterRoles), std::end(kClusterRoles), [&](Role role) {
          return spares(plan, role) >= spares(cluster_plan(e_), role) ||
                 instances_of(plan, role) == 0;
        });
    const bool lost = lost_for_good(plan) > spares(plan, Role::Signer);
    if (!as_strong || lost) floor["settled"] = 1;
    std::uint32_t strikes = 0;
    for (const experiment::FaultInstance& instance : schedule_.instances) {
      for (const Role role : kClusterRoles)
        strikes += static_cast<std::uint32_t>(victims_in(plan, instance, role).size());
    }
    floor["kills"] = std::min(e_.floor.kills, strikes);
    return floor;
  }

  json required_of(const ClusterPlan& plan) const {
    json out = json::array();
    for (const std::string& id : e_.require) {
      if (id == "nonce-never-reused" && facts_of(plan).recorded_nonce_size() == 0)
        continue;
      if (std::ranges::count(kInteractiveInvariants, id) == 0) out.push_back(id);
    }
    return out;
  }

  // Different signers that the schedule takes and that do not sign again in this run.
  std::uint32_t lost_for_good(const ClusterPlan& plan) const {
    std::set<std::uint16_t> lost;
    for (const experiment::FaultInstance& instance : schedule_.instances) {
      const bool gone = instance.recover.how == targets::RecoverHow::None ||
                        targets::takes_records(instance.recover.how);
      if (!gone) continue;
      for (const std::uint16_t index : victims_in(plan, instance, Role::Signer)) lost.insert(index);
    }
    return static_cast<std::uint32_t>(lost.size());
  }

  const json& document_;
  const experiment::Experiment& e_;
  experiment::Schedule schedule_;
};

// Every scheme of this build, the file's own first: the others are held against it.
std::vector<Wanted> wanted_schemes(const ClusterPlan& own) {
  std::vector<Wanted> out{{own.scheme, own.scheme, json::object(), 1}};
  for (const crypto::SchemeKind& kind : crypto::all_schemes()) {
    const std::string name(kind.facts().name);
    if (name == own.scheme) continue;
    out.push_back({name, name, json::object(), 1});
    // Threshold ECDSA has a narrower range of thresholds. Outside it, the default shape is used.
    if (kind.facts().interactive && !kind.check_shape(own.threshold, own.signers))
      out.back().cluster = {{"signers", ClusterPlan{}.signers},
                            {"threshold", ClusterPlan{}.threshold}};
  }
  return out;
}

int line_of(const experiment::LineMap& lines, const std::string& pointer) {
  const auto found = lines.find(pointer);
  return found == lines.end() ? 1 : found->second;
}

Result<std::vector<Wanted>> wanted_variants(const json& compare, const experiment::Experiment& e,
                                            const experiment::LineMap& lines) {
  std::vector<Wanted> out;
  std::map<std::string, int> seen;
  for (std::size_t i = 0; i < compare.at("variants").size(); ++i) {
    const json& variant = compare.at("variants").at(i);
    const int line =
        line_of(lines, std::string(kExtension) + "/compare/variants/" + std::to_string(i));
    const json cluster = variant.value("cluster", json::object());
    Wanted wanted{variant.at("name").get<std::string>(),
                  cluster.value("scheme", cluster_plan(e).scheme), cluster, line};
    const auto [first, fresh] = seen.emplace(wanted.name, line);
    if (!fresh) {
      return experiment::error_at(e.path, line,
                      "variant '" + wanted.name + "' is already defined on line " +
                          std::to_string(first->second) + ": give each variant its own name");
    }
    out.push_back(std::move(wanted));
  }
  return out;
}

// The named ones of `all`, in the order named.
Result<std::vector<Wanted>> chosen(const std::vector<Wanted>& all,
                                   const std::vector<std::string>& named) {
  if (named.empty()) return all;
  std::vector<Wanted> out;
  for (const std::string& name : named) {
    const auto is = [&](const Wanted& w) { return w.name == name; };
    if (std::any_of(out.begin(), out.end(), is))
      return Error{ErrorKind::Usage, "--schemes names '" + name + "' twice"};
    const auto found = std::find_if(all.begin(), all.end(), is);
    if (found == all.end())
      return Error{ErrorKind::Usage,
                   "--schemes: '" + name + "' is not one of " + joined(all, ", ", &Wanted::name)};
    out.push_back(*found);
  }
  return out;
}

}  // namespace

json fit_benchmark(json& extension) {
  for (const char* key : {"require", "expect"}) extension.erase(key);
  extension["workload"]["conflict_share"] = 0;
  extension["blast_radius"] = {{"signers", 1}};
  return {{"role", "signer"}, {"mode", "one"}};
}

Result<ComparePlan> plan_variants(const experiment::Experiment& file, const std::string& text,
                                  const std::vector<std::string>& schemes) {
  json document;
  const Result<experiment::LineMap> lines = experiment::parse_yaml(text, file.path, document);
  if (!lines) return lines.error();
  const json compare =
      document.at(json::json_pointer(kExtension)).value("compare", json::object());
  Result<std::vector<Wanted>> all = wanted_schemes(cluster_plan(file));
  if (compare.contains("variants")) all = wanted_variants(compare, file, *lines);
  if (!all) return all.error();
  const auto wanted = chosen(*all, schemes);
  if (!wanted) return wanted.error();
  ComparePlan plan;
  plan.experiment = file;
  plan.late_ms = compare.value("late_ms", plan.late_ms);
  Deriver deriver(document, plan.experiment);
  plan.schedule_hash = deriver.schedule().hash;
  // One that cannot be is never left out silently: the reader would not miss it.
  std::string refused;
  for (const Wanted& one : *wanted) {
    Result<Variant> variant = deriver.derive(one);
    if (!variant) {
      refused += (refused.empty() ? "" : "\n") + variant.error().message;
      continue;
    }
    plan.variants.push_back(std::move(variant).value());
  }
  if (!refused.empty() && !plan.variants.empty())
    refused += "\nnothing was run; to skip these variants, add --schemes " +
               joined(plan.variants, ",", &Variant::name);
  if (!refused.empty()) return Error{ErrorKind::Usage, refused};
  if (cluster_plan(file).names_requirements) return plan;
  // The file names no requirements, so each variant has those that its own shape can trigger.
  for (Variant& variant : plan.variants) {
    Result<experiment::Experiment> complete = with_new_requirements(variant.experiment);
    if (!complete) return complete.error();
    variant.experiment = std::move(complete).value();
  }
  return plan;
}

}  // namespace roulette::chaos::cluster

// The system under test as an experiment file describes it: the user's own (system_plan.h), or the
// built-in one, which a plug-in brings with its keys, defaults and checks.
//
// Invariant: the common code knows the built-in system only through this file and the registry.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/experiment/experiment.h"
#include "chaos/targets/victim.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {

struct Outline;

// Whom a fault can hit, and where: all that a schedule is drawn from.
struct Cast {
  struct Point {
    std::string name, group;  // of who passes it
  };
  std::map<std::string, std::vector<targets::Victim>> groups;  // by number
  std::vector<Point> points;                                   // where a pass can be waited for
  bool rests_after_repeats = false;  // an `every_ms` rule leaves the load's last period free
};

// A function that takes an Experiment gets the one whose plan this is.
struct SubjectPlan {
  virtual ~SubjectPlan() = default;

  // Its key in the file, and the name of its entries in the registry.
  [[nodiscard]] virtual std::string key() const = 0;
  // The name of the judge::RunJudge for its runs.
  [[nodiscard]] virtual std::string judge_key() const { return key(); }

  // ---- for network_rules.h ----
  // Every process or part.
  [[nodiscard]] virtual std::vector<targets::Victim> members() const = 0;
  // What stands for several members in a rule's `from`, besides a site: "host".
  [[nodiscard]] virtual std::string group_noun() const = 0;
  [[nodiscard]] virtual const SitePlan& site_plan() const = 0;
  // After the common checks of `sites`. The pointer starts at key().
  [[nodiscard]] virtual std::optional<PlanDefect> sites_defect() const = 0;
  // Before the common checks of a rule's network keys. The pointer starts at the rule.
  [[nodiscard]] virtual std::optional<PlanDefect> rule_keys_defect(const json& /*rule*/) const {
    return std::nullopt;
  }

  // The last check of a file. The pointer starts at the extension.
  [[nodiscard]] virtual std::optional<PlanDefect> defect(const Experiment& experiment) const = 0;
  [[nodiscard]] virtual Cast cast(const Experiment& experiment) const = 0;
  [[nodiscard]] virtual Outline outline(const Experiment& experiment) const = 0;
  // For a step of `roulette escalate`: a rule, without its trigger and signal, that hits so many
  // victims of the group and recovers them as the file does.
  [[nodiscard]] virtual json step_rule(const Experiment& experiment, const std::string& group,
                                       std::uint32_t victims) const = 0;
  // Writes out the defaults that depend on the schedule, also in `text`, which a run stores and an
  // approval hashes. Flags must have set the seed and the duration before.
  [[nodiscard]] virtual Result<Experiment> with_defaults(const Experiment& experiment) const {
    return experiment;
  }
};

[[nodiscard]] const SubjectPlan& subject_of(const Experiment& experiment);
[[nodiscard]] inline Result<Experiment> with_defaults(const Experiment& experiment) {
  return subject_of(experiment).with_defaults(experiment);
}

// How the files of one kind of system are read.
struct SubjectKind {
  json (*schema)() = nullptr;  // of the whole file
  // Optional: what read() needs beyond the schema. The pointer starts at the extension.
  std::optional<PlanDefect> (*keys_defect)(const json& extension) = nullptr;
  // Sets the plan, the blast radius, `require`, the load's defaults, and the target of each fault.
  // The sequence and the faults' other keys have been read.
  void (*read)(const json& extension, Experiment& out) = nullptr;

  std::string_view starter_file = {};  // only of the built-in system: what `roulette init` writes
};

// Of files without `system`. It is the only entry of its type in the registry.
[[nodiscard]] const SubjectKind& built_in_kind();
// Of any JSON document.
[[nodiscard]] const SubjectKind& subject_kind_of(const json& document);

}  // namespace roulette::chaos::experiment

// What a run would do, as people approve it: the experiment's digest, its drawn schedule, its
// victims, how many at once, and where.
//
// Invariant: two runs with the same facts inject faults into the same targets in the same order.
// Whatever else decides that is in the experiment's text, whose SHA-256 is here. Programs and files
// that the text names are not examined.
#pragma once

#include <string>

#include "chaos/experiment/schedule.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence::govern {

// In the governance folder. With it, planner, approvers and run get the same masks.
inline constexpr char kPlansMaskKey[] = "plans/mask.key";

// `{name, kind, experiment, seed, duration_s, schedule, strikes, targets[], blast_radius{},
// place}`. `kind` is the approval scope, and `place` is "machine:/folder" where the file's relative
// paths start, or empty (outline.h). The facts are those of the masked file (masked_file.h).
[[nodiscard]] json plan_facts(const experiment::Experiment& experiment,
                              const experiment::Schedule& schedule);
// The same with the run's `footprint`, where it has one: what a plan must allow.
[[nodiscard]] json run_facts(const experiment::Experiment& experiment,
                             const experiment::Schedule& schedule);
// The facts of a plan to explore this file for its `workload.duration_s` (exploration_plan.h). Its
// `schedule` is empty, so it matches no single run. Usage if the file cannot be explored.
[[nodiscard]] Result<json> exploration_facts(const experiment::Experiment& original);

// What an approver signs, in plain English, from the facts of a `planned` entry. It contains
// names that users chose: escape it for the terminal or the page.
[[nodiscard]] std::string plan_sentence(const json& plan);

}  // namespace roulette::chaos::evidence::govern

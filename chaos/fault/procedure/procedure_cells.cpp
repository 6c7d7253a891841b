// The cells of procedures and upgrades. One cell of each is observed, and the others follow from
// what it did.
//
// Invariant: a cell leaves each procedure completed and each part on its old build, so the next
// cell starts from the same state. What cannot be tried is a gap, or is listed as not planned.
#include <algorithm>
#include <ranges>
#include <utility>

#include "chaos/explore/cell_drafts.h"
#include "chaos/explore/record/cell_labels.h"
#include "chaos/fault/fault_kind.h"
#include "chaos/fault/procedure/entries.h"
#include "chaos/fault/procedure/observed_steps.h"
#include "chaos/fault/procedure/procedure_plan.h"
#include "chaos/fault/procedure/step_record.h"
#include "common/base/strings.h"

namespace roulette::chaos::fault::procedure {
namespace {

using explore::CellRule;
using explore::CellRules;
using explore::CellTarget;
using explore::TargetKind;

constexpr std::ptrdiff_t kObservedProcedures = 3, kObservedUpgrades = 2;  // of each, in one cell
constexpr std::uint32_t kShortDownMs = 100;
constexpr char kPowerLossKind[] = "power-loss";

// The ranks of explored_kind.h. A procedure's own writes are as dangerous as an irreversible step.
constexpr std::uint32_t kOfRollout = explore::kAtEffect + 200;  // it is long, and tests much
constexpr std::uint32_t kAtOwnWrite = explore::kAtEffect + 50;
constexpr std::uint32_t kAroundProcedure = explore::kAtEffect + 40;
constexpr std::uint32_t kAtOwnStep = explore::kAtEffect;

std::ptrdiff_t count_kind(const CellRules& rules, const std::string& kind) {
  return std::ranges::count(rules, kind, &CellRule::kind);
}

bool is_observed_cell(const CellRules& rules) {
  if (count_kind(rules, kRun) == kObservedProcedures) return true;
  const auto upgrades_first = [&](const CellRule& rule) {
    return rule.kind == kUpgrade && rule.target == rules.front().target;
  };
  return std::ranges::count_if(rules, upgrades_first) == kObservedUpgrades;
}

CellRules operator+(CellRules rules, const CellRules& more) {
  rules.insert(rules.end(), more.begin(), more.end());
  return rules;
}

CellTarget part_target(const std::string& part) {
  return {TargetKind::Part, part};
}

CellRule during(CellRule rule, const explore::CellTrigger& trigger) {
  rule.trigger = trigger;
  rule.during_recovery = true;
  rule.other_instance = rule.target.kind == TargetKind::Part;
  return rule;
}

class MaintenanceCells {
 public:
  MaintenanceCells(const experiment::Experiment& explored, const explore::PlanContext& context)
      : explored_(explored), context_(context), plan_(maintenance_of(*explored.system)) {}

  explore::CellPlan first() {
    for (const auto& [name, one] : plan_.procedures) {
      if (!context_.scope.allows(kRun)) break;
      if (!one.repeatable && anew(name).size() == 1)
        out_.cells.push_back(explore::gap_cell(
            "the work of procedure " + name,
            "if it works only once, every fault meets a command that does nothing. " +
                std::string(one.undo.empty() && one.removes.empty()
                                ? "Give it an `undo`, or `repeatable: true` if it does its whole "
                                  "work each time"
                                : "No `undo` is run with `removes`, or if `undo-procedure` is "
                                  "skipped: name the faults in a run instead")));
      CellRules rules{of_procedure(kRun, name)};
      while (count_kind(rules, kRun) < kObservedProcedures) rules = rules + anew(name);
      add({}, std::move(rules), explore::kBeforeAll);
    }
    first_of_upgrades();
    return std::move(out_);
  }

  Result<explore::CellPlan> after(const explore::Cell& held, const std::string& run_dir) {
    const auto faults = explore::read_injected_faults(run_dir);
    if (!faults) return faults.error();
    const CellRule& first = held.rules.front();
    Status planned;
    if (first.kind == kRun) planned = after_procedure(first.target.name, *faults, run_dir);
    for (const std::string& part : first.kind == kRun ? Words{} : upgraded_parts()) {
      if (planned && !has_image(part)) planned = after_upgrade(part, *faults, run_dir);
    }
    if (!planned) return planned.error();
    return std::move(out_);
  }

 private:
  using FaultLines = std::vector<record::FaultLine>;

  // ---- rules ----

  static CellRule of_procedure(const char* kind, const std::string& name) {
    return {.kind = kind, .target = {TargetKind::Procedure, name}};
  }

  // A member that came back by an undo would rightly sign in a later probe of the threshold.
  [[nodiscard]] CellRules anew(const std::string& name) const {
    const ProcedurePlan& one = plan_.procedures.at(name);
    if (one.undo.empty() || !one.removes.empty() || !context_.scope.allows(kUndo))
      return {of_procedure(kRun, name)};
    return {of_procedure(kUndo, name), of_procedure(kRun, name)};
  }

  [[nodiscard]] std::uint32_t down_ms(const std::string& part) const {
    const std::optional<explore::Quorum>& quorum = context_.workload.quorum;
    return quorum && quorum->can_spare(part) ? quorum->away_ms() : kShortDownMs;
  }

  [[nodiscard]] CellRule switch_rule(const char* kind, const std::string& part) const {
    return {.kind = kind,
            .target = part_target(part),
            .recover = explore::CellRecovery{targets::RecoverHow::Restart,
                                             has_image(part) ? kShortDownMs : down_ms(part)}};
  }

  [[nodiscard]] std::optional<CellRule> kill_of(const std::string& part) const {
    if (!context_.topology.takes_signals(part)) return std::nullopt;
    return explore::crash_rule(context_, {.target = part_target(part)}, down_ms(part));
  }

  // The others carry on without a member whose share is lost, so only a probe shows that.
  [[nodiscard]] CellRules probe_of(const std::string& part) const {
    const std::optional<explore::Quorum>& quorum = context_.workload.quorum;
    if (!quorum || !quorum->probe || !explore::lists(quorum->members, part)) return {};
    const std::optional<CellRule> probe = quorum->probe(context_, part);
    return probe ? CellRules{*probe} : CellRules{};
  }

  void add(const CellTarget& victim, CellRules rules, std::uint32_t danger) {
    explore::Cell& cell =
        out_.cells.emplace_back(explore::labelled_cell("", victim, std::move(rules)));
    cell.danger = danger;
    for (const CellRule& rule : cell.rules) {
      cell.cost_ms += explore::kRestartEstimateMs + static_cast<std::uint32_t>(duration_ms(rule));
      if (rule.form == explore::RuleForm::Probe)
        cell.cost_ms += context_.workload.quorum->away_ms();
    }
  }

  void note_left_out(const std::string& what, const Words& points, const char* why) {
    if (!points.empty())
      out_.not_planned.push_back("faults during " + what + " at " + explore::first_points(points) +
                                 ": " + why);
  }

  // ---- procedures ----

  Status after_procedure(const std::string& name, const FaultLines& faults,
                         const std::string& run_dir) {
    std::vector<explore::Period> times;
    for (const record::FaultLine& fault : faults) {
      const std::vector<ProcedureStep> steps = steps_of(fault);
      if (fault.signal == kRun && !steps.empty())
        times.push_back({.from_us = steps.front().from_us,
                         .until_us = steps.back().to_us,
                         .answered_us = steps.front().to_us});
    }
    const auto seen = read_observed_steps(explored_, context_, run_dir, std::move(times));
    if (!seen) return seen.error();
    const std::string what = "procedure " + name;
    if (!seen->only_first.empty())
      out_.cells.push_back(explore::gap_cell(
          "the first run of " + what,
          "only its first run passed " + explore::first_points(seen->only_first) +
              ", so no fault can be aimed there. Give it an `undo`, or explore again with --fresh "
              "if that work does not matter"));
    const auto is_its_work = [](const ObservedStep& step) {
      return step.is_own || !step.pass.paths.empty();
    };
    if (std::ranges::none_of(seen->steps, is_its_work))
      out_.cells.push_back(explore::gap_cell(
          "the steps of " + what,
          "it was seen to send no message of its own and to sync no file. Put a tap on its "
          "connections, or start the parts with `command`"));
    note_left_out(what, seen->left_out, "a timer has that point, or the pass is rare or repeated");
    for (const ObservedStep& step : seen->steps) add_at_step(name, step);
    for (const explore::ExploredPart& part : context_.topology.parts) add_around(name, part);
    add_removal(name);
    return {};
  }

  void add_at_step(const std::string& name, const ObservedStep& step) {
    const explore::Pass& pass = step.pass;
    const std::uint32_t danger = !pass.paths.empty() ? kAtOwnWrite
                                 : step.is_own       ? kAtOwnStep
                                                     : explore::kOtherVictim;
    const bool is_answer = pass.kind == explore::StepKind::Answer;
    // To kill the receiver of a request is to lose that request.
    Words victims{pass.sender};
    if (is_answer && pass.receiver != pass.sender) victims.push_back(pass.receiver);
    for (const std::string& part : victims) {
      if (const std::optional<CellRule> kill = kill_of(part))
        add(part_target(part), anew(name) + CellRules{during(*kill, step.trigger)} + probe_of(part),
            danger);
    }
    const char* loss = is_answer ? "lose-answer" : "lose-request";
    if (!pass.is_call() && step.is_own && context_.scope.allows(loss))
      add({},
          anew(name) +
              CellRules{
                  during({.kind = loss, .target = {TargetKind::Tap, pass.via}}, step.trigger)} +
              probe_of(pass.receiver),
          danger - explore::kPerSlowStep);
    // The command waits for this, so it is certain to be running.
    const bool is_awaited = pass.is_call() ? pass.client : is_answer && pass.sender.empty();
    if (is_awaited && step.in_command && context_.scope.allows(kInterrupt))
      add({}, anew(name) + CellRules{during(of_procedure(kInterrupt, name), step.trigger)},
          danger - explore::kPerSlowStep);
  }

  // A restart between two procedures, and a power loss after one.
  void add_around(const std::string& name, const explore::ExploredPart& part) {
    const std::optional<CellRule> kill = kill_of(part.name);
    if (!kill || part.is_dependency) return;
    const CellTarget victim = part_target(part.name);
    add(victim, anew(name) + CellRules{*kill} + anew(name) + probe_of(part.name), kAroundProcedure);
    if (!context_.scope.allows(kPowerLossKind) || !part.has_disposable_data || part.is_remote ||
        explore::lists(context_.observation.not_intercepted, part.name))
      return;
    CellRule loss = *kill;
    loss.kind = kPowerLossKind;
    add(victim, anew(name) + CellRules{loss} + probe_of(part.name), kAtOwnStep);
    out_.cells.back().changes_disk = true;
  }

  void add_removal(const std::string& name) {
    const std::vector<std::string>& removed = plan_.procedures.at(name).removes;
    if (removed.empty()) return;
    for (const explore::ExploredKind& kind : context_.workload.kinds) {
      if (!probes_threshold(kind.name) || !context_.scope.allows(kind.name)) continue;
      if (const std::optional<explore::CellDraft> probe = kind.cell(context_, {}))
        return add({}, anew(name) + probe->rules, kAtOwnWrite);
    }
    out_.cells.push_back(explore::gap_cell(
        "the removal of " + joined(removed, ", "),
        "it needs a probe of the threshold, with every member in scope. Allow that with "
        "`explore: {also: [threshold-enforced]}`"));
  }

  // ---- upgrades ----

  [[nodiscard]] bool has_image(const std::string& part) const {
    return !plan_.upgrades.at(part).image.empty();
  }

  // A change of image needs no signal.
  [[nodiscard]] Words upgraded_parts() const {
    Words out;
    for (const auto& [part, build] : plan_.upgrades) {
      if (has_image(part) ? context_.scope.hits(part) : context_.topology.takes_signals(part))
        out.push_back(part);
    }
    return out;
  }

  void first_of_upgrades() {
    const Words parts = upgraded_parts();
    if (parts.empty() || !context_.scope.allows(kUpgrade)) return;
    if (!context_.scope.allows(kDowngrade)) {
      out_.not_planned.emplace_back("upgrades: each cell has to end with a downgrade");
      return;
    }
    CellRules each, rollout;
    for (const std::string& part : parts) {
      const CellRule up = switch_rule(kUpgrade, part), down = switch_rule(kDowngrade, part);
      if (has_image(part))
        out_.not_planned.push_back("kills at the start of the new image of " + part +
                                   ": a container gets no fault until it is ready");
      else
        each = each + CellRules{up} + probe_of(part) + CellRules{down, up, down};
      rollout = rollout + CellRules{up} + probe_of(part);
    }
    for (const std::string& part : parts | std::views::reverse)
      rollout = rollout + CellRules{switch_rule(kDowngrade, part)} + probe_of(part);
    // An observed run cannot fail by an outage, so the rollout is a cell of its own.
    if (!each.empty()) add({}, std::move(each), kAtOwnWrite);
    add(part_target(parts.front()), std::move(rollout), kOfRollout);
  }

  // A kill at each write of the new build's start, where it would migrate its data.
  Status after_upgrade(const std::string& part, const FaultLines& faults,
                       const std::string& run_dir) {
    std::vector<explore::Period> times;
    for (const record::FaultLine& fault : faults) {
      if (fault.signal == kUpgrade && fault.victim == part && fault.restarted_us && fault.ready_us)
        times.push_back({.from_us = *fault.restarted_us, .until_us = *fault.ready_us});
    }
    const auto seen = read_observed_steps(explored_, context_, run_dir, std::move(times));
    if (!seen) return seen.error();
    note_left_out("the upgrade of " + part, seen->only_first,
                  "only the first upgrade passed that point, and a downgrade does not undo it");
    const std::optional<CellRule> kill = kill_of(part);
    for (const ObservedStep& step : seen->steps) {
      const explore::Pass& pass = step.pass;
      const bool writes = pass.is_call() ? !pass.paths.empty()
                                         : step.is_own && pass.kind == explore::StepKind::Answer;
      if (!kill || pass.sender != part || !writes) continue;
      add(part_target(part),
          CellRules{switch_rule(kUpgrade, part), during(*kill, step.trigger)} + probe_of(part) +
              CellRules{switch_rule(kDowngrade, part)},
          kAtOwnStep);
    }
    return {};
  }

  const experiment::Experiment& explored_;
  const explore::PlanContext& context_;
  const MaintenancePlan& plan_;
  explore::CellPlan out_;
};

explore::CellPlan first_cells(const experiment::Experiment& explored,
                              const explore::PlanContext& context) {
  return MaintenanceCells(explored, context).first();
}

Result<explore::CellPlan> later_cells(const experiment::Experiment& explored,
                                      const explore::PlanContext& context,
                                      const explore::Cell& held, const std::string& run_dir) {
  return MaintenanceCells(explored, context).after(held, run_dir);
}

// `quorum` describes the group after such a procedure. A copy that has not run it has another.
std::string why_not_on_copies(const experiment::Experiment& explored,
                              const experiment::ExploreScope& scope) {
  for (const auto& [name, one] : maintenance_of(*explored.system).procedures) {
    if (!one.removes.empty() && scope.allows(kRun))
      return "procedure " + name +
             " has `removes`, so it must come before any other fault, and only one copy would "
             "begin with it";
  }
  return "";
}

}  // namespace

explore::CellSource procedure_cells() {
  return {first_cells, is_observed_cell, later_cells, why_not_on_copies};
}

}  // namespace roulette::chaos::fault::procedure

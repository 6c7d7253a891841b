// See retry_pauses.h.
#include "chaos/explore/retry_pauses.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "chaos/explore/plan.h"
#include "chaos/explore/record/cell_labels.h"
#include "chaos/explore/takeover_steps.h"
#include "chaos/explore/topology.h"
#include "chaos/fault/fault_kind.h"

namespace roulette::chaos::explore {
namespace {

// The pauses of one step's sender.
class PausesAt {
 public:
  explicit PausesAt(const Step& step) : step_(step) {}

  // Two parts can each have a step with the same trigger.
  [[nodiscard]] bool has(const CellRule& rule) const {
    const auto may_be_hit = [&rule](const std::string& part) { return lists(rule.among, part); };
    return rule.trigger == trigger_ &&
           (rule.among.empty() || std::ranges::any_of(step_.senders, may_be_hit));
  }
  [[nodiscard]] bool has_any(const CellRules& rules) const {
    return std::ranges::any_of(rules, [this](const CellRule& rule) { return has(rule); });
  }
  [[nodiscard]] bool has(const Cell& cell) const {
    if (cell.rules.size() != 1) return false;
    const CellRule& rule = cell.rules.front();
    const fault::FaultKind* kind = fault::find_fault(rule.kind);
    return kind != nullptr && kind->effect == fault::FaultEffect::Pauses &&
           rule.target.kind == TargetKind::Sender && has(rule);
  }
  // Null if there is none.
  [[nodiscard]] const Cell* longest(const std::vector<Cell>& cells) const {
    const Cell* out = nullptr;
    for (const Cell& cell : cells) {
      if (!has(cell)) continue;
      if (out == nullptr || duration_ms(cell.rules.front()) > duration_ms(out->rules.front()))
        out = &cell;
    }
    return out;
  }

 private:
  const Step& step_;
  const CellTrigger trigger_ = trigger_of(step_);
};

}  // namespace

void RetryPauses::add(const PauseLessons& lessons) {
  all_.lease_ms = std::max(all_.lease_ms, lessons.lease_ms);
  std::ranges::copy(lessons.takeovers, std::back_inserter(all_.takeovers));
  std::ranges::copy(lessons.answered, std::back_inserter(all_.answered));
  std::ranges::copy(lessons.unanswered, std::back_inserter(all_.unanswered));
}

std::uint32_t RetryPauses::least_ms(const WorkloadCells& workload) const {
  return with_retries_ms(all_.lease_ms, workload);
}

std::vector<const Cell*> RetryPauses::too_short(const PlanContext& context,
                                                const Exploration& exploration) const {
  std::vector<const Cell*> out;
  for (const Step* step : steps_before_retry(context)) {
    if (!may_have_replica(context, *step)) continue;
    const PausesAt pauses(*step);
    const auto tried = std::ranges::find_if(exploration.cells, [&pauses](const Cell& cell) {
      return pauses.has(cell) && (cell.result.status == record::CellStatus::Exercised ||
                                  cell.result.status == record::CellStatus::Suspected);
    });
    if (tried == exploration.cells.end() || pauses.has_any(all_.takeovers)) continue;
    if (duration_ms(pauses.longest(exploration.cells)->rules.front()) < least_ms(context.workload))
      out.push_back(&*tried);
  }
  return out;
}

std::vector<PauseWithoutTakeover> RetryPauses::without_takeover(
    const PlanContext& context, const Exploration& exploration) const {
  std::vector<PauseWithoutTakeover> out;
  for (const auto& [step, least_ms] : takeover_steps(context)) {
    const PausesAt pauses(*step);
    if (!pauses.has_any(all_.unanswered) || pauses.has_any(all_.answered) ||
        pauses.has_any(all_.takeovers))
      continue;
    if (const Cell* longest = pauses.longest(exploration.cells)) out.push_back({longest, least_ms});
  }
  return out;
}

std::vector<std::string> RetryPauses::untried_takeovers(const PlanContext& context,
                                                        const Exploration& exploration) const {
  std::set<std::string> out;
  for (const PauseWithoutTakeover& pause : without_takeover(context, exploration))
    out.insert(pause.cell->result.point);
  if (!untried_pauses_of_spares(context).empty()) out.insert(kAnyTimeRow);
  return {out.begin(), out.end()};
}

std::optional<std::string> RetryPauses::untried_takeovers_sentence(
    const PlanContext& context, const Exploration& exploration) const {
  std::uint64_t shortest_ms = UINT64_MAX;
  std::set<std::string> points;
  for (const PauseWithoutTakeover& pause : without_takeover(context, exploration)) {
    shortest_ms = std::min(shortest_ms, duration_ms(pause.cell->rules.front()));
    points.insert(pause.cell->result.point);
  }
  if (points.empty()) return std::nullopt;
  return "a takeover during a pause at " + first_points({points.begin(), points.end()}) +
         ": pauses of at least " + std::to_string(shortest_ms) +
         " ms showed none. If a load balancer or a lock needs longer, set "
         "`explore.takeover_pause_ms` above the failover time plus twice the request's "
         "`timeout_ms` plus 1 s" +
         (context.workload.quorum ? ". The file's `outage_ms` can limit that pause" : "");
}

Result<RetryPauses> read_retry_pauses(const PlanContext& context, const Exploration& exploration,
                                      const std::filesystem::path& folder) {
  RetryPauses out;
  if (steps_before_retry(context).empty() && takeover_steps(context).empty()) return out;
  for (const RunEntry& run : exploration.runs) {
    if (!has_binding_lessons(run)) continue;
    const Result<PauseLessons> lessons =
        read_pause_lessons(context.workload, exploration, run, folder / run.folder);
    if (!lessons) return lessons.error().with_context(run.folder);
    out.add(*lessons);
  }
  return out;
}

std::vector<Cell> name_untried_takeovers(const experiment::Experiment& explored,
                                         const experiment::ExploreScope& scope,
                                         const WorkloadCells& workload,
                                         const std::filesystem::path& folder,
                                         Exploration& exploration) {
  const Topology topology = topology_of(explored, scope, workload);
  const PlanContext context{scope, workload, topology, exploration.observation};
  const Result<RetryPauses> pauses = read_retry_pauses(context, exploration, folder);
  if (!pauses) return {gap_cell("the records of earlier runs", pauses.error().message)};
  exploration.untried_takeovers = pauses->untried_takeovers(context, exploration);
  if (const auto sentence = pauses->untried_takeovers_sentence(context, exploration))
    record::note_once(exploration.not_planned, *sentence);
  return {};
}

}  // namespace roulette::chaos::explore

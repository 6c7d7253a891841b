// See observed_steps.h.
#include "chaos/fault/procedure/observed_steps.h"

#include <algorithm>
#include <map>
#include <set>

#include "chaos/experiment/system_plan.h"
#include "chaos/explore/observe/point_names.h"
#include "chaos/explore/workload_cells.h"

namespace roulette::chaos::fault::procedure {
namespace {

constexpr std::uint32_t kMostOwnPasses = 16;    // of one point
constexpr std::uint32_t kMostSharedPasses = 3;  // of a point that operations have too

using PassCounts = std::map<std::string, std::uint32_t>;  // by point, as a trigger counts

enum class PointUse : std::uint8_t { Own, Shared, Timer };

// A timer's system call on a file may be the one that stores the procedure's result.
PointUse use_of(const explore::Observation& observation, const explore::Pass& pass) {
  if (has_point(observation.steps, pass.point)) return PointUse::Shared;
  const auto idle = std::ranges::find(observation.background, pass.point, &explore::Step::point);
  if (idle == observation.background.end()) return PointUse::Own;
  return idle->some_operations || !pass.paths.empty() ? PointUse::Shared : PointUse::Timer;
}

PassCounts count_passes(std::span<const explore::Pass> passes, std::int64_t until_us) {
  PassCounts out;
  for (const explore::Pass& pass : passes) {
    if (pass.at_us > until_us) break;
    for (const std::string& point : pass.counts) ++out[point];
  }
  return out;
}

std::uint32_t count_of(const PassCounts& counts, const std::string& point) {
  return counts.contains(point) ? counts.at(point) : 0;
}

std::uint32_t least_count(const std::vector<PassCounts>& all, const std::string& point) {
  std::uint32_t out = UINT32_MAX;
  for (const PassCounts& counts : all) out = std::min(out, count_of(counts, point));
  return out;
}

bool is_step(const explore::Pass& pass) {
  return !pass.point.empty() && !pass.continues && !pass.own;
}

}  // namespace

Result<ObservedSteps> read_observed_steps(const experiment::Experiment& explored,
                                          const explore::PlanContext& context,
                                          const std::string& run_dir,
                                          std::vector<explore::Period> times) {
  if (times.empty()) return Error{ErrorKind::Preflight, "the run has no record of it"};
  Result<explore::Recording> recording =
      explore::read_recording(run_dir, context.workload.operation, std::move(times));
  if (!recording) return recording.error();
  explore::name_passes(recording->passes, explored.system->taps);
  std::vector<PassCounts> whole, in_command;
  for (const explore::Period& period : recording->periods) {
    whole.push_back(count_passes(recording->passes_of(period), period.until_us));
    in_command.push_back(count_passes(recording->passes_of(period), period.answered_us));
  }
  ObservedSteps out;
  std::set<std::string> only_first, left_out;
  PassCounts so_far;
  for (std::size_t i = 0; i < recording->passes.size(); ++i) {
    const explore::Pass& pass = recording->passes[i];
    if (i == recording->periods[pass.period].begin) so_far.clear();
    for (const std::string& point : pass.counts) ++so_far[point];
    if (!is_step(pass)) continue;
    const PointUse use = use_of(context.observation, pass);
    const std::uint32_t occurrence = std::max(so_far[pass.point], 1U);
    const bool is_regular = occurrence <= least_count(whole, pass.point);
    const auto has_it = [&](const PassCounts& counts) { return counts.contains(pass.point); };
    if (use == PointUse::Own && std::none_of(whole.begin() + 1, whole.end(), has_it))
      only_first.insert(pass.point);
    else if (use == PointUse::Shared && !is_regular)
      continue;
    else if (use == PointUse::Timer || !is_regular ||
             occurrence > (use == PointUse::Own ? kMostOwnPasses : kMostSharedPasses))
      left_out.insert(pass.point);
    else if (pass.period + 1 == whole.size())
      out.steps.push_back({{.point = pass.point, .occurrence = occurrence},
                           pass,
                           use == PointUse::Own,
                           occurrence <= least_count(in_command, pass.point)});
  }
  out.only_first.assign(only_first.begin(), only_first.end());
  out.left_out.assign(left_out.begin(), left_out.end());
  return out;
}

}  // namespace roulette::chaos::fault::procedure

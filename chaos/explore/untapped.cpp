// See untapped.h.
#include "chaos/explore/untapped.h"

#include <algorithm>

#include "chaos/experiment/system_plan.h"
#include "chaos/explore/observe/passes.h"
#include "chaos/record/event_lines.h"
#include "chaos/record/run_files.h"

namespace roulette::chaos::explore {
namespace {

constexpr char kAllTappedWaiver[] = "all-connections-tapped";

std::string untapped_key(const record::UntappedEvent& seen) {
  return seen.part + ":" + std::to_string(seen.port);
}

Cell untapped_gap(const record::UntappedEvent& seen) {
  if (seen.port == 0)
    return gap_cell("the connections of " + seen.part,
                    "they could not be watched, so one may lack a tap: " + seen.problem);
  return gap_cell("a tap for " + untapped_key(seen),
                  seen.part + " connects to port " + std::to_string(seen.port) + " of " +
                      seen.server + " without a tap. Copy `taps` from experiment.yaml and add " +
                      "one, or waive it with `explore: {untapped: [\"" + untapped_key(seen) +
                      "\"]}`");
}

}  // namespace

std::vector<Cell> untapped_gaps(const experiment::Experiment& explored,
                                const experiment::ExploreScope& scope, const std::string& run_dir) {
  std::vector<Cell> out;
  if (!experiment::has_containers(*explored.system)) return out;
  const Status read =
      for_each_line(run_dir + "/" + record::kEventsRecord.path, [&](record::FieldReader& line) {
        if (line.text_or_empty("event") != record::UntappedEvent::kEvent) return;
        const auto seen = line.read<record::UntappedEvent>();
        if (!lists(scope.untapped, untapped_key(seen))) out.push_back(untapped_gap(seen));
      });
  if (!read) out.push_back(gap_cell("the connections of a run", read.error().message));
  return out;
}

std::vector<std::string> unwatched_servers(const experiment::Experiment& explored) {
  const std::vector<experiment::PartPlan>& parts = explored.system->parts;
  std::vector<std::string> out;
  for (const experiment::TapPlan& tap : explored.system->taps) {
    const auto part = std::ranges::find(parts, tap.beside, &experiment::PartPlan::name);
    if (!tap.listen.empty() && part != parts.end() && part->target.own_network)
      out.push_back("faults at direct connections of " + tap.beside + " to " + tap.to +
                    ": remove `listen` from the tap " + tap.name + ", so that it gets them too");
  }
  return out;
}

void waive_untapped(const experiment::Experiment& explored, const experiment::ExploreScope& scope,
                    std::vector<std::string>& waivers) {
  if (scope.untapped.empty() && scope.procedure_taps.empty() && scope.standby_taps.empty() &&
      unwatched_servers(explored).empty())
    return;
  record::note_once(waivers, kAllTappedWaiver);
  std::ranges::sort(waivers);
}

}  // namespace roulette::chaos::explore

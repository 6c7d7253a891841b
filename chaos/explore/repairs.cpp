// See repairs.h.
#include "chaos/explore/repairs.h"

#include <fnmatch.h>

#include <algorithm>
#include <filesystem>
#include <tuple>

#include "chaos/experiment/part_plan.h"
#include "chaos/explore/observe/point_names.h"
#include "chaos/record/cell_result.h"

namespace roulette::chaos::explore {
namespace {

constexpr char kAllRepairsWaiver[] = "all-repairs-tested";

// A name such as wal.3 may count the starts, so a kill cannot meet each number.
std::string without_numbers(const std::string& file) {
  return std::filesystem::path(file).replace_filename(file_pattern(file)).string();
}

bool matches(const std::string& pattern, const std::string& file) {
  return ::fnmatch(pattern.c_str(), file.c_str(), 0) == 0;
}

// A name that was seen once may be that of a temporary file, which is only synced or removed.
// file_pattern() has already replaced those random names that have several digits.
bool stands_for(const FileChange& hit, const FileChange& seen, bool is_seen_once) {
  if (hit.kind != seen.kind || hit.when != seen.when) return false;
  const bool is_sync = seen.when == FileChange::When::Synced;
  const bool may_be_temporary = is_sync || seen.kind == FileChange::Kind::Removed;
  if (!std::filesystem::path(hit.file).has_filename())
    return may_be_temporary && is_seen_once &&
           (is_sync || std::filesystem::path(seen.file).remove_filename() == hit.file);
  if (without_numbers(hit.file) == without_numbers(seen.file)) return true;
  return may_be_temporary &&
         (matches(seen.file, hit.file) || (is_seen_once && matches(hit.file, seen.file)));
}

}  // namespace

RunRepairs repairs_of(const RecoveryCalls& calls, const CellRules& rules) {
  RunRepairs out;
  for (const CallAfterChange& one : calls.after_changes) {
    const Step& step = one.call.step;
    out.seen.emplace(Repair{step.via, step.point, step.occurrence, one.change}, one);
  }
  for (const auto& [rule, changes] : calls.changes_at_faults) {
    if (rule >= rules.size() || !rules[rule].during_recovery) continue;
    const CellTrigger at = rules[rule].trigger.value_or(CellTrigger{});
    const auto point = experiment::parse_call_point(at.point);
    if (!point) continue;
    for (const FileChange& change : changes)
      out.hit.insert({point->part, at.point, at.occurrence, change});
  }
  return out;
}

void AllRepairs::add(const RunRepairs& run) {
  hit_.insert(run.hit.begin(), run.hit.end());
  for (const auto& [repair, one] : run.seen) {
    Sightings& all = seen_[repair];
    all.recoveries += one.call.rules.size();
    all.needs_kill = all.needs_kill || one.needs_kill;
  }
}

bool AllRepairs::lacks_kill(const Repair& repair) const {
  const Sightings& all = seen_.at(repair);
  const auto call_of = [](const Repair& one) {
    return std::tie(one.part, one.point, one.occurrence);
  };
  for (auto hit = hit_.lower_bound({repair.part, repair.point, repair.occurrence, {}});
       hit != hit_.end() && call_of(*hit) == call_of(repair); ++hit) {
    if (stands_for(hit->change, repair.change, all.recoveries == 1)) return false;
  }
  return all.needs_kill;
}

std::string repairs_waiver_remedy(const std::string& part) {
  return "list " + part + " under `explore.untested_repairs`";
}

void waive_repairs(const experiment::ExploreScope& scope, std::vector<std::string>& waivers) {
  if (scope.untested_repairs.empty()) return;
  record::note_once(waivers, kAllRepairsWaiver);
  std::ranges::sort(waivers);
}

}  // namespace roulette::chaos::explore

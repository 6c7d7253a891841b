// See repairs.h.
#include "chaos/explore/repairs.h"

#include <fnmatch.h>

#include <algorithm>
#include <filesystem>

#include "chaos/base/text/padded_uuids.h"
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

Repair repair_at(const std::string& part, const CellTrigger& at, const FileChange& change) {
  return {part, at.point, at.occurrence, change,
          change.unnumbered.empty() ? "" : unnumbered_path(change.path)};
}

}  // namespace

RunRepairs repairs_of(const RecoveryCalls& calls, const CellRules& rules) {
  RunRepairs out;
  out.names = calls.names;
  for (const CallAfterChange& one : calls.after_changes) {
    const Step& step = one.call.step;
    out.seen.emplace(
        repair_at(step.via, {.point = step.point, .occurrence = step.occurrence}, one.change), one);
  }
  for (const auto& [rule, changes] : calls.changes_at_faults) {
    if (rule >= rules.size() || !rules[rule].during_recovery) continue;
    const CellTrigger at = rules[rule].trigger.value_or(CellTrigger{});
    const auto point = experiment::parse_call_point(at.point);
    if (!point) continue;
    for (const FileChange& change : changes) out.hit.insert(repair_at(point->part, at, change));
  }
  return out;
}

void AllRepairs::add(const RunRepairs& run) {
  hit_.insert(run.hit.begin(), run.hit.end());
  for (const auto& [repair, one] : run.seen) {
    seen_.insert(repair);
    if (!one.needed_kill) continue;
    KillPlace& place = needed_.emplace(repair, *one.needed_kill).first->second;
    place = std::min(place, *one.needed_kill);
  }
  for (const auto& [name, use] : run.names) {
    const auto [known, is_new] = names_.emplace(name, use);
    if (is_new) continue;
    if (name.second.starts_with('/')) with_fixed_folders_.insert(name.first);
    NameUse& all = known->second;
    all.calls += use.calls;
    all.changes += use.changes;
    all.runs += use.runs;
    all.unnumbered.insert(use.unnumbered.begin(), use.unnumbered.end());
  }
}

const NameUse* AllRepairs::use_of(const std::string& part, const std::string& name) const {
  const auto found = names_.find({part, name});
  return found == names_.end() ? nullptr : &found->second;
}

bool AllRepairs::is_one_of_many(const Repair& repair) const {
  const NameUse* pattern = use_of(repair.part, repair.change.file);
  const NameUse* path = use_of(repair.part, repair.change.path);
  return pattern != nullptr && pattern->unnumbered.size() > kMostUnrelatedFiles &&
         path != nullptr && path->runs == 1;
}

// For two files with the same pattern. A part may get a new data folder in each run.
bool AllRepairs::is_like(const Repair& hit, const Repair& repair) const {
  if (repair.change.unnumbered.empty() || is_one_of_many(repair)) return true;
  return with_fixed_folders_.contains(repair.part)
             ? unnumbered_path(hit.change.path) == repair.whole_path
             : have_like_ends(hit.change, repair.change);
}

// Runs that have different files can name the same one by a longer or shorter end of its path.
bool AllRepairs::is_hit(const Repair& repair) const {
  const FileChange& seen = repair.change;
  if (seen.path.empty()) return hit_.contains(repair);
  const auto without_names = [](const Repair& one) {
    return Repair{
        one.part, one.point, one.occurrence, {one.change.kind, one.change.file, one.change.when}};
  };
  const Repair first = without_names(repair);
  for (auto hit = hit_.lower_bound(first); hit != hit_.end() && without_names(*hit) == first;
       ++hit) {
    if (ends_in(hit->change.path, with_padded_uuids(seen.exact_file)) && is_like(*hit, repair))
      return true;
  }
  return false;
}

// A temporary file is only synced or removed. file_pattern() has replaced those random names that
// have several digits, so either name may be a pattern.
bool AllRepairs::are_temporary(const FileChange& hit, const Repair& repair) const {
  const FileChange& seen = repair.change;
  const bool is_sync = seen.when == FileChange::When::Synced;
  if (!is_sync && seen.kind != FileChange::Kind::Removed) return false;
  const auto is_random = [&](const std::string& name) {
    const NameUse* use = use_of(repair.part, name);
    return use != nullptr && !use->is_lasting();
  };
  if (!seen.path.empty() && !hit.path.empty()) {
    if (!(is_random(seen.path) || is_one_of_many(repair)) || !is_random(hit.path)) return false;
    if (hit.file == seen.file && seen.file.find('*') != std::string::npos) return true;
  }
  const auto fits = [&](const std::string& pattern, const std::string& file) {
    return is_random(file) && ::fnmatch(pattern.c_str(), file.c_str(), 0) == 0;
  };
  const bool share_folder = std::filesystem::path(hit.file).parent_path() ==
                            std::filesystem::path(seen.file).parent_path();
  return fits(hit.file, seen.file) || fits(seen.file, hit.file) ||
         (is_random(hit.file) && is_random(seen.file) && (is_sync || share_folder));
}

bool AllRepairs::stands_for(const Repair& hit, const Repair& repair) const {
  const FileChange &met = hit.change, &seen = repair.change;
  if (met.kind != seen.kind || met.when != seen.when) return false;
  return (without_numbers(met.file) == without_numbers(seen.file) && is_like(hit, repair)) ||
         are_temporary(met, repair);
}

bool AllRepairs::lacks_kill(const Repair& repair) const {
  const auto needed = needed_.find(repair);
  if (needed == needed_.end()) return false;
  const bool at_any_call = needed->second == KillPlace::AnyCall;
  const bool at_any_pass = needed->second != KillPlace::OwnPass;
  for (auto hit = hit_.lower_bound({repair.part, at_any_call ? "" : repair.point, 0, {}});
       hit != hit_.end() && hit->part == repair.part && (at_any_call || hit->point == repair.point);
       ++hit) {
    if ((at_any_pass || hit->occurrence == repair.occurrence) && stands_for(*hit, repair))
      return false;
  }
  return true;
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

// See recovery_calls.h.
#include "chaos/explore/observe/recovery_calls.h"

#include <algorithm>
#include <filesystem>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "chaos/base/files/record_file.h"
#include "chaos/base/power/named_call.h"
#include "chaos/experiment/part_plan.h"
#include "chaos/explore/observe/point_names.h"
#include "chaos/record/system_files.h"

namespace roulette::chaos::explore {
namespace {

constexpr std::uint64_t kMostPasses = std::numeric_limits<std::uint32_t>::max();

// Of one point and occurrence, in one run.
struct Sightings {
  ProvokedStep provoked;
  std::set<std::size_t> early_rules;       // those of `provoked` whose part was still starting
  std::set<std::size_t> recovering_rules;  // likewise, still recovering
  std::size_t in_start = 0;
  bool after_recovery = false, is_usual = false;
  bool only_repeats = true;       // no recovery used a file for the first time at this pass
  bool is_of_operations = false;  // every operation passes this point, so any pass can be reached
  std::map<FileChange, std::set<std::size_t>> rules_by_change;  // among those of `provoked`
  std::set<FileChange> needed_changes;                          // those of a start that need a kill
  bool needs_kill = false;                                      // however rare it is
  std::set<FileChange> late_changes;  // those after the start that need a kill
  bool is_too_late = false;           // see UntriedCall::Reason::Late
};

FileChange before_ready() {
  return {.file = "", .when = FileChange::When::Starting};
}

// A call that is known only by its number may be an operation's after the start.
std::set<FileChange> changes_met_by(const record::FaultLine& fault, const ProcessCalls& process) {
  const auto point = experiment::parse_call_point(fault.point);
  const RestartedCall* one = process.call_at_next_fault();
  if (!point || one == nullptr) return {};
  if (point->filter.empty() && process.has_started_at(one->at_us)) return {};
  std::set<FileChange> out = one->changes;
  if (point->filter.empty()) out.insert(one->subject);
  // A start's last calls can race with the probe.
  if (follows_closely(process.restart.ready_us.value_or(one->at_us), one->at_us))
    out.insert(before_ready());
  return out;
}

void count_names(const std::string& part, const ProcessCalls& process,
                 const Observation& observation, NameUses& out) {
  std::set<std::string> called, changed;
  const auto note = [&](const FileChange& file, std::set<std::string>& names) {
    names.insert(file.file);
    if (!file.path.empty()) names.insert(file.path);
    if (!file.unnumbered.empty()) out[{part, file.file}].unnumbered.insert(file.unnumbered);
  };
  for (const RestartedCall& one : process.calls) {
    note(one.subject, called);
    for (const FileChange& change : one.changes) note(change, changed);
  }
  const auto use_of = [&](const std::string& file) -> NameUse& {
    const auto is_observed = [&](const char* call) {
      const std::optional<std::string> filter =
          usual_filter({&observation.steps, &observation.background}, part, {call, {file}});
      return filter && filter->find('*') == std::string::npos;
    };
    NameUse& use = out[{part, file}];
    use.is_known = file == kAllFiles || is_observed("fsync") || is_observed("rename");
    return use;
  };
  for (const std::string& file : called) ++use_of(file).calls;
  for (const std::string& file : changed) ++use_of(file).changes;
}

// A name such as state.3 may count the starts, so a digit that stands alone is not kept. One in a
// word is, or the filter for db.sqlite3 would match its write-ahead log too.
std::string wide_filter(const power::NamedCall& call) {
  return call.paths.empty() ? "" : file_pattern(call.paths.back());
}

std::string own_filter(const power::NamedCall& call) {
  return call.paths.empty() ? "" : file_pattern(call.paths.back(), true);
}

// The wide filters that stand for several files, and for the same ones at each start, as with
// shards. Their order may change, so each of those needs its own filter.
std::set<std::string> filters_of_fixed_files(const std::vector<ProcessCalls>& processes) {
  std::map<std::string, std::set<std::string>> in_any;  // the own filters, by the wider one
  std::map<std::string, std::size_t> most_in_one;
  for (const ProcessCalls& process : processes) {
    std::map<std::string, std::set<std::string>> in_this;
    for (const RestartedCall& one : process.calls) {
      if (process.may_repair_at(one.at_us))
        in_this[wide_filter(one.call)].insert(own_filter(one.call));
    }
    for (const auto& [wide, own] : in_this) {
      in_any[wide].insert(own.begin(), own.end());
      most_in_one[wide] = std::max(most_in_one[wide], own.size());
    }
  }
  std::set<std::string> out;
  for (const auto& [wide, own] : in_any) {
    if (own.size() > 1 && own.size() == most_in_one.at(wide)) out.insert(wide);
  }
  return out;
}

// Chooses the filter for a call from all recoveries of its part.
class Filters {
 public:
  explicit Filters(const std::vector<ProcessCalls>& processes)
      : fixed_(filters_of_fixed_files(processes)) {
    for (const ProcessCalls& process : processes) {
      for (const RestartedCall& one : process.calls) {
        if (!process.may_repair_at(one.at_us)) continue;
        folders_[by_name(one.call)][with_folder(one.call)].insert(&process);
        users_[unnumbered_name(one)].insert(&process);
      }
    }
  }

  // Two databases have files of the same name. Without its folder, a call of the second would be
  // found only by the number of the first one's, which varies. A folder that only one recovery has
  // used may have a random name.
  [[nodiscard]] std::string of(const power::NamedCall& call) const {
    const auto folders = folders_.find(by_name(call));
    if (folders == folders_.end() || folders->second.size() == 1) return by_name(call);
    const auto users = folders->second.find(with_folder(call));
    return users != folders->second.end() && users->second.size() > 1 ? users->first
                                                                      : by_name(call);
  }

  // Whether several recoveries have used a file with the pattern of this one.
  [[nodiscard]] bool has_lasting_pattern(const power::NamedCall& call) const {
    const auto folders = folders_.find(by_name(call));
    return folders != folders_.end() && std::ranges::any_of(folders->second, [](const auto& one) {
             return one.second.size() > 1;
           });
  }

  // Only some random names look like ids and share a pattern. If those got another point than the
  // rest, chance would decide whether a kill meets the changes that their calls find.
  [[nodiscard]] bool is_lasting(const RestartedCall& one) const {
    const auto users = users_.find(unnumbered_name(one));
    return has_lasting_pattern(one.call) && users != users_.end() && users->second.size() > 1;
  }

 private:
  static std::string unnumbered_name(const RestartedCall& one) {
    return std::filesystem::path(one.subject.unnumbered).filename();
  }
  [[nodiscard]] std::string by_name(const power::NamedCall& call) const {
    const std::string wide = wide_filter(call);
    return fixed_.contains(wide) ? own_filter(call) : wide;
  }
  [[nodiscard]] std::string with_folder(const power::NamedCall& call) const {
    const std::string name = by_name(call);
    return name.empty() || name.find('/') != std::string::npos ? name
                                                               : in_folder(call.paths.back(), name);
  }

  std::set<std::string> fixed_;
  // The processes that used each folder, by the filter without it and then with it.
  std::map<std::string, std::map<std::string, std::set<const ProcessCalls*>>> folders_;
  std::map<std::string, std::set<const ProcessCalls*>> users_;  // by unnumbered_name()
};

// Of the last of these calls. A trigger also counts a rename that fails, or whose old name matches.
Step step_of_last(const std::string& part, std::span<const RestartedCall> calls,
                  const std::string& filter) {
  const power::NamedCall& call = calls.back().call;
  Step step;
  step.point = part + "." + call.name + (filter.empty() ? "" : "(" + filter + ")") + ".before";
  step.kind = StepKind::BeforeCall;
  step.via = part;
  step.senders = {part};
  std::uint64_t passes = 1;
  for (const RestartedCall& one : calls.first(calls.size() - 1)) {
    if (one.call.name == call.name && one.call.matches(filter))
      passes += std::clamp<std::uint64_t>(one.repeats, 1, kMostPasses);
  }
  step.occurrence = static_cast<std::uint32_t>(std::min(passes, kMostPasses));
  return step;
}

// No cell could reach the call of a timer, or one on a file whose name changes, and that would
// prevent every pass. Timers are rare before a part is ready, and they sync more than they rename.
// A repeat that only a few starts make, as in a compaction, may not come again after the same
// fault.
bool belongs_to_recovery(const Sightings& seen, std::size_t crashes) {
  const std::size_t recoveries = seen.provoked.rules.size();
  const bool syncs = is_sync(seen.provoked.step);
  const std::string& point = seen.provoked.step.point;
  const bool may_change = point.find_first_of("0123456789", point.find('(')) != std::string::npos;
  if (seen.is_of_operations && recoveries > 0) return true;
  if (seen.needs_kill) return true;
  if (seen.only_repeats && (recoveries < 2 || 2 * recoveries <= crashes)) return false;
  if (seen.in_start >= (syncs || may_change ? 2U : 1U)) return true;
  return !seen.after_recovery && recoveries >= 2 && (!syncs || 2 * recoveries > crashes);
}

// A kill before a sync leaves the same files as one after it.
void add_sides(ProvokedStep one, std::vector<ProvokedStep>& out) {
  out.push_back(one);
  if (is_sync(one.step)) return;
  one.step.kind = StepKind::AfterCall;
  one.step.point = one.step.point.substr(0, one.step.point.rfind('.')) + ".after";
  out.push_back(std::move(one));
}

std::optional<KillPlace> needed_kill(const Sightings& seen, const FileChange& change,
                                     const std::set<std::string>& shared) {
  if (seen.needed_changes.contains(change)) {
    // Beside an emptied file, no change is excused.
    if (!seen.is_usual || std::ranges::any_of(seen.needed_changes, &FileChange::is_newly_empty))
      return KillPlace::OwnPass;
    // Whether an operation's call comes before the part is ready is a race, so no cell may be able
    // to meet the earlier changes there.
    if (change.when == FileChange::When::Earlier) return std::nullopt;
  } else if (!seen.late_changes.contains(change)) {
    return std::nullopt;
  }
  const bool may_be_replicas = seen.is_usual && change.kind == FileChange::Kind::Overwritten &&
                               change.when == FileChange::When::Just &&
                               shared.contains(change.identity());
  return may_be_replicas ? KillPlace::AnyCall : KillPlace::AnyPass;
}

void add_sighted(const Sightings& seen, std::size_t crashes, const std::set<std::string>& shared,
                 RecoveryCalls& out) {
  const Step& step = seen.provoked.step;
  if (seen.is_usual && seen.in_start > 0) {
    const std::size_t known = out.steps.size();
    add_sides({step, seen.early_rules}, out.steps);
    for (const ProvokedStep& side : std::span(out.steps).subspan(known))
      out.untried.push_back({UntriedCall::Reason::LikeOperation, side.step});
  } else if (belongs_to_recovery(seen, crashes)) {
    // After the recovery, the same call may belong to a harmless task.
    add_sides({step, seen.recovering_rules.empty() ? seen.provoked.rules : seen.recovering_rules},
              out.steps);
  } else if (!seen.provoked.rules.empty()) {
    out.untried.push_back({UntriedCall::Reason::Seldom, step});
  } else if (seen.is_too_late) {
    out.untried.push_back({UntriedCall::Reason::Late, step});
  }
  for (const auto& [change, rules] : seen.rules_by_change) {
    std::vector<ProvokedStep> sides;
    add_sides({step, rules}, sides);
    if (change.when == FileChange::When::ByCall) sides.erase(sides.begin());
    for (ProvokedStep& side : sides)
      out.after_changes.push_back({std::move(side), change, needed_kill(seen, change, shared)});
  }
}

// The filter for the random names of operations, `usual`, also matches their lasting neighbours.
bool is_unusual_call(const power::NamedCall& call, const std::optional<std::string>& usual,
                     const Filters& filters) {
  const auto is_random = [](const std::filesystem::path& filter) {
    return filter.filename().string().starts_with('*');
  };
  return !usual ||
         (is_random(*usual) && filters.has_lasting_pattern(call) && !is_random(filters.of(call)));
}

// Why a call may belong to a repair, even if its part is ready.
struct RepairSigns {
  bool is_unusual = false;
  std::set<FileChange> new_changes;

  [[nodiscard]] bool any() const { return is_unusual || !new_changes.empty(); }
};

// For each of its calls. Operations and timers repeat themselves, so a change counts once, and so
// does a series of unusual calls after the recovery. An emptied file counts once for each point.
std::vector<RepairSigns> repair_signs(const ProcessCalls& process, const Filters& filters,
                                      const Observation& observation) {
  std::vector<RepairSigns> out;
  std::map<std::string, std::int64_t> last_us;  // of the first series at each point
  std::set<std::pair<std::string, FileChange>> made;
  for (const RestartedCall& one : process.calls) {
    RepairSigns& signs = out.emplace_back();
    if (one.fails || !process.may_repair_at(one.at_us)) continue;
    const std::optional<std::string> usual = usual_filter(
        {&observation.steps, &observation.background}, process.restart.victim, one.call);
    signs.is_unusual = is_unusual_call(one.call, usual, filters);
    const std::string point =
        one.call.name + " " + (usual && !signs.is_unusual ? *usual : one.subject.file);
    for (const FileChange& change : one.changes) {
      if (change.when != FileChange::When::Earlier && !one.of_leftovers.contains(change) &&
          made.emplace(change.is_newly_empty() ? point : "", change).second)
        signs.new_changes.insert(change);
    }
    if (!signs.is_unusual || process.recovers_at(one.at_us)) continue;
    std::int64_t& previous_us = last_us.emplace(point, one.at_us).first->second;
    signs.is_unusual = follows_closely(previous_us, one.at_us);
    if (signs.is_unusual) previous_us = one.at_us;
  }
  return out;
}

// A change that could get no kill is still new at the next call that finds it.
void renew_changes(const RestartedCall& one, std::set<FileChange>& untested, RepairSigns& signs) {
  for (const FileChange& change : one.changes) {
    if (!one.of_leftovers.contains(change) && untested.erase(change) > 0)
      signs.new_changes.insert(change);
  }
}

// Collects the calls of all recoveries of one part, by point and occurrence.
class PartSightings {
 public:
  PartSightings(const std::string& part, const std::vector<ProcessCalls>& processes,
                const Observation& observation, bool is_waived)
      : part_(part), observation_(observation), tests_repairs_(!is_waived), filters_(processes) {}

  void add(const ProcessCalls& process) {
    std::vector<RepairSigns> signs = tests_repairs_
                                         ? repair_signs(process, filters_, observation_)
                                         : std::vector<RepairSigns>(process.calls.size());
    std::map<std::pair<std::string, bool>, std::uint64_t> passes;  // by point, and if it is usual
    std::set<FileChange> untested;  // new changes at calls that get no kill
    for (std::size_t i = 0; i < process.calls.size(); ++i) {
      const RestartedCall& one = process.calls[i];
      if (one.is_beyond_limit && process.may_repair_at(one.at_us))
        leave_out(one, filters_.of(one.call));
      if (one.fails) continue;
      if (process.may_repair_at(one.at_us)) renew_changes(one, untested, signs[i]);
      spare_temporary_sync(process, i, signs);
      const bool counts = process.recovers_at(one.at_us) || signs[i].any();
      const bool is_early = counts && process.is_early(one.at_us);
      const bool is_repeat = one.repeats > 0;
      const std::optional<std::string> usual =
          usual_filter({&observation_.steps, &observation_.background}, part_, one.call);
      const std::string filter = filter_of(one, usual, is_early);
      const Step step = step_of_last(part_, std::span(process.calls).first(i + 1), filter);
      // Each operation may have a file of its own, so those files count like repeats.
      const bool is_limited = is_repeat || (usual && !is_early);
      const std::uint64_t pass = ++passes[{step.point, usual.has_value()}];
      const bool has_no_limit = needs_kill_at_any_pass(one, signs[i], usual, is_early);
      const bool is_listed = !is_limited || pass <= record::PartLine::kListedCalls || has_no_limit;
      const bool is_in_reach =
          is_early || step.occurrence <= record::PartLine::kListedCalls || has_no_limit;
      if (!(is_listed && is_in_reach))
        untested.insert(signs[i].new_changes.begin(), signs[i].new_changes.end());
      if (is_listed) {
        Sightings& seen = sight(process, one, step);
        if (is_early)
          add_start_call(process.restart.rule, one, filter, seen);
        else if (signs[i].any() && is_in_reach)
          add_late_call(process.restart.rule, one, signs[i], seen);
        else if (signs[i].any() || (one.at_us <= process.undisturbed_us &&
                                    is_unusual_call(one.call, usual, filters_)))
          seen.is_too_late = true;
        // A timer may make the same call later, and a kill there does not test the start.
        const bool is_background = tests_repairs_ && usual && !is_of_operations(one.call, filter);
        if ((signs[i].is_unusual || is_background) &&
            one.at_us <= process.restart.ready_us.value_or(0))
          seen.rules_by_change[before_ready()].insert(process.restart.rule);
        seen.is_usual = seen.is_usual || usual;
        seen.is_of_operations = seen.is_of_operations || is_of_operations(one.call, filter);
      }
      if ((!is_listed || one.repeats > 1) && counts) leave_out(one, filter);
    }
  }

  void add_to(RecoveryCalls& out, std::size_t crashes, const std::set<std::string>& shared) const {
    for (const auto& [trigger, seen] : all_) add_sighted(seen, crashes, shared, out);
    for (const auto& [point, step] : left_out_)
      out.untried.push_back({UntriedCall::Reason::Repeated, step});
  }

 private:
  // The operations of a correct program overwrite, shorten and remove files, such as a write-ahead
  // log. The number of that call varies, so no cell could meet such a change.
  [[nodiscard]] bool needs_kill_at_any_pass(const RestartedCall& one, const RepairSigns& signs,
                                            const std::optional<std::string>& usual,
                                            bool is_early) const {
    if (std::ranges::any_of(is_early ? one.changes : signs.new_changes,
                            &FileChange::is_newly_empty))
      return true;
    return !signs.new_changes.empty() && (is_early || is_unusual_call(one.call, usual, filters_));
  }

  // A sync after the start cannot be found by its number, and its file may have a random name. It
  // needs no cell if a kill has just hit it, or if one before its rename leaves the same files.
  void spare_temporary_sync(const ProcessCalls& process, std::size_t i,
                            std::vector<RepairSigns>& signs) const {
    const RestartedCall& one = process.calls[i];
    if (!signs[i].is_unusual || one.call.name != "fsync" || process.is_early(one.at_us) ||
        filters_.is_lasting(one))
      return;
    if (!process.is_killed_at(one)) {
      const std::optional<std::size_t> rename = process.rename_after(i);
      if (!rename || !signs[*rename].is_unusual ||
          !std::ranges::includes(process.calls[*rename].changes, signs[i].new_changes))
        return;
      signs[*rename].new_changes.merge(signs[i].new_changes);
    }
    signs[i] = {};
  }

  // A name that only one recovery has used may be random. A sync that needs a kill all the same is
  // then found by its number among the syncs of all files, and a rename without its name's digits.
  [[nodiscard]] std::string filter_of(const RestartedCall& one,
                                      const std::optional<std::string>& usual,
                                      bool is_early) const {
    if (filters_.is_lasting(one) || (usual && is_unusual_call(one.call, usual, filters_)))
      return filters_.of(one.call);
    if (usual) return *usual;
    const bool finds_empty_file = std::ranges::any_of(one.changes, [](const FileChange& change) {
      return change.kind == FileChange::Kind::Emptied && change.when == FileChange::When::Just;
    });
    if (is_early && one.call.name == "fsync" && (tests_repairs_ || finds_empty_file)) return "";
    return tests_repairs_ ? wide_filter(one.call) : filters_.of(one.call);
  }

  [[nodiscard]] bool is_of_operations(const power::NamedCall& call,
                                      const std::string& filter) const {
    return usual_filter({&observation_.steps}, part_, call) == filter;
  }

  Sightings& sight(const ProcessCalls& process, const RestartedCall& one, const Step& step) {
    Sightings& seen = all_[{step.point, step.occurrence}];
    seen.provoked.step = step;
    seen.only_repeats = seen.only_repeats && one.repeats > 0;
    if (process.recovers_at(one.at_us)) {
      seen.provoked.rules.insert(process.restart.rule);
      seen.recovering_rules.insert(process.restart.rule);
      for (const FileChange& change : one.changes)
        seen.rules_by_change[change].insert(process.restart.rule);
    } else {
      seen.after_recovery = true;
    }
    return seen;
  }

  void add_start_call(std::size_t rule, const RestartedCall& one, const std::string& filter,
                      Sightings& seen) const {
    std::set<FileChange> changes = one.changes;
    if (tests_repairs_ && filter.empty()) changes.insert(one.subject);
    for (const FileChange& change : changes) {
      if (one.of_leftovers.contains(change)) continue;
      seen.rules_by_change[change].insert(rule);
      if (tests_repairs_ || change.is_newly_empty()) seen.needed_changes.insert(change);
    }
    seen.provoked.rules.insert(rule);
    seen.early_rules.insert(rule);
    seen.needs_kill = tests_repairs_ || !seen.needed_changes.empty();
    ++seen.in_start;
  }

  static void add_late_call(std::size_t rule, const RestartedCall& one, const RepairSigns& signs,
                            Sightings& seen) {
    for (const FileChange& change : one.changes) {
      if (!one.of_leftovers.contains(change)) seen.rules_by_change[change].insert(rule);
    }
    seen.late_changes.insert(signs.new_changes.begin(), signs.new_changes.end());
    seen.provoked.rules.insert(rule);
    seen.needs_kill = true;
  }

  void leave_out(const RestartedCall& one, const std::string& filter) {
    const Step step = step_of_last(part_, std::span(&one, 1), filter);
    left_out_.emplace(step.point, step);
  }

  const std::string& part_;
  const Observation& observation_;
  const bool tests_repairs_;  // a rare call may be a repair of a file that is not compared
  const Filters filters_;
  std::map<std::pair<std::string, std::uint32_t>, Sightings> all_;
  std::map<std::string, Step> left_out_;  // by point: those with passes that are not in `all_`
};

Status add_calls_of(const std::string& part, const CallsByPart& recorded, const RunFaults& faults,
                    const Observation& observation, bool is_waived, RecoveryCalls& out) {
  const std::vector<ProcessCalls> processes =
      restarted_processes(part, recorded.at(part), faults, observation, is_waived);
  for (const ProcessCalls& process : processes) {
    if (const record::FaultLine* next = process.next) {
      if (next->sent_us <= process.restart.ready_us.value_or(next->sent_us))
        out.early_rules.insert(next->rule);
      out.changes_at_faults[next->rule] = changes_met_by(*next, process);
    }
    count_names(part, process, observation, out.names);
  }
  PartSightings sightings(part, processes, observation, is_waived);
  for (const ProcessCalls& process : processes) {
    const auto is_cut_off = [&process](const RestartedCall& one) {
      return one.is_beyond_limit && process.recovers_at(one.at_us);
    };
    if (std::ranges::any_of(process.calls, is_cut_off))
      return Error{ErrorKind::Preflight,
                   "a recovery of " + part + " synced or renamed more files than a run records " +
                       "(docs/reference/limits.md), so later ones are untested"};
    sightings.add(process);
  }
  const auto crashes = std::ranges::count_if(
      processes, [](const ProcessCalls& one) { return is_crash(one.restart); });
  sightings.add_to(out, static_cast<std::size_t>(crashes), shared_files(part, recorded));
  return {};
}

}  // namespace

// The system calls of a part that only answers are incidental (folding.h).
bool has_own_work(const Observation& observation, const std::string& part) {
  const auto is_its = [&part](const Step& step) {
    return std::ranges::count(step.senders, part) > 0 && (is_message(step) || !step.incidental);
  };
  return std::ranges::any_of(observation.steps, is_its) ||
         std::ranges::any_of(observation.background, [&](const Step& step) {
           return is_its(step) && (is_message(step) || step.some_operations);
         });
}

Result<RecoveryCalls> read_recovery_calls(const std::string& run_dir,
                                          const Observation& observation,
                                          const std::vector<std::string>& parts,
                                          const std::vector<std::string>& waived) {
  RecoveryCalls out;
  if (!files::record_exists(run_dir + "/" + record::kPartsRecord.path)) return out;
  const Result<RunFaults> faults = read_injected_faults(run_dir);
  if (!faults) return faults.error();
  CallsByPart recorded;
  for (const std::string& part : parts) {
    Result<std::vector<RestartedCall>> calls = read_restarted_calls(run_dir, part, observation);
    if (!calls) return calls.error();
    recorded[part] = std::move(calls).value();
  }
  for (const std::string& part : parts) {
    const bool is_waived = std::ranges::count(waived, part) > 0;
    const Status added = add_calls_of(part, recorded, *faults, observation, is_waived, out);
    if (!added) return added.error();
    if (std::ranges::any_of(recorded.at(part), &RestartedCall::files_left_out)) {
      out.untried.emplace_back().reason = UntriedCall::Reason::FilesLeftOut;
      out.untried.back().step.via = part;
    }
  }
  return out;
}

}  // namespace roulette::chaos::explore

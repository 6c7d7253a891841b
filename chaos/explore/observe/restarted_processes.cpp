// See restarted_processes.h.
#include "chaos/explore/observe/restarted_processes.h"

#include <array>
#include <limits>
#include <map>
#include <utility>

#include "chaos/base/files/record_file.h"
#include "chaos/base/text/padded_uuids.h"
#include "chaos/experiment/part_plan.h"
#include "chaos/fault/fault_kind.h"
#include "chaos/record/system_files.h"

namespace roulette::chaos::explore {
namespace {

// After a part is ready. A cell waits at least 12 s for its point at its last attempt.
constexpr std::int64_t kRepairWatchUs = 10'000'000;
constexpr std::int64_t kRepairPauseUs = 1'000'000;
constexpr std::int64_t kNeverUs = std::numeric_limits<std::int64_t>::max();

// A bundle can state any time.
std::int64_t time_after(std::int64_t at_us, std::int64_t span_us) {
  return std::min(at_us, kNeverUs - span_us) + span_us;
}

template <class Take>
Status for_each_exploration_line(const std::string& run_dir, const Take& take) {
  const std::string path = run_dir + "/" + record::kPartsRecord.path;
  if (!files::record_exists(path)) return {};
  return for_each_line(path, [&](record::FieldReader& line) {
    record::PartLine seen{.kind = line.read<record::StateLineHead>().kind};
    if (!seen.is_for_explorations()) return;
    seen.fields(line);
    take(seen);
  });
}

// No later run has a random UUID again, so no cell could wait for a word in it. An observed point
// keeps such a word only if the name lasts, and then it must still match.
std::string without_random_words(const std::string& path, const std::string& part,
                                 const Observation& observation) {
  const std::string padded = with_padded_uuids(path);
  const auto is_matched_alike = [&](const char* call) {
    const auto lists = {&observation.steps, &observation.background};
    return usual_filter(lists, part, {call, {path}}) == usual_filter(lists, part, {call, {padded}});
  };
  return padded != path && is_matched_alike("fsync") && is_matched_alike("rename") ? padded : path;
}

Result<FileNames> read_file_names(const std::string& run_dir, const std::string& part) {
  std::set<std::string> paths;
  const Status read = for_each_exploration_line(run_dir, [&](const record::PartLine& line) {
    if (line.part != part) return;
    paths.emplace(line.subject);
    for (const auto* list : {&line.removed, &line.emptied, &line.shortened, &line.overwritten})
      paths.insert(list->begin(), list->end());
  });
  if (!read) return read.error();
  return FileNames(paths);
}

// Each operation may replace or remove a numbered file of its own, and those are not told apart.
template <class ReadPath>
std::set<FileChange> changes_of(const record::PartLine& line, const ReadPath& read_path,
                                const std::set<std::string>& renamed, const FileNames& names) {
  std::set<FileChange> out;
  const auto add = [&](FileChange::Kind kind, const std::string& path, FileChange::When when) {
    const bool is_in_place = kind != FileChange::Kind::Removed &&
                             (kind == FileChange::Kind::Emptied || !renamed.contains(path));
    out.insert(names.with_names({kind, changed_file(read_path(path)), when}, path, is_in_place));
  };
  const std::array lists{&line.removed, &line.emptied, &line.shortened, &line.overwritten};
  for (std::size_t i = 0; i < lists.size(); ++i) {
    const auto kind = static_cast<FileChange::Kind>(i);
    for (const std::string& path : *lists.at(i)) add(kind, path, FileChange::When::Just);
    if (line.leaves_subject == loss_name(kind))
      add(kind, std::string(line.subject), FileChange::When::ByCall);
  }
  return out;
}

FileChange subject_of(const record::PartLine& line, const power::NamedCall& call,
                      const FileNames& names) {
  if (call.paths.empty()) return {.file = kAllFiles, .when = FileChange::When::Synced};
  return names.with_names(
      {.file = changed_file(call.paths.back()), .when = FileChange::When::Synced},
      std::string(line.subject), false);
}

// The faults after which the part was started again. Those of a probe do not count, since each
// member has kills of its own. Nor do those of a new build, which has its own cells too.
std::vector<const record::FaultLine*> restarts_of(const RunFaults& faults,
                                                  const std::string& part) {
  std::vector<const record::FaultLine*> out;
  bool is_upgraded = false;
  for (const record::FaultLine& fault : faults) {
    const fault::FaultKind* kind = fault::find_fault(fault.signal);
    if (fault.victim != part || kind == nullptr || !fault.restarted_us) continue;
    if (kind->switches_build)
      is_upgraded = !is_upgraded;
    else if (kind->ends_victim() && fault.probe.empty() && !is_upgraded)
      out.push_back(&fault);
  }
  return out;
}

std::int64_t replaced_us(const record::FaultLine& restart) {
  return restart.reaped_us.value_or(restart.restarted_us.value_or(0));
}

// Null if no later fault hit its part.
const record::FaultLine* next_fault(const record::FaultLine& restart, const RunFaults& faults) {
  const auto next = std::ranges::find_if(faults, [&](const record::FaultLine& fault) {
    return fault.victim == restart.victim && fault.sent_us > replaced_us(restart);
  });
  return next == faults.end() ? nullptr : &*next;
}

// Those of the process that followed the fault. It can make one before `restarted_us` is taken.
std::vector<RestartedCall> calls_after(const record::FaultLine& restart,
                                       const record::FaultLine* next,
                                       std::vector<RestartedCall> calls) {
  std::erase_if(calls, [&](const RestartedCall& one) {
    return one.at_us < replaced_us(restart) || (next != nullptr && one.at_us >= next->sent_us);
  });
  return calls;
}

// Neither a probe nor a successful operation shows that a part has made its repairs: it may listen
// first, or a replica may have done the work. So its start lasts until it makes a usual call.
void watch_late_repairs(ProcessCalls& process, const RunFaults& faults,
                        const Observation& observation) {
  const record::FaultLine& restart = process.restart;
  const auto procedure = std::ranges::find_if(faults, [&restart](const record::FaultLine& one) {
    const fault::FaultKind* kind = fault::find_fault(one.signal);
    return one.sent_us > restart.sent_us && kind != nullptr && kind->is_activity;
  });
  process.undisturbed_us = procedure == faults.end() ? kNeverUs : procedure->sent_us;
  const std::int64_t ready_us = restart.ready_us.value_or(kNeverUs);
  process.started_us = ready_us;
  process.watched_us = std::min(time_after(ready_us, kRepairWatchUs), process.undisturbed_us);
  for (const RestartedCall& one : process.calls) {
    if (!process.may_repair_at(one.at_us) ||
        usual_filter({&observation.steps, &observation.background}, restart.victim, one.call))
      return;
    process.started_us = std::max(ready_us, one.at_us);
  }
}

// The paths that are not temporary: a rename has replaced them, or they were synced twice.
std::set<std::string> paths_in_use(const std::vector<ProcessCalls>& processes) {
  std::set<std::string> out;
  for (const ProcessCalls& process : processes) {
    std::set<std::string> synced;         // since their last rename
    std::set<std::string> often_renamed;  // the records leave out some of their renames
    for (const RestartedCall& one : process.calls) {
      const std::vector<std::string>& paths = one.call.paths;
      if (one.fails || paths.empty()) continue;
      if (paths.size() > 1) synced.erase(paths.front());
      if (paths.size() > 1 && one.repeats > 1) often_renamed.insert(paths.front());
      if (paths.size() == 1 && often_renamed.contains(paths.back())) continue;
      if (paths.size() > 1 || !synced.insert(paths.back()).second) out.insert(paths.back());
    }
  }
  return out;
}

// A kill can leave the temporary file of an atomic replacement behind. The next replacement
// rewrites, syncs and renames it, which leaves the same files as if it had not been there. If a
// kill at the sync prevents that rename, it has tested the rewrite itself.
void mark_leftovers(ProcessCalls& process, const std::set<std::string>& in_use) {
  using Kind = FileChange::Kind;
  for (std::size_t i = 0; i < process.calls.size(); ++i) {
    RestartedCall& sync = process.calls[i];
    const std::optional<std::size_t> rename = process.rename_after(i);
    const bool is_cut_short =
        i + 1 == process.calls.size() && sync.call.paths.size() == 1 && process.is_killed_at(sync);
    if (!(rename || is_cut_short) || in_use.contains(sync.call.paths.back()) ||
        sync.at_us <= process.restart.ready_us.value_or(kNeverUs))
      continue;
    const auto mark = [&sync](RestartedCall& one, Kind kind) {
      for (const FileChange& change : one.changes) {
        if (change.kind == kind && change.when == FileChange::When::Just &&
            change.identity() == sync.subject.identity())
          one.of_leftovers.insert(change);
      }
    };
    mark(sync, Kind::Shortened);
    mark(sync, Kind::Overwritten);
    if (rename && *rename + 1 < process.calls.size())
      mark(process.calls[*rename + 1], Kind::Removed);
  }
}

// By FileChange::identity(). Unlike a random name, such a path may be created again.
std::set<std::string> reused_files(const std::vector<RestartedCall>& calls) {
  std::set<std::string> paths, out;
  for (const RestartedCall& one : calls) {
    if (!one.call.paths.empty() && !paths.insert(one.call.paths.back()).second)
      out.insert(one.subject.identity());
  }
  return out;
}

// So that a kill before a rename can stand for one at the sync of its file. A part often removes
// old temporary files just before it makes a new one. A reused file may be back by then.
void repeat_removals_at_renames(ProcessCalls& process, const std::set<std::string>& reused) {
  for (std::size_t i = 1; i < process.calls.size(); ++i) {
    const RestartedCall& sync = process.calls[i - 1];
    RestartedCall& rename = process.calls[i];
    if (process.is_early(sync.at_us) || process.rename_after(i - 1) != i) continue;
    for (const FileChange& change : sync.changes) {
      if (change.kind == FileChange::Kind::Removed && !sync.of_leftovers.contains(change) &&
          !reused.contains(change.identity()))
        rename.changes.insert(change);
    }
  }
}

// A process may clean up any number of files with random names.
void join_many_files(ProcessCalls& process) {
  std::map<std::pair<FileChange::Kind, std::string>, std::set<std::string>> names;
  for (RestartedCall& one : process.calls) {
    for (FileChange change : std::exchange(one.changes, {})) {
      std::set<std::string>& known = names[{change.kind, change.file}];
      if (known.size() < kMostUnrelatedFiles) known.insert(change.unnumbered);
      if (!known.contains(change.unnumbered)) change.unnumbered.clear();
      one.changes.insert(std::move(change));
    }
  }
}

// A change that is harmless in other recoveries may not be so after an earlier one, such as the
// removal of a backup. After the start, most changes are those of operations. Earlier changes to
// numbered files count as one, or their combinations would need too many cells.
void add_earlier_changes(ProcessCalls& process) {
  std::set<FileChange> earlier;
  for (RestartedCall& one : process.calls) {
    if (one.changes.empty() || process.has_started_at(one.at_us)) continue;
    if (std::ranges::includes(one.of_leftovers, one.changes)) {
      const auto is_removal = [](const FileChange& change) {
        return change.kind == FileChange::Kind::Removed;
      };
      if (!process.is_killed_at(one) || std::ranges::all_of(one.changes, is_removal)) continue;
      // Its file may not be temporary after all, so the kill must meet the earlier changes.
      one.of_leftovers.insert(earlier.begin(), earlier.end());
    }
    const std::set<FileChange> own = one.changes;
    one.changes.insert(earlier.begin(), earlier.end());
    for (const FileChange& change : own) {
      if (!one.of_leftovers.contains(change))
        earlier.insert({change.kind, change.file, FileChange::When::Earlier, "", change.unnumbered,
                        change.path});
    }
  }
}

}  // namespace

bool follows_closely(std::int64_t earlier_us, std::int64_t at_us) {
  return at_us <= time_after(earlier_us, kRepairPauseUs);
}

std::optional<std::size_t> ProcessCalls::rename_after(std::size_t sync) const {
  const RestartedCall& own = calls[sync];
  if (own.call.name != "fsync" || own.call.paths.empty()) return std::nullopt;
  for (std::size_t i = sync + 1; i < calls.size() && follows_closely(own.at_us, calls[i].at_us);
       ++i) {
    const std::vector<std::string>& paths = calls[i].call.paths;
    if (!calls[i].fails && paths.size() > 1 && paths.front() == own.call.paths.back()) return i;
  }
  return std::nullopt;
}

// Another thread's call can be recorded after the one that was held for the fault.
const RestartedCall* ProcessCalls::call_at_next_fault() const {
  const auto point = next == nullptr ? std::nullopt : experiment::parse_call_point(next->point);
  if (!point) return nullptr;
  const auto found =
      std::ranges::find_if(calls.rbegin(), calls.rend(), [&](const RestartedCall& one) {
        return one.at_us <= next->reached_us.value_or(next->sent_us) &&
               one.call.name == point->call && one.call.matches(point->filter);
      });
  return found == calls.rend() ? nullptr : &*found;
}

bool ProcessCalls::is_killed_at(const RestartedCall& call) const {
  return call_at_next_fault() == &call && is_crash(*next);
}

bool is_crash(const record::FaultLine& fault) {
  const fault::FaultKind* kind = fault::find_fault(fault.signal);
  return kind != nullptr && kind->effect == fault::FaultEffect::Kills;
}

std::optional<std::string> usual_filter(std::initializer_list<const std::vector<Step>*> lists,
                                        const std::string& part, power::NamedCall call) {
  if (call.paths.size() > 1) call.paths.erase(call.paths.begin());
  std::optional<std::string> out;
  for (const std::vector<Step>* steps : lists) {
    for (const Step& step : *steps) {
      const auto point = experiment::parse_call_point(step.point);
      if (point && point->part == part && point->call == call.name &&
          point->filter.empty() == call.paths.empty() && call.matches(point->filter) &&
          (!out || point->filter.size() > out->size()))
        out = point->filter;
    }
  }
  return out;
}

Result<std::vector<RestartedCall>> read_restarted_calls(const std::string& run_dir,
                                                        const std::string& part,
                                                        const Observation& observation) {
  const auto read_path = [&](const std::string& path) {
    return without_random_words(path, part, observation);
  };
  const Result<FileNames> names = read_file_names(run_dir, part);
  if (!names) return names.error();
  std::vector<RestartedCall> out;
  std::set<std::string> renamed;  // the targets so far
  const Status read = for_each_exploration_line(run_dir, [&](const record::PartLine& seen) {
    if (seen.part != part || seen.kind == record::PartLine::kNotIntercepted) return;
    power::NamedCall call{std::string(seen.point), {}};
    for (const std::string_view name : {seen.from, seen.subject}) {
      if (!name.empty()) call.paths.push_back(read_path(std::string(name)));
    }
    if (!seen.from.empty() && !seen.fails) renamed.emplace(seen.subject);
    out.push_back({call, seen.at_us, seen.kind == record::PartLine::kRestartLimit, seen.fails,
                   seen.repeats, changes_of(seen, read_path, renamed, *names), seen.files_left_out,
                   subject_of(seen, call, *names)});
  });
  if (!read) return read.error();
  return out;
}

std::set<std::string> shared_files(const std::string& part, const CallsByPart& all) {
  std::set<std::string> own, others, out;
  for (const auto& [name, calls] : all) {
    for (const RestartedCall& one : calls)
      (name == part ? own : others).insert(one.call.paths.begin(), one.call.paths.end());
  }
  for (const std::string& path : own) {
    if (others.contains(path)) out.insert({changed_file(path), with_padded_uuids(path)});
  }
  return out;
}

std::vector<ProcessCalls> restarted_processes(const std::string& part,
                                              const std::vector<RestartedCall>& recorded,
                                              const RunFaults& faults,
                                              const Observation& observation, bool is_waived) {
  std::vector<ProcessCalls> out;
  for (const record::FaultLine* restart : restarts_of(faults, part)) {
    const record::FaultLine* next = next_fault(*restart, faults);
    out.push_back({*restart, next, calls_after(*restart, next, recorded)});
  }
  const std::set<std::string> in_use = paths_in_use(out), reused = reused_files(recorded);
  for (ProcessCalls& process : out) {
    join_many_files(process);
    if (!is_waived) {
      watch_late_repairs(process, faults, observation);
      mark_leftovers(process, in_use);
      repeat_removals_at_renames(process, reused);
    }
    add_earlier_changes(process);
  }
  return out;
}

// The exploration's result already names the parts that the observing run could not intercept.
Result<std::vector<std::string>> read_not_intercepted(const std::string& run_dir,
                                                      const Observation& observation,
                                                      const std::vector<std::string>& parts) {
  std::set<std::string> named;
  const Status read = for_each_exploration_line(run_dir, [&named](const record::PartLine& seen) {
    if (seen.kind == record::PartLine::kNotIntercepted) named.emplace(seen.part);
  });
  if (!read) return read.error();
  std::vector<std::string> out = parts;
  std::erase_if(out, [&](const std::string& part) {
    return !named.contains(part) || std::ranges::count(observation.not_intercepted, part) > 0;
  });
  return out;
}

}  // namespace roulette::chaos::explore

// See restarted_processes.h.
#include "chaos/explore/observe/restarted_processes.h"

#include <array>
#include <utility>

#include "chaos/base/files/record_file.h"
#include "chaos/experiment/part_plan.h"
#include "chaos/explore/observe/point_names.h"
#include "chaos/fault/fault_kind.h"
#include "chaos/record/system_files.h"

namespace roulette::chaos::explore {
namespace {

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

std::string changed_file(const std::string& path) {
  const std::string name = file_pattern(path, true);
  return name.find('/') == std::string::npos ? in_folder(path, name) : name;
}

std::set<FileChange> changes_of(const record::PartLine& line) {
  std::set<FileChange> out;
  const auto add = [&out](FileChange::Kind kind, const std::string& path, FileChange::When when) {
    out.insert({kind, changed_file(path), when});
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

// A change that is harmless in other recoveries may not be so after an earlier one, such as the
// removal of a backup. Once the part is ready, most changes are those of operations.
void add_earlier_changes(ProcessCalls& process) {
  std::set<FileChange> earlier;
  for (RestartedCall& one : process.calls) {
    if (one.changes.empty() || process.is_ready_at(one.at_us)) continue;
    const std::set<FileChange> own = one.changes;
    one.changes.insert(earlier.begin(), earlier.end());
    for (const FileChange& change : own)
      earlier.insert({change.kind, change.file, FileChange::When::Earlier});
  }
}

}  // namespace

FileChange synced_file(const power::NamedCall& call) {
  return {.file = call.paths.empty() ? kAllFiles : changed_file(call.paths.back()),
          .when = FileChange::When::Synced};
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
                                                        const std::string& part) {
  std::vector<RestartedCall> out;
  const Status read = for_each_exploration_line(run_dir, [&](const record::PartLine& seen) {
    if (seen.part != part || seen.kind == record::PartLine::kNotIntercepted) return;
    power::NamedCall call{std::string(seen.point), {}};
    for (const std::string_view name : {seen.from, seen.subject}) {
      if (!name.empty()) call.paths.emplace_back(name);
    }
    out.push_back({std::move(call), seen.at_us, seen.kind == record::PartLine::kRestartLimit,
                   seen.fails, seen.repeats, changes_of(seen), seen.files_left_out});
  });
  if (!read) return read.error();
  return out;
}

std::vector<ProcessCalls> restarted_processes(const std::string& part,
                                              const std::vector<RestartedCall>& recorded,
                                              const RunFaults& faults) {
  std::vector<ProcessCalls> out;
  for (const record::FaultLine* restart : restarts_of(faults, part)) {
    const record::FaultLine* next = next_fault(*restart, faults);
    out.push_back({*restart, next, calls_after(*restart, next, recorded)});
    add_earlier_changes(out.back());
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

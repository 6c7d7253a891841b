// Compares the recorded faults with the schedule: see checker.h.
#include <map>
#include <set>
#include <utility>

#include "chaos/experiment/round_points.h"
#include "chaos/experiment/schedule.h"
#include "chaos/fault/fault_kind.h"
#include "chaos/judge/checker.h"

namespace roulette::chaos::judge {
namespace {

// What a record says about a fault excuses others (a victim lost for good may miss its records,
// what was taken from a journal is missing in it), so it must be what the seed drew.
std::optional<Finding> unlike(const FaultRecord& fault, const experiment::FaultInstance& drawn,
                              const targets::Victim& victim) {
  if (fault.point != drawn.point) return Finding("drawn-other-point", {{"point", drawn.point}});
  if (fault.rule != drawn.rule) return Finding("drawn-other-rule", {{"rule", drawn.rule}});
  if (fault.occurrence != drawn.occurrence)
    return Finding("drawn-other-occurrence", {{"occurrence", drawn.occurrence}});
  const std::string trigger = drawn.trigger_process ? drawn.trigger_process->name : "";
  if (fault.trigger_process != trigger)
    return Finding("drawn-other-trigger", {{"trigger", trigger}});
  if (fault.signal != drawn.fault->name || fault.parameters != drawn.fault.parameters ||
      (fault.ready_us && fault.seen.list("peers") != drawn.fault.peers))
    return Finding("drawn-other-signal", {{"signal", drawn.fault.text()}});
  if (fault.role != victim.group) return Finding("drawn-other-role", {{"role", fault.role}});
  const std::string recover = targets::recover_name(drawn.recover.how);
  if (fault.recover != recover) return Finding("drawn-other-recovery", {{"recover", recover}});
  if (fault.over_budget == drawn.over_budget) return std::nullopt;
  return Finding("drawn-other-budget");
}

// A fault at the round of any member must have been hit at its victim's own tap.
experiment::FaultInstance at_tap_of_victim(experiment::FaultInstance drawn,
                                           const FaultRecord& fault,
                                           const experiment::Experiment& file) {
  for (const auto& [member, tap, point] : experiment::member_points(file, drawn.rule)) {
    if (!fault.has_hit || member != fault.victim) continue;
    drawn.point = point;
    drawn.trigger_process = targets::Victim{tap, tap};
  }
  return drawn;
}

}  // namespace

// Every instance the seed drew has its line, whatever became of it, and there are no others.
void check_schedule(const RunRecords& records, Assessment& out) {
  const experiment::Schedule schedule = experiment::draw_schedule(records.experiment);
  const std::string hash = to_hex(schedule.hash);
  out.verdict.schedule_hash = out.facts.schedule_hash.empty() ? hash : out.facts.schedule_hash;
  if (out.verdict.schedule_hash != hash) {
    out.doubt(Topic::Schedule,
              {"schedule-differs", {{"followed", out.verdict.schedule_hash}, {"drawn", hash}}});
  }
  struct Drawn {
    const experiment::FaultInstance* instance;
    const targets::Victim* victim;
  };
  std::map<std::pair<std::uint64_t, std::string>, Drawn> drawn;
  for (const auto* instances : {&schedule.instances, &out.facts.unscheduled}) {
    for (const experiment::FaultInstance& instance : *instances) {
      for (const targets::Victim& victim : instance.victims)
        drawn.emplace(std::pair{instance.id, victim.name}, Drawn{&instance, &victim});
    }
  }
  std::set<std::pair<std::uint64_t, std::string>> recorded;
  for (const FaultRecord& fault : records.faults) {
    const bool chosen_by_run = experiment::is_found_late(fault.role);
    const auto found = drawn.find({fault.fault_id, chosen_by_run ? fault.role : fault.victim});
    std::optional<Finding> defect;
    if (found == drawn.end())
      defect = Finding("not-drawn");
    else if (!recorded.emplace(found->first).second)
      defect = Finding("recorded-twice");
    else
      defect = unlike(fault, at_tap_of_victim(*found->second.instance, fault, records.experiment),
                      *found->second.victim);
    if (defect) {
      Finding unscheduled = about(fault, "fault-not-scheduled").because(*defect);
      unscheduled.records["at"] = records.ref(fault.at);
      out.doubt(Topic::Schedule, unscheduled);
    }
  }
  for (const auto& [id, fault] : drawn) {
    if (recorded.contains(id)) continue;
    out.doubt(Topic::Schedule,
              Finding("fault-without-record", {{"fault", id.first}, {"victim", id.second}})
                  .with_detail(experiment::describe(*fault.instance)));
  }
}

}  // namespace roulette::chaos::judge

// See governed_run.h.
#include "chaos/evidence/govern/governed_run.h"

#include <algorithm>

#include "chaos/evidence/govern/acts.h"
#include "chaos/evidence/govern/audit_log.h"
#include "chaos/evidence/govern/chosen_plan.h"
#include "chaos/evidence/govern/exploration_plan.h"
#include "chaos/evidence/govern/lever.h"
#include "chaos/evidence/govern/log_stamps.h"
#include "chaos/evidence/govern/plan_facts.h"
#include "common/base/strings.h"

namespace roulette::chaos::evidence::govern {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;

// Who was refused tries again; an auditor sees both.
Error refuse(const Seat& seat, const json& deed, const std::string& why) {
  const auto logged = write_entry(
      seat, acts::kRefused,
      fixed_facts(
          {{"name", deed.at("name")}, {"experiment", deed.at("experiment")}, {"why", why}}));
  return Error{ErrorKind::Preflight,
               "refused by " + seat.folder.string() + ": " + why +
                   (logged || logged.error().message == why
                        ? ""
                        : "; the refusal could not be logged: " + logged.error().message)};
}

Status held_back(const Seat& seat, const json& deed) {
  if (!lever_says(seat.folder)) return {};
  static_cast<void>(note_found_lever(seat));  // refuse() reports a log that cannot be written
  const auto text = log_text(seat.folder);
  const auto lever = describe_lever(seat.folder, text ? read_log(*text).standing : Standing());
  if (!lever) return {};
  return refuse(
      seat, deed,
      "the lever is " + *lever + " (another person must release it: `roulette lever release`)");
}

Facts facts_of(const Seat& seat, const json& deed) {
  return [&seat, &deed](const Standing& standing) -> Result<json> {
    json facts = deed;
    facts.erase(kFootprint);  // only the plan of an exploration needs it
    if (!standing.needs_approval(deed)) return facts;
    const std::uint64_t plan =
        choose_plan(standing, deed, std::max(now_of(seat), standing.last_at()));
    if (plan == 0) return facts;
    if (standing.plans().at(plan).facts.contains(kExplore)) facts = deed;
    facts["plan"] = plan;
    return facts;
  };
}

}  // namespace

Status GovernedRun::may_begin(const Seat& seat, const experiment::Experiment& experiment,
                              const experiment::Schedule& schedule) {
  const json deed = run_facts(experiment, schedule);
  if (const Status free = held_back(seat, deed); !free) return free;
  const Status allowed = may_write(seat, acts::kRan, facts_of(seat, deed));
  return allowed ? allowed : refuse(seat, deed, allowed.error().message);
}

Result<std::unique_ptr<GovernedRun>> GovernedRun::begin(const Seat& seat,
                                                        const experiment::Experiment& experiment,
                                                        const experiment::Schedule& schedule) {
  json deed = run_facts(experiment, schedule);
  deed[kLogsVerdict] = true;
  if (const Status free = held_back(seat, deed); !free) return free.error();
  const auto entry = write_entry(seat, acts::kRan, facts_of(seat, deed));
  if (!entry) return refuse(seat, deed, entry.error().message);
  std::unique_ptr<GovernedRun> run(new GovernedRun());
  run->seat_ = seat;
  run->entry_ = entry->entry.number;
  run->told_ = "entry " + std::to_string(run->entry_) + " of " + (seat.folder / kLogFile).string();
  const std::uint64_t plan = entry->standing.runs().at(run->entry_).plan;
  if (plan == 0) return run;
  const Plan& used = entry->standing.plans().at(plan);
  run->until_ = used.facts.at("until").get<std::int64_t>();
  if (used.facts.contains(kExplore)) {
    // The run's own duration has already been taken from what remains.
    const std::uint64_t left_s = entry->standing.remaining_s(plan) + experiment.workload.duration_s;
    run->budget_ends_ = entry->entry.at + static_cast<std::int64_t>(left_s);
  }
  run->told_ += ", plan " + std::to_string(plan) + " approved by " + joined(used.approvers, ", ");
  return run;
}

std::optional<std::string> GovernedRun::must_stop(bool striking) const {
  if (const auto says = lever_says(seat_.folder)) return "the lever was engaged: " + *says;
  if (striking && until_ && now_of(seat_) >= *until_) return "the plan has expired";
  if (striking && budget_ends_ && now_of(seat_) >= *budget_ends_)
    return "the approved minutes of the exploration are used up";
  return std::nullopt;
}

Status GovernedRun::stopped(const std::string& why) const {
  const auto entry =
      write_entry(seat_, acts::kStopped, fixed_facts({{"run", entry_}, {"why", why}}));
  return entry ? Status{} : entry.error();
}

Result<std::string> GovernedRun::ended(const std::string& run_dir,
                                       const std::string& interruption) const {
  // Not when the run stops: a person who has a key signs a moment after engaging the lever.
  if (const Status noted = note_found_lever(seat_); !noted) return noted.error();
  const std::string digest = file_digest(fs::path(run_dir) / "history.ndjson");
  const json facts{{"run", entry_},
                   {"folder", fs::path(run_dir).filename().string()},
                   {"history", digest},
                   {"interruption", interruption}};
  auto entry = write_entry(seat_, acts::kEnded, fixed_facts(facts));
  if (!entry) return entry.error();
  return std::move(entry->log);
}

Status GovernedRun::judged(const std::string& run_dir, const std::string& verdict) const {
  json facts{{"run", entry_}, {"verdict", verdict.empty() ? kNoVerdict : verdict}};
  if (!verdict.empty()) facts["journal"] = file_digest(fs::path(run_dir) / "journal.json");
  const auto written = write_entry(seat_, acts::kJudged, fixed_facts(facts));
  if (!written) return written.error().with_context("the verdict is not in the audit log");
  const auto stamped = stamp_entry(seat_.folder, written->entry);
  if (!stamped)
    return Error{ErrorKind::Preflight,
                 stamped.error().message + "; `roulette govern checkpoint` stamps the run later"};
  const std::optional<LogStamp>& stamp = *stamped;
  const std::string defect = stamp ? clock_defect(written->entry, *stamp) : "";
  return defect.empty() ? Status{} : Error{ErrorKind::Preflight, defect};
}

}  // namespace roulette::chaos::evidence::govern

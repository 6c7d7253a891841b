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
#include "chaos/record/exploration_tags.h"
#include "common/base/strings.h"

namespace roulette::chaos::evidence::govern {
namespace {

namespace fs = std::filesystem;

// Who was refused tries again; an auditor sees both.
Error refuse(const Actor& actor, const json& deed, const std::string& why) {
  const auto logged = write_entry(
      actor, acts::kRefused,
      fixed_facts(
          {{"name", deed.at("name")}, {"experiment", deed.at("experiment")}, {"why", why}}));
  return Error{ErrorKind::Preflight,
               "refused by " + actor.folder.string() + ": " + why +
                   (logged || logged.error().message == why
                        ? ""
                        : "; the refusal could not be logged: " + logged.error().message)};
}

Status held_back(const Actor& actor, const json& deed) {
  if (!lever_says(actor.folder)) return {};
  static_cast<void>(note_found_lever(actor));  // refuse() reports a log that cannot be written
  const auto text = log_text(actor.folder);
  const auto lever = describe_lever(actor.folder, text ? read_log(*text).state : GovernanceState());
  if (!lever) return {};
  return refuse(
      actor, deed,
      "the lever is " + *lever + " (another person must release it: `roulette lever release`)");
}

MakeFacts facts_of(const Actor& actor, const json& deed) {
  return [&actor, &deed](const GovernanceState& state) -> Result<json> {
    json facts = deed;
    facts.erase(kFootprint);  // only the plan of an exploration needs it
    if (!state.needs_approval(deed)) return facts;
    const std::uint64_t plan = choose_plan(state, deed, std::max(now_of(actor), state.last_at()));
    if (plan == 0) return facts;
    if (state.plans().at(plan).facts.contains(kExplore)) facts = deed;
    facts["plan"] = plan;
    return facts;
  };
}

}  // namespace

Status GovernedRun::may_begin(const Actor& actor, const experiment::Experiment& experiment,
                              const experiment::Schedule& schedule) {
  const json deed = run_facts(experiment, schedule);
  if (const Status free = held_back(actor, deed); !free) return free;
  const Status allowed = may_write(actor, acts::kRan, facts_of(actor, deed));
  return allowed ? allowed : refuse(actor, deed, allowed.error().message);
}

Result<std::unique_ptr<GovernedRun>> GovernedRun::begin(const Actor& actor,
                                                        const experiment::Experiment& experiment,
                                                        const experiment::Schedule& schedule) {
  json deed = run_facts(experiment, schedule);
  deed[kLogsVerdict] = true;
  if (record::is_explored(experiment.tags)) deed[kTags] = experiment.tags;
  if (const Status free = held_back(actor, deed); !free) return free.error();
  const auto entry = write_entry(actor, acts::kRan, facts_of(actor, deed));
  if (!entry) return refuse(actor, deed, entry.error().message);
  std::unique_ptr<GovernedRun> run(new GovernedRun());
  run->actor_ = actor;
  run->entry_ = entry->entry.number;
  run->began_ = entry->entry.at;
  run->description_ =
      "entry " + std::to_string(run->entry_) + " of " + (actor.folder / kLogFile).string();
  const std::uint64_t plan = entry->state.runs().at(run->entry_).plan;
  if (plan == 0) return run;
  const Plan& used = entry->state.plans().at(plan);
  run->until_ = used.facts.at("until").get<std::int64_t>();
  if (used.facts.contains(kExplore)) {
    // The run's own duration has already been taken from what remains.
    const std::uint64_t left_s = entry->state.remaining_s(plan) + experiment.workload.duration_s;
    run->budget_ends_ = entry->entry.at + static_cast<std::int64_t>(left_s);
  }
  run->description_ +=
      ", plan " + std::to_string(plan) + " approved by " + joined(used.approvers, ", ");
  return run;
}

void GovernedRun::limit_budget(std::uint32_t share_s) {
  if (budget_ends_) budget_ends_ = std::min<std::int64_t>(*budget_ends_, began_ + share_s);
}

std::optional<record::Interruption> GovernedRun::must_stop(bool injecting) const {
  using record::Interruption;
  using record::Stopper;
  if (const auto says = lever_says(actor_.folder))
    return Interruption{Stopper::Lever, "the lever was engaged: " + *says};
  if (injecting && until_ && now_of(actor_) >= *until_)
    return Interruption{Stopper::Approval, "the plan has expired"};
  if (injecting && budget_ends_ && now_of(actor_) >= *budget_ends_)
    return Interruption{Stopper::Approval, "the approved minutes of the exploration are used up"};
  return std::nullopt;
}

Status GovernedRun::stopped(const std::string& why) const {
  const auto entry =
      write_entry(actor_, acts::kStopped, fixed_facts({{"run", entry_}, {"why", why}}));
  return entry ? Status{} : entry.error();
}

Result<std::string> GovernedRun::ended(const std::string& run_dir,
                                       const std::string& interruption) const {
  // Not when the run stops: a person who has a key signs a moment after engaging the lever.
  if (const Status noted = note_found_lever(actor_); !noted) return noted.error();
  const std::string digest = file_digest(fs::path(run_dir) / "history.ndjson");
  const json facts{{"run", entry_},
                   {"folder", fs::path(run_dir).filename().string()},
                   {"history", digest},
                   {"interruption", interruption}};
  auto entry = write_entry(actor_, acts::kEnded, fixed_facts(facts));
  if (!entry) return entry.error();
  return std::move(entry->log);
}

Status GovernedRun::judged(const std::string& run_dir, const std::string& verdict) const {
  json facts{{"run", entry_}, {"verdict", verdict.empty() ? kNoVerdict : verdict}};
  if (!verdict.empty()) facts["journal"] = file_digest(fs::path(run_dir) / "journal.json");
  const auto written = write_entry(actor_, acts::kJudged, fixed_facts(facts));
  if (!written) return written.error().with_context("the verdict is not in the audit log");
  const auto stamped = stamp_entry(actor_.folder, written->entry);
  if (!stamped)
    return Error{ErrorKind::Preflight,
                 stamped.error().message + "; `roulette govern checkpoint` stamps the run later"};
  const std::optional<LogStamp>& stamp = *stamped;
  const std::string defect = stamp ? clock_defect(written->entry, *stamp) : "";
  return defect.empty() ? Status{} : Error{ErrorKind::Preflight, defect};
}

}  // namespace roulette::chaos::evidence::govern

// See planned.h.
#include "chaos/engine/strategy/planned.h"

#include <algorithm>
#include <ctime>
#include <tuple>
#include <utility>
#include <vector>

#include "chaos/base/text/masks.h"
#include "chaos/engine/strategy/one_run.h"
#include "chaos/evidence/govern/audit_log.h"
#include "chaos/evidence/govern/chosen_plan.h"
#include "chaos/evidence/govern/exploration_plan.h"
#include "chaos/evidence/govern/governed.h"
#include "chaos/evidence/govern/plan_facts.h"
#include "chaos/evidence/govern/search_plan.h"
#include "chaos/experiment/approval_note.h"
#include "chaos/experiment/masked_file.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/schedule.h"
#include "chaos/experiment/sequence_text.h"
#include "chaos/experiment/subject_plan.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/experiment/workload_kind.h"
#include "chaos/fault/fault_kind.h"
#include "common/crypto/hash.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::engine {

namespace {

namespace fs = std::filesystem;

constexpr char kPlansFolder[] = "plans";  // each planned file, by the SHA-256 of its masked text
constexpr std::size_t kMostExperimentBytes = 4 << 20;

std::string recorded_digest(const std::string& text) {
  return to_hex(crypto::sha256(as_bytes(experiment::masked_file(text))));
}

Result<json> steps_of(const experiment::Experiment& experiment) {
  const auto stairs = escalation::staircase_of(experiment);
  if (!stairs) return stairs.error();
  json out = json::array();
  for (const escalation::Disturbance& step : stairs->steps) {
    const auto one = search_step(experiment, step);
    if (!one) return one.error();
    out.push_back({{"disturbance", describe(step)}, {"experiment", recorded_digest(one->text)}});
  }
  return out;
}

Result<json> facts_of(const experiment::Experiment& experiment, PlanKind kind) {
  if (kind == PlanKind::Exploration) return evidence::govern::exploration_facts(experiment);
  json facts = evidence::govern::plan_facts(experiment, experiment::draw_schedule(experiment));
  if (kind == PlanKind::Run) return facts;
  Result<json> steps = steps_of(experiment);
  if (!steps) return steps;
  facts[evidence::govern::kSearch] = std::move(steps).value();
  return facts;
}

std::string approval_note_line(const experiment::SystemPlan& system) {
  const auto* note = experiment::registry().find<experiment::ApprovalNote>(system.workload->key);
  const std::string sentence = note == nullptr ? "" : note->sentence(system);
  return sentence.empty() ? "" : "  " + sentence + "\n";
}

PlanKind kind_of(const json& plan) {
  if (plan.contains(evidence::govern::kExplore)) return PlanKind::Exploration;
  return plan.contains(evidence::govern::kSearch) ? PlanKind::Search : PlanKind::Run;
}

// The facts of a run that uses the whole scope of the exploration, and takes no time.
Result<json> widest_run(const experiment::Experiment& explored) {
  Result<json> plan = evidence::govern::exploration_facts(explored);
  if (!plan) return plan;
  json run = std::move(plan).value();
  run[evidence::govern::kFootprint] = run.at(evidence::govern::kExplore);
  run["duration_s"] = 0U;
  return run;
}

}  // namespace

Result<std::optional<std::uint32_t>> approved_seconds(const experiment::Experiment& explored,
                                                      const RunOptions& options) {
  const auto obeyed = evidence::govern::folder_to_obey(options.govern, &explored);
  if (!obeyed) return obeyed.error();
  const std::optional<std::string>& folder = *obeyed;
  if (!folder) return std::optional<std::uint32_t>();
  const Result<std::string> text = evidence::govern::log_text(*folder);
  if (!text) return text.error();
  const Result<json> widest = widest_run(explored);
  if (!widest) return widest.error();
  const evidence::govern::Reading log = evidence::govern::read_log(*text);
  const std::string refused = "refused by " + *folder + ": ";
  if (!log.findings.empty()) return Error{ErrorKind::Preflight, refused + log.findings.front()};
  const evidence::govern::GovernanceState& state = log.state;
  const std::int64_t now = std::max<std::int64_t>(std::time(nullptr), state.last_at());
  if (const std::string why = evidence::govern::run_defect(state, *widest, now); !why.empty())
    return Error{ErrorKind::Preflight,
                 refused + why +
                     (state.lever() ? ""
                                    : " (an exploration needs an approved `roulette govern "
                                      "plan FILE --explore --minutes N`)")};
  std::uint64_t most_s = 0;
  for (const auto& [number, plan] : state.plans()) {
    if (state.plan_defect(number, *widest, now).empty())
      most_s = std::max(most_s, state.remaining_s(number));
  }
  return std::optional(static_cast<std::uint32_t>(
      std::min<std::uint64_t>(most_s, std::uint64_t{evidence::govern::kMostExploredMinutes} * 60)));
}

Result<experiment::Experiment> search_step(const experiment::Experiment& experiment,
                                           const escalation::Disturbance& step) {
  Result<experiment::Experiment> out = disturbed(experiment, step);
  if (!out) return out;
  return experiment::with_defaults(*out);
}

Result<json> planned(const fs::path& folder, const experiment::Experiment& experiment,
                     PlanKind kind) {
  // A wrong name makes no folder.
  if (const auto log = evidence::govern::log_text(folder); !log) return log.error();
  Status kept = keep_mask_key(folder / evidence::govern::kPlansMaskKey, 0640);
  Result<json> facts = facts_of(experiment, kind);
  if (!facts) return facts;
  const std::string name = facts->at("experiment").get<std::string>() + ".yaml";
  if (kept)
    kept =
        runtime::write_file_durably(folder / kPlansFolder / name, as_bytes(experiment.text), 0664);
  if (!kept) return Error{ErrorKind::Preflight, kept.error().message};
  return facts;
}

// What is approved is drawn again from the text that the folder keeps, not believed.
Result<std::string> checked_plan(const fs::path& folder, const json& plan) {
  const std::string digest = plan.at("experiment");
  const fs::path path = folder / kPlansFolder / (digest + ".yaml");
  const auto text = runtime::read_whole_file(path, kMostExperimentBytes);
  if (!text) return Error{ErrorKind::Preflight, text.error().message};
  adopt_mask_key(folder / evidence::govern::kPlansMaskKey);
  if (recorded_digest(std::string(text->begin(), text->end())) != digest)
    return Error{ErrorKind::Preflight, path.string() +
                                           " is not the planned experiment (SHA-256), or it was "
                                           "planned before version 0.4.0: plan it again"};
  Result<experiment::Experiment> experiment =
      experiment::parse_experiment(std::string(text->begin(), text->end()), path.string());
  if (!experiment) return Error{ErrorKind::Preflight, experiment.error().message};
  experiment->seed = plan.at("seed");
  experiment->workload.duration_s = plan.at("duration_s");
  const PlanKind kind = kind_of(plan);
  Result<json> drawn = facts_of(*experiment, kind);
  if (!drawn) return Error{ErrorKind::Preflight, drawn.error().message};
  for (const char* key : {"kind", "schedule", "targets", "blast_radius", "strikes",
                          evidence::govern::kSearch, evidence::govern::kExplore}) {
    if (plan.contains(key) && drawn->at(key) != plan.at(key))
      return Error{ErrorKind::Preflight,
                   path.string() + " does not match the plan: its `" + key + "` differs"};
  }
  std::string out = "  Experiment file: " + path.string() + "\n";
  if (experiment->system) {
    for (const std::string& sentence : experiment::start_sentences(experiment->system->parts))
      out += "  Start-up: " + unmasked(sentence) + "\n";
    out += approval_note_line(*experiment->system);
  }
  if (kind == PlanKind::Exploration)
    return out + "  Each run keeps the file's parts, taps, requests and stop rules. Faults of " +
           "messages may occur at any of its taps.\n";
  if (kind == PlanKind::Search) {
    out += "  A search that may run each of these steps, with different seeds:\n";
    for (const json& step : plan.at(evidence::govern::kSearch))
      out += "  " + step.at("disturbance").get<std::string>() + "\n";
    return out;
  }
  if (experiment->sequence) out += "  " + experiment::sequence_sentence(*experiment) + "\n";
  for (const experiment::FaultInstance& one : experiment::draw_schedule(*experiment).instances)
    out += "  " + experiment::fault_sentence(*experiment, one) + "\n";
  return out;
}

}  // namespace roulette::chaos::engine

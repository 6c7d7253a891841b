// See planned.h.
#include "chaos/strategy/planned.h"

#include "chaos/experiment/schedule.h"
#include "chaos/govern/audit_log.h"
#include "chaos/govern/plan_facts.h"
#include "chaos/govern/search_plan.h"
#include "chaos/judge/requirements.h"
#include "common/crypto/hash.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;

constexpr char kPlansFolder[] = "plans";  // the text of each planned experiment, by its SHA-256
constexpr std::size_t kMostExperimentBytes = 4 << 20;

Result<json> steps_of(const Experiment& experiment) {
  const auto stairs = escalation::staircase_of(experiment);
  if (!stairs) return stairs.error();
  json out = json::array();
  for (const escalation::Disturbance& step : stairs->steps) {
    const auto one = search_step(experiment, step);
    if (!one) return one.error();
    out.push_back({{"disturbance", describe(step)},
                   {"experiment", to_hex(crypto::sha256(as_bytes(one->text)))}});
  }
  return out;
}

Result<json> facts_of(const Experiment& experiment, bool search) {
  json facts = govern::plan_facts(experiment, draw_schedule(experiment));
  if (!search) return facts;
  Result<json> steps = steps_of(experiment);
  if (!steps) return steps;
  facts[govern::kSearch] = std::move(steps).value();
  return facts;
}

}  // namespace

Result<Experiment> search_step(const Experiment& experiment, const escalation::Disturbance& step) {
  Result<Experiment> out = disturbed(experiment, step);
  if (!out || experiment.system) return out;
  return check::names_requirements(experiment) ? check::with_requirements(*out)
                                               : check::with_new_requirements(*out);
}

Result<json> planned(const fs::path& folder, const Experiment& experiment, bool search) {
  Result<json> facts = facts_of(experiment, search);
  if (!facts) return facts;
  // A wrong name makes no folder.
  if (const auto log = govern::log_text(folder); !log) return log.error();
  const fs::path plans = folder / kPlansFolder;
  Status kept = runtime::create_folder_durably(plans);
  if (kept)
    kept =
        runtime::write_file_durably(plans / (facts->at("experiment").get<std::string>() + ".yaml"),
                                    as_bytes(experiment.text), 0664);
  if (!kept) return Error{ErrorKind::Preflight, kept.error().message};
  return facts;
}

// What is approved is drawn again from the text that the folder keeps, not believed.
Result<std::string> checked_plan(const fs::path& folder, const json& plan) {
  const std::string digest = plan.at("experiment");
  const fs::path path = folder / kPlansFolder / (digest + ".yaml");
  const auto text = runtime::read_whole_file(path, kMostExperimentBytes);
  if (!text) return Error{ErrorKind::Preflight, text.error().message};
  if (to_hex(crypto::sha256(*text)) != digest)
    return Error{ErrorKind::Preflight, path.string() + " is not the planned experiment (SHA-256)"};
  Result<Experiment> experiment =
      parse_experiment(std::string(text->begin(), text->end()), path.string());
  if (!experiment) return Error{ErrorKind::Preflight, experiment.error().message};
  experiment->seed = plan.at("seed");
  experiment->workload.duration_s = plan.at("duration_s");
  const bool search = plan.contains(govern::kSearch);
  const Result<json> drawn = facts_of(*experiment, search);
  if (!drawn) return Error{ErrorKind::Preflight, drawn.error().message};
  for (const char* key :
       {"kind", "schedule", "targets", "blast_radius", "strikes", govern::kSearch}) {
    if (plan.contains(key) && drawn->at(key) != plan.at(key))
      return Error{ErrorKind::Preflight,
                   path.string() + " does not match the plan: its `" + key + "` differs"};
  }
  std::string out = "  Experiment file: " + path.string() + "\n";
  if (search) {
    out += "  A search that may run each of these steps, with different seeds:\n";
    for (const json& step : plan.at(govern::kSearch))
      out += "  " + step.at("disturbance").get<std::string>() + "\n";
    return out;
  }
  for (const FaultInstance& one : draw_schedule(*experiment).instances)
    out += "  " + fault_sentence(one) + "\n";
  return out;
}

}  // namespace roulette::chaos

// See plan_facts.h.
#include "chaos/govern/plan_facts.h"

#include <filesystem>
#include <set>

#include <unistd.h>
#include <nlohmann/json.hpp>

#include "chaos/experiment/sender_rules.h"
#include "common/crypto/hash.h"

namespace roulette::govern {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;

std::string machine() {
  char name[256] = {};
  return ::gethostname(name, sizeof name - 1) == 0 ? name : "?";
}

std::string found_by(const chaos::PartPlan& part) {
  if (!part.unit.empty()) return "unit " + part.unit;
  if (!part.container.empty()) return "container " + part.container + " of " + part.engine;
  if (!part.pid_file.empty()) return part.executable + " by " + part.pid_file;
  return "started by the run: " + part.command.front();
}

// For `target: sender` that can be any part.
std::vector<chaos::Victim> possible_victims(const chaos::Experiment& experiment,
                                            const chaos::FaultInstance& fault) {
  if (!experiment.system || fault.victims.front().name != chaos::kSender) return fault.victims;
  std::vector<chaos::Victim> all;
  for (const chaos::PartPlan& part : experiment.system->parts)
    all.emplace_back(part.name, part.name);
  return all;
}

// Only whom the schedule strikes.
json targets(const chaos::Experiment& experiment, const chaos::Schedule& schedule) {
  std::set<std::string> struck;
  for (const chaos::FaultInstance& one : schedule.instances)
    for (const chaos::Victim& victim : possible_victims(experiment, one))
      struck.insert(victim.name);
  json out = json::array();
  for (const std::string& name : struck) {
    std::string text = name;
    if (experiment.system) {
      for (const chaos::PartPlan& part : experiment.system->parts)
        if (part.name == name) text += " (" + found_by(part) + ")";
      for (const chaos::TapPlan& tap : experiment.system->taps)
        if (tap.name == name) text += " (messages from " + tap.listen + " to " + tap.to + ")";
    }
    out.push_back(text);
  }
  return out;
}

json blast_radius(const chaos::Experiment& experiment, const chaos::Schedule& schedule) {
  json out = json::object();
  for (const chaos::FaultInstance& one : schedule.instances)
    for (const chaos::Victim& victim : possible_victims(experiment, one))
      out[victim.group] = chaos::most_down(experiment, victim.group);
  return out;
}

}  // namespace

json plan_facts(const chaos::Experiment& experiment, const chaos::Schedule& schedule) {
  std::error_code error;
  const bool system = experiment.system.has_value();
  const json facts{{"name", fs::path(experiment.path).filename().string()},
                   {"kind", system ? "system" : "cluster"},
                   {"experiment", to_hex(crypto::sha256(as_bytes(experiment.text)))},
                   {"seed", experiment.seed},
                   {"duration_s", experiment.workload.duration_s},
                   {"schedule", to_hex(schedule.hash)},
                   {"strikes", schedule.instances.size()},
                   {"targets", targets(experiment, schedule)},
                   {"blast_radius", blast_radius(experiment, schedule)},
                   {"place", system ? machine() + ":" + fs::current_path(error).string() : ""}};
  // As it is read back: a name that is no UTF-8 is then the same one.
  return json::parse(facts.dump(-1, ' ', false, json::error_handler_t::replace));
}

}  // namespace roulette::govern

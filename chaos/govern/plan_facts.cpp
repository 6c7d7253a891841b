// See plan_facts.h.
#include "chaos/govern/plan_facts.h"

#include <filesystem>
#include <set>

#include <unistd.h>
#include <nlohmann/json.hpp>

#include "chaos/experiment/outline.h"
#include "common/crypto/hash.h"

namespace roulette::govern {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;

std::string machine() {
  char name[256] = {};
  return ::gethostname(name, sizeof name - 1) == 0 ? name : "?";
}

}  // namespace

json plan_facts(const chaos::Experiment& experiment, const chaos::Schedule& schedule) {
  const chaos::Outline outline = chaos::outline_of(experiment);
  std::set<std::string> names;
  json targets = json::array(), blast_radius = json::object();
  for (const chaos::FaultInstance& fault : schedule.instances) {
    for (const chaos::Victim& victim : chaos::possible_victims(experiment, fault)) {
      names.insert(victim.name);
      blast_radius[victim.group] = chaos::most_down(experiment, victim.group);
    }
  }
  for (const std::string& name : names) {
    const auto found = outline.locations.find(name);
    targets.push_back(found == outline.locations.end() ? name : name + " (" + found->second + ")");
  }
  const std::string& folder = outline.base_folder;
  const json facts{{"name", fs::path(experiment.path).filename().string()},
                   {"kind", outline.approval_scope},
                   {"experiment", to_hex(crypto::sha256(as_bytes(experiment.text)))},
                   {"seed", experiment.seed},
                   {"duration_s", experiment.workload.duration_s},
                   {"schedule", to_hex(schedule.hash)},
                   {"strikes", schedule.instances.size()},
                   {"targets", targets},
                   {"blast_radius", blast_radius},
                   {"place", folder.empty() ? "" : machine() + ":" + folder}};
  // As it is read back: a name that is no UTF-8 is then the same one.
  return json::parse(facts.dump(-1, ' ', false, json::error_handler_t::replace));
}

}  // namespace roulette::govern

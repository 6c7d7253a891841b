// A kind of target that chaos/ does not know: the process that supervise.py names in a status file.
// docs/internals/contributing.md goes through this file.
//
// Invariant: a process is held before its start time is compared with the file's, so a pid that was
// used again is never signalled. It lacks the capability to pause, so such a fault is refused.
#include <filesystem>
#include <fstream>
#include <string>

#include "chaos/experiment/registry.h"
#include "chaos/experiment/retest_keys.h"
#include "chaos/targets/system/process/process_control.h"
#include "chaos/targets/system/process/restarter.h"
#include "common/json/json.h"
#include "tests/plugins/toy_target/schema.json.h"

namespace roulette::chaos::targets::status_file {
namespace {

// ---- the experiment file: `status_file` of a part ----

experiment::PartTarget read_status_file(const json& part,
                                        const experiment::PlacePlans& /*places*/) {
  const std::string path = part.at("status_file");
  experiment::PartTarget out;
  out.own = path;
  out.location = "the process in status file " + path;
  out.finding_keys = {{"status_file", std::filesystem::absolute(path).string()}};
  return out;
}

// ---- the run ----

class StatusFileControl final : public ProcessControl {
 public:
  using ProcessControl::ProcessControl;

  std::string terms() const override { return "restarted by the supervisor that writes " + path_; }

 private:
  Result<HeldProcess> hold() override {
    pid_t pid = 0;
    std::uint64_t start_ticks = 0;
    if (!(std::ifstream(path_) >> pid >> start_ticks))
      return Error{ErrorKind::Preflight, path_ + " names no process: start its supervisor"};
    Result<HeldProcess> held = HeldProcess::hold(pid);
    if (!held || held->facts().start_ticks == start_ticks) return held;
    return Error{
        ErrorKind::Refused,
        path_ + " is stale, and its pid now belongs to another process: start its supervisor"};
  }

  // The supervisor may run in a container or a unit that a kill would destroy.
  Hazards hazards(pid_t root) const override {
    Hazards all = ProcessControl::hazards(root);
    append(all, hazards_around(root, kDefaultEngine));
    return all;
  }

  const std::string path_ = std::any_cast<std::string>(plan_.target.own);
};

// ---- the registration ----

void register_status_file(experiment::Registry& registry) {
  registry.add("status_file", experiment::PartKind{.schema = embedded::kStatusFileSchema,
                                                   .read = read_status_file});
  registry.add("status_file", PartRunner{make_control<StatusFileControl>});
  // In a retest, another file can name another process.
  const experiment::KeysOfRule address{experiment::KeyRule::Target, "parts.*.status_file"};
  registry.add("status_file", experiment::RetestKeys{.rules = {address}});
}

const experiment::PlugIn kStatusFilePlugIn(register_status_file);

}  // namespace
}  // namespace roulette::chaos::targets::status_file

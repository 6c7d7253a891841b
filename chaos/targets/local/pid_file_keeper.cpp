// A part that is found by its `pid_file`, and restarted by its `start` or by its own supervisor.
#include <unistd.h>

#include "chaos/base/process/program_answer.h"
#include "chaos/targets/local/local_keeper.h"

namespace roulette::chaos::targets {
namespace {

class PidFileKeeper final : public LocalKeeper {
 public:
  using LocalKeeper::LocalKeeper;

 private:
  Result<HeldProcess> hold() override {
    const std::string& name = plan_.executable;
    const bool on_path = name.find('/') == std::string::npos && ::access(name.c_str(), F_OK) != 0;
    const Result<std::string> executable = on_path ? find_program(name) : name;
    if (!executable) return executable.error();
    return find_by_pid_file(plan_.pid_file, *executable);
  }

  Hazards hazards(pid_t root) const override {
    Hazards all = LocalKeeper::hazards(root);
    append(all, hazards_around(root, plan_.engine));
    return all;
  }
};

}  // namespace

std::unique_ptr<Keeper> pid_file_keeper(const experiment::PartPlan& part, const std::string& log) {
  return std::make_unique<PidFileKeeper>(part, part.start, log);
}

}  // namespace roulette::chaos::targets

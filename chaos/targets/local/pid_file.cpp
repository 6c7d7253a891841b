// A part that is found by its `pid_file`, and restarted by its `start` or by its own supervisor.
#include <filesystem>
#include <fstream>

#include <unistd.h>

#include "chaos/base/process/program_answer.h"
#include "chaos/base/text/shell_word.h"
#include "chaos/experiment/retest_keys.h"
#include "chaos/targets/local/pid_file.schema.json.h"
#include "chaos/targets/local/plug_in.h"
#include "chaos/targets/system/process/process_control.h"
#include "chaos/targets/system/process/restarter.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::targets::local {
namespace {

struct PidFileKeys {
  std::string path, executable;
  std::string engine;  // to ask, if the process runs in a container
};

std::optional<PlanDefect> pid_file_keys_defect(const json& part) {
  if (!part.contains("pid_file") && (part.contains("executable") || part.contains("start")))
    return PlanDefect{"", "`executable` and `start` apply only to a part with a `pid_file`"};
  if (part.contains("pid_file") && !part.contains("executable"))
    return PlanDefect{"",
                      "a pid_file needs the executable that its process runs, because a stale pid "
                      "may belong to another process: add `executable: PATH`"};
  return std::nullopt;
}

experiment::PartTarget read_pid_file(const json& part, const experiment::PlacePlans& /*places*/) {
  const PidFileKeys keys{part.value("pid_file", ""), part.value("executable", ""),
                         engine_socket(part)};
  experiment::PartTarget out;
  out.own = keys;
  out.pausable = true;
  out.program = keys.executable;
  out.start_words = part.value("start", out.start_words);
  out.supervised = out.start_words.empty();
  out.location = keys.executable + " by " + keys.path;
  out.restart_command = joined(out.start_words, " ", shell_word);
  out.stated_pid = [path = keys.path] {
    int pid = 0;
    return std::ifstream(path) >> pid ? pid : 0;
  };
  std::error_code no_folder;  // a relative path then leads nowhere, and no signal is sent
  out.finding_keys = {{"pid_file", std::filesystem::absolute(keys.path, no_folder).string()},
                      {"executable", keys.executable},
                      {"engine", keys.engine}};
  out.agent_keys = json_line(json{{"pid_file", keys.path},
                                  {"executable", keys.executable},
                                  {"start", out.start_words},
                                  {"engine", keys.engine}});
  return out;
}

class PidFileControl final : public PausableProcessControl {
 public:
  using PausableProcessControl::PausableProcessControl;

 private:
  Result<HeldProcess> hold() override {
    const std::string& name = keys_.executable;
    const bool on_path = name.find('/') == std::string::npos && ::access(name.c_str(), F_OK) != 0;
    const Result<std::string> executable = on_path ? find_program(name) : name;
    if (!executable) return executable.error();
    return find_by_pid_file(keys_.path, *executable);
  }

  Hazards hazards(pid_t root) const override {
    Hazards all = ProcessControl::hazards(root);
    append(all, hazards_around(root, keys_.engine));
    return all;
  }

  const PidFileKeys keys_ = std::any_cast<PidFileKeys>(plan_.target.own);
};

}  // namespace

void register_pid_file(experiment::Registry& registry) {
  registry.add("pid_file", experiment::PartKind{.schema = embedded::kPidFileSchema,
                                                .read = read_pid_file,
                                                .keys_defect = pid_file_keys_defect,
                                                .on_hosts = true,
                                                .named_in_terms = false});
  registry.add("pid_file", PartRunner{make_control<PidFileControl>});
  const experiment::KeysOfRule address{experiment::KeyRule::Target, "parts.*.pid_file"};
  registry.add("pid_file", experiment::RetestKeys{.rules = {address},
                                                  .program_keys = {"executable"},
                                                  .restart_program_keys = {"start"}});
}

}  // namespace roulette::chaos::targets::local

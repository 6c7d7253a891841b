// Parts that must not be signalled: the kill would destroy data for good, stop the machine, or miss
// the service.
//
// Invariant: these functions only read. They see command lines and what an engine or systemd
// reports, not what a script will do later. A container that cannot be inspected is a hazard.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <sys/types.h>

#include "chaos/experiment/part_plan.h"
#include "common/base/result.h"

namespace roulette::chaos::targets {

struct Hazard {
  enum class Kind : std::uint8_t {
    Destroys,      // by SIGKILL or SIGTERM; accepted with `disposable: true`
    StopsMachine,  // by SIGKILL or SIGTERM
    OnlyClient,    // SIGKILL and SIGSTOP do not reach the container; SIGTERM is forwarded
  };
  Kind kind = Kind::Destroys;
  std::string what;  // with the remedy
};
using Hazards = std::vector<Hazard>;
inline void append(Hazards& to, const Hazards& more) {
  to.insert(to.end(), more.begin(), more.end());
}

// Of words, each of which may be a shell script. `source` names them: "its command". `is_the_part`:
// their process is the one that would be signalled.
[[nodiscard]] Hazards hazards_of_command(const std::vector<std::string>& words,
                                         const std::string& source, bool is_the_part);
// Of the command lines of a running process and its descendants.
[[nodiscard]] Hazards hazards_of_tree(pid_t root);
// Of the container or systemd unit in which a process runs that was found by a pid file.
[[nodiscard]] Hazards hazards_around(pid_t pid, const std::string& engine);

// Whether the process belongs to Podman, although a part's command started it.
[[nodiscard]] bool is_engine_helper(pid_t pid);

// The id of a container in the text of /proc/PID/cgroup or /proc/PID/mountinfo; empty: none.
[[nodiscard]] std::string container_id_in_cgroup(const std::string& text);
[[nodiscard]] std::string container_id_in_mounts(const std::string& text);

// Refused, with the first hazard that one of `signals` would bring about.
[[nodiscard]] Status refuse_hazards(const Hazards& hazards, const experiment::PartSignals& signals,
                                    bool disposable);

}  // namespace roulette::chaos::targets

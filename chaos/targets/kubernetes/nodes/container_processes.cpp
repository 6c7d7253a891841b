// See container_processes.h.
//
// Runtimes name a container's group "ID", "cri-containerd-ID.scope", "crio-ID.scope" or the like,
// below its pod's "podUID" or "kubepods-burstable-podUID.slice". In a cgroup namespace the path
// starts with "/..", and still has both names.
#include "chaos/targets/kubernetes/nodes/container_processes.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "chaos/base/process/proc_files.h"
#include "common/base/strings.h"

namespace roulette::chaos::targets::kubernetes {
namespace {

constexpr std::size_t kFullContainerIdLength = 64, kPodUidLength = 36;

bool is_in_group_named(pid_t pid, const std::string& name) {
  return std::ranges::any_of(proc_lines(proc_folder(pid) / "cgroup"), [&name](std::string line) {
    std::ranges::replace(line, '_', '-');  // systemd's spelling of a uid
    // CRI-O's monitor has the container's id too, but runs outside of it.
    return line.find(name) != std::string::npos && line.find("crio-conmon-") == std::string::npos;
  });
}

Result<std::vector<HeldProcess>> processes_in_group_named(const std::string& name) {
  std::vector<HeldProcess> found;
  for (const pid_t pid : proc_pids()) {
    if (!is_in_group_named(pid, name)) continue;
    Result<HeldProcess> held = HeldProcess::hold_unread(pid);
    if (!held && held.error().kind == ErrorKind::Refused) return held.error();
    if (held && is_in_group_named(pid, name) && !held->gone())
      found.push_back(std::move(held).value());
  }
  std::ranges::sort(found, {}, [](const HeldProcess& held) {
    return std::tuple(held.facts().start_ticks, held.facts().pid);
  });
  return found;
}

}  // namespace

Result<std::vector<HeldProcess>> container_processes(const std::string& id) {
  const std::string digits = id.substr(id.rfind('/') + 1);
  // Anything shorter could match other containers.
  if (digits.size() != kFullContainerIdLength || !consists_of(digits, "0123456789abcdef"))
    return Error{ErrorKind::Refused, "`" + id + "` is not a valid container id"};
  return processes_in_group_named(digits);
}

Result<std::vector<HeldProcess>> pod_processes(const std::string& pod_uid) {
  if (pod_uid.size() != kPodUidLength || !consists_of(pod_uid, "0123456789abcdef-"))
    return Error{ErrorKind::Refused, "`" + pod_uid + "` is not a valid pod uid"};
  return processes_in_group_named("pod" + pod_uid);
}

}  // namespace roulette::chaos::targets::kubernetes

// Reading and checking `system.hosts`: see place_plan.h.
#include <algorithm>
#include <utility>

#include "chaos/experiment/place_plan.h"
#include "chaos/experiment/read_key.h"
#include "chaos/experiment/system_plan.h"

namespace roulette::chaos::experiment {

HostPlan read_host(const std::string& name, const nlohmann::json& object) {
  HostPlan out;
  out.name = name;
  read_key(object, "ssh", out.ssh);
  read_key(object, "port", out.port);
  read_key(object, "config", out.config);
  read_key(object, "identity", out.identity);
  read_key(object, "known_hosts", out.known_hosts);
  read_key(object, "sudo", out.sudo);
  return out;
}

std::optional<PlanDefect> hosts_defect(const SystemPlan& system) {
  for (const HostPlan& host : system.hosts) {
    for (const auto& [key, path] :
         {std::pair{"identity", host.identity}, std::pair{"known_hosts", host.known_hosts}}) {
      if (path.find_first_of("\"\\%$\r\n") != std::string::npos)
        return PlanDefect{"/hosts/" + host.name + "/" + key,
                          "ssh would interpret a character of `" + std::string(key) +
                              "`: use a path without \", \\, %, $ and line ends"};
    }
  }
  for (const PartPlan& part : system.parts) {
    if (!part.host.empty() && std::ranges::count(system.hosts, part.host, &HostPlan::name) == 0)
      return PlanDefect{"/parts/" + part.name + "/host",
                        "there is no host '" + part.host + "': add it under `system.hosts`"};
  }
  return std::nullopt;
}

}  // namespace roulette::chaos::experiment

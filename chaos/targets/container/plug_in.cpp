// A part that is the first process of a `container`, which its engine or the run restarts.
#include "chaos/targets/container/plug_in.h"

#include "chaos/base/text/shell_word.h"
#include "chaos/experiment/retest_keys.h"
#include "chaos/targets/container/schema.json.h"
#include "chaos/targets/system/process/restarter.h"
#include "common/base/json_text.h"
#include "common/json/json.h"

namespace roulette::chaos::targets::container {
namespace {

struct ContainerKeys {
  std::string name, engine;
};

std::optional<PlanDefect> engine_defect(const json& part) {
  if (engine_socket(part).starts_with('/')) return std::nullopt;
  return PlanDefect{"/engine",
                    "only an engine on this machine can be used: write the absolute path of its "
                    "socket, /run/docker.sock or unix:///run/docker.sock"};
}

experiment::PartTarget read_container(const json& part, const experiment::PlacePlans& /*places*/) {
  ContainerKeys keys{part.value("container", ""), engine_socket(part)};
  if (keys.name.starts_with('/')) keys.name.erase(0, 1);  // as `docker inspect` prints it
  experiment::PartTarget out;
  out.own = keys;
  out.pausable = true;
  out.location = "container " + keys.name + " of " + keys.engine;
  out.restart_command = "docker restart " + shell_word(keys.name);
  out.finding_keys = {{"container", keys.name}, {"engine", keys.engine}};
  out.agent_keys = json_line(json(out.finding_keys));
  return out;
}

std::unique_ptr<PartControl> container_control(const PartContext& context) {
  const auto& keys = std::any_cast<const ContainerKeys&>(context.plan.target.own);
  return restarted_control(context, engine_container(keys.name, keys.engine));
}

}  // namespace

void register_container(experiment::Registry& registry) {
  registry.add("container", experiment::PartKind{.schema = embedded::kContainerSchema,
                                                 .read = read_container,
                                                 .keys_defect = engine_defect,
                                                 .on_hosts = true,
                                                 .named_in_terms = false});
  registry.add("container", PartRunner{container_control});
  const experiment::KeysOfRule address{experiment::KeyRule::Target,
                                       "parts.*.container parts.*.engine"};
  registry.add("container", experiment::RetestKeys{.rules = {address}});
}

}  // namespace roulette::chaos::targets::container

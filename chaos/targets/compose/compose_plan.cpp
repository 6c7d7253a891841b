// See compose_plan.h.
#include "chaos/targets/compose/compose_plan.h"

#include <algorithm>
#include <filesystem>
#include <set>
#include <utility>

#include "chaos/base/http/carried_route.h"
#include "chaos/base/text/masks.h"
#include "chaos/experiment/read_key.h"
#include "chaos/targets/compose/compose.schema.json.h"
#include "chaos/targets/compose/docker_context.h"
#include "chaos/targets/compose/limits.h"
#include "chaos/targets/compose/service.schema.json.h"
#include "chaos/targets/system/destination.h"
#include "chaos/targets/system/process/restarter.h"
#include "common/base/strings.h"
#include "common/base/whole_number.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/environment.h"

namespace roulette::chaos::targets::compose {
namespace {

using experiment::read_key;

constexpr char kOnlyLocalEngines[] =
    "only an engine on this machine can be used: write the absolute path of its socket, such as "
    "/run/docker.sock, as `compose.engine`";

std::shared_ptr<experiment::PlacePlan> read_compose_place(const json& value) {
  return std::make_shared<ComposePlan>(read_compose(value));
}

experiment::PartTarget read_service_part(const json& part, const experiment::PlacePlans& places) {
  const ServicePlan service = read_service(part.at(kServiceKey));
  experiment::PartTarget out;
  out.own = service;
  out.remote = out.own_network = out.is_container = out.pausable = out.replaces_images = true;
  out.can_stay_down = out.has_volumes = out.lists_volumes = true;
  out.replicated = service.replicas > 1;
  if (!out.replicated && !service.replica) out.service_name = service.name;
  const auto* stack = experiment::place_plan<ComposePlan>(places);
  out.location = (service.replica ? "replica " + std::to_string(*service.replica) + " of " : "") +
                 "service " + service.name + (stack == nullptr ? "" : " of " + stack->text());
  return out;
}

bool shares_container(const ServicePlan& one, const ServicePlan& other) {
  return one.name == other.name && (!one.replica || !other.replica || one.replica == other.replica);
}

std::optional<PlanDefect> service_part_defect(const experiment::SystemPlan& system,
                                              const experiment::PartPlan& part) {
  const ServicePlan& service = *service_of(part);
  const std::string at = "/parts/" + part.name + "/service";
  if (experiment::place_plan<ComposePlan>(system.places) == nullptr)
    return PlanDefect{at, "name the stack: add `compose: {file: compose.yaml}`"};
  if (service.replica && service.replicas > 1)
    return PlanDefect{at, "write either `replica` or `replicas`"};
  if (service.replicas > 1 && experiment::is_quorum_member(system, part.name))
    return PlanDefect{at, "a quorum member is one container: name the members " + part.name +
                              "-1, " + part.name + "-2 and so on"};
  for (const experiment::PartPlan& other : system.parts) {
    if (&other != &part && service_of(other) != nullptr &&
        shares_container(service, *service_of(other)))
      return PlanDefect{at, "part " + other.name + " has the same container: remove one of them"};
  }
  std::set<std::string> servers;
  for (const experiment::TapPlan& tap : system.taps) {
    if (tap.beside == part.name && tap.listen.empty() && !servers.insert(lower_case(tap.to)).second)
      return PlanDefect{"/taps/" + tap.name,
                        "another tap already gets these connections: remove one of them"};
  }
  return std::nullopt;
}

// What answers at this machine's own ports may be the developer's stack.
std::optional<PlanDefect> unpublished_defect(const experiment::SystemPlan& system) {
  const std::string remedy = "add `publish: true` under `compose`";
  if (system.workload->client_plan().driver)
    return PlanDefect{"/compose",
                      "a driver can reach the stack only at published ports: " + remedy};
  const auto is_service = [](const auto& part) { return service_of(part) != nullptr; };
  if (!std::ranges::all_of(system.parts, is_service)) return std::nullopt;
  const std::vector<std::string> hosts = experiment::called_hosts(system);
  if (std::ranges::none_of(hosts, is_loopback_host)) return std::nullopt;
  return PlanDefect{"/compose",
                    "a URL names a port of this machine that is not one of the stack: write "
                    "http://SERVICE:PORT, or " +
                        remedy};
}

std::optional<PlanDefect> compose_defect(const experiment::SystemPlan& system) {
  for (const experiment::PartPlan& part : system.parts) {
    if (service_of(part) == nullptr) continue;
    if (auto defect = service_part_defect(system, part)) return defect;
  }
  const auto* plan = experiment::place_plan<ComposePlan>(system.places);
  if (plan == nullptr) return std::nullopt;
  if (const auto defect = compose_keys_defect(*plan))
    return PlanDefect{"/compose" + defect->pointer, defect->what};
  return plan->is_own() && !plan->publish ? unpublished_defect(system) : std::nullopt;
}

}  // namespace

std::string ComposePlan::text() const {
  return is_own() ? "the Compose stack of " + joined(files, " and ") : "Compose project " + project;
}

std::vector<std::string> ComposePlan::destinations() const {
  const Result<std::string> socket = engine_of(*this);
  std::vector<std::string> out{text() + " runs on " + (socket ? *socket : kNotConfigured)};
  for (const std::string& file : files) {
    // Not decoded: approvals name the hash of the bytes that Compose reads.
    const Result<Bytes> bytes = runtime::read_whole_file(file, kMostModelBytes);
    const std::string digest = bytes ? short_digest({bytes->begin(), bytes->end()}) : "";
    out.push_back(file + (bytes ? " has SHA-256 " + lasting_mask(digest) : " is missing"));
  }
  if (!shared.empty()) out.push_back("it shares " + joined(shared, ", "));
  if (!allowed.empty()) out.push_back("it may connect to " + joined(allowed, ", "));
  return out;
}

ComposePlan read_compose(const json& value) {
  ComposePlan out;
  const json file = value.value("file", json::array());
  out.files = file.is_string() ? std::vector{file.text()} : file.get<std::vector<std::string>>();
  read_key(value, "project", out.project);
  if (value.contains("engine")) out.engine = engine_socket(value);
  read_key(value, "profiles", out.profiles);
  read_key(value, "without", out.without);
  read_key(value, "ignore", out.ignored);
  read_key(value, "share", out.shared);
  read_key(value, "allow", out.allowed);
  read_key(value, "publish", out.publish);
  out.restart_clients = value.value("restart_clients", out.is_own());
  read_key(value, "up_within_s", out.up_within_s);
  read_key(value, "agent_image", out.agent_image);
  return out;
}

ServicePlan read_service(const json& value) {
  if (value.is_string()) return {value.text()};
  ServicePlan out{value.at("name").text()};
  if (value.contains("replica")) out.replica = value.at("replica").get<std::uint32_t>();
  read_key(value, "replicas", out.replicas);
  read_key(value, "health_check", out.health_check);
  return out;
}

std::optional<PlanDefect> compose_keys_defect(const ComposePlan& plan) {
  if (plan.files.empty() == plan.project.empty())
    return PlanDefect{"",
                      "write exactly one of `file`, to start the stack, and `project`, to "
                      "attach to one that runs"};
  if (!plan.engine.empty() && !plan.engine.starts_with('/'))
    return PlanDefect{"/engine", kOnlyLocalEngines};
  for (const std::string& entry : plan.allowed) {
    if (!read_whole_number<std::uint16_t>(entry.substr(entry.rfind(':') + 1), 1))
      return PlanDefect{"/allow", entry + ": write a port from 1 to 65535"};
  }
  if (plan.is_own() || (plan.profiles.empty() && plan.without.empty() && plan.shared.empty() &&
                        plan.allowed.empty() && !plan.publish))
    return std::nullopt;
  return PlanDefect{"",
                    "`profiles`, `without`, `share`, `allow` and `publish` apply only to a stack "
                    "that the tool starts: remove them, or `project`"};
}

const ServicePlan* service_of(const experiment::PartPlan& part) {
  return std::any_cast<ServicePlan>(&part.target.own);
}

Result<std::string> engine_of(const ComposePlan& plan) {
  if (!plan.engine.empty()) return plan.engine;
  const Result<DockerEndpoint> chosen = current_docker_endpoint();
  if (!chosen) return chosen.error();
  if (!chosen->url.empty()) {
    const std::string socket = engine_socket({{"engine", chosen->url}});
    if (socket.starts_with('/')) return socket;
    return Error{ErrorKind::Preflight, chosen->origin + " is set, but " + kOnlyLocalEngines};
  }
  std::vector<std::string> usual{kDefaultEngine};
  if (const auto own = runtime::environment_folder("XDG_RUNTIME_DIR"))
    usual.insert(usual.end(), {*own / "docker.sock", *own / "podman/podman.sock"});
  usual.emplace_back("/run/podman/podman.sock");
  for (const std::string& socket : usual) {
    if (std::error_code error; std::filesystem::is_socket(socket, error)) return socket;
  }
  return Error{ErrorKind::Preflight,
               "no container engine has a socket at " + joined(usual, ", ") +
                   ": start Docker or `podman system service`, or set `compose.engine`"};
}

experiment::PlaceKind compose_kind() {
  return {.schema = embedded::kComposeSchema, .read = read_compose_place, .defect = compose_defect};
}

experiment::PartKind service_kind() {
  return {.schema = embedded::kServiceSchema, .read = read_service_part, .named_in_terms = false};
}

}  // namespace roulette::chaos::targets::compose

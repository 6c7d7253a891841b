// See host_plan.h.
#include "chaos/targets/host/host_plan.h"

#include <algorithm>
#include <map>
#include <sstream>
#include <utility>

#include "chaos/base/text/masks.h"
#include "chaos/experiment/read_key.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/targets/host/schema.json.h"
#include "chaos/targets/system/destination.h"

namespace roulette::chaos::targets::host {
namespace {

using experiment::read_key;

std::shared_ptr<experiment::PlacePlan> read_hosts(const json& hosts) {
  if (hosts.empty()) return nullptr;
  auto out = std::make_shared<HostsPlan>();
  for (const auto& [name, object] : hosts.items()) {
    HostPlan& host = out->hosts.emplace_back();
    host.name = name;
    read_key(object, "ssh", host.ssh);
    read_key(object, "port", host.port);
    read_key(object, "config", host.config);
    read_key(object, "identity", host.identity);
    read_key(object, "known_hosts", host.known_hosts);
    read_key(object, "sudo", host.sudo);
  }
  return out;
}

std::vector<HostPlan> hosts_among(const experiment::PlacePlans& places) {
  const auto* plan = experiment::place_plan<HostsPlan>(places);
  return plan == nullptr ? std::vector<HostPlan>{} : plan->hosts;
}

void place_on_host(const json& object, const experiment::PlacePlans& places,
                   experiment::PartPlan& part) {
  if (!object.contains("host")) return;
  read_key(object, "host", part.host);
  part.target.remote = part.target.runs_probes = true;
  part.target.runner = kHostsKey;
  for (const HostPlan& host : hosts_among(places)) {
    if (host.name != part.host) continue;
    part.target.location += " on " + host.ssh;
    part.target.host_address = host.ssh.substr(host.ssh.rfind('@') + 1);
  }
}

std::optional<PlanDefect> hosts_defect(const experiment::SystemPlan& system) {
  const std::vector<HostPlan> hosts = hosts_among(system.places);
  for (const HostPlan& host : hosts) {
    for (const auto& [key, path] :
         {std::pair{"identity", host.identity}, std::pair{"known_hosts", host.known_hosts}}) {
      if (path.find_first_of("\"\\%$\r\n") != std::string::npos)
        return PlanDefect{"/hosts/" + host.name + "/" + key,
                          "ssh would interpret a character of `" + std::string(key) +
                              "`: use a path without \", \\, %, $ and line ends"};
    }
  }
  for (const experiment::PartPlan& part : system.parts) {
    if (part.host.empty()) continue;
    const std::string at = "/parts/" + part.name + "/host";
    if (!experiment::registry().at<experiment::PartKind>(part.target.kind).on_hosts)
      return PlanDefect{
          at, "a part with `" + part.target.kind + "` cannot be on another host: remove `host`"};
    if (std::ranges::count(hosts, part.host, &HostPlan::name) == 0)
      return PlanDefect{at, "there is no host '" + part.host + "': add it under `system.hosts`"};
  }
  return std::nullopt;
}

// ssh(1), option -G: one line for each setting, with its name in lower case.
std::string destination_of(const HostPlan& host) {
  std::vector<std::string> words{"ssh", "-G"};
  if (!host.config.empty()) words.insert(words.end(), {"-F", host.config});
  if (host.port != 0) words.insert(words.end(), {"-p", std::to_string(host.port)});
  words.insert(words.end(), {"--", host.ssh});
  const auto output = local_configuration(words);
  if (!output) return kNotConfigured;
  std::map<std::string, std::string> settings;
  std::istringstream lines(*output);
  for (std::string name, value; lines >> name && std::getline(lines >> std::ws, value);)
    settings.emplace(name, value);
  std::string out = settings["user"] + "@" + settings["hostname"] + ":" + settings["port"];
  if (settings.contains("proxyjump")) out += " through " + settings["proxyjump"];
  if (settings.contains("proxycommand"))  // it may hold a secret
    out +=
        " through the command with SHA-256 " + lasting_mask(short_digest(settings["proxycommand"]));
  return out;
}

}  // namespace

std::vector<std::string> HostsPlan::host_names() const {
  std::vector<std::string> out;
  for (const HostPlan& host : hosts) out.push_back(host.name);
  return out;
}

std::vector<std::string> HostsPlan::destinations() const {
  std::vector<std::string> out;
  for (const HostPlan& host : hosts)
    out.push_back("host " + host.name + " is " + destination_of(host));
  return out;
}

experiment::PlaceKind hosts_kind() {
  return {.schema = embedded::kHostsSchema,
          .read = read_hosts,
          .defect = hosts_defect,
          .place_part = place_on_host};
}

}  // namespace roulette::chaos::targets::host

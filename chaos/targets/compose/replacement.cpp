// See replacement.h, and ContainerCreate in Docker's Engine API.
#include "chaos/targets/compose/replacement.h"

#include <algorithm>
#include <vector>

#include "chaos/base/text/words.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"

namespace roulette::chaos::targets::compose {
namespace {

constexpr char kReplacementSuffix[] = "-upgrade";
constexpr std::size_t kShortIdDigits = 12;  // the default host name, and an alias
constexpr int kHttpNoSuchContainer = 404;

bool has_element(const json& list, const json& wanted) {
  return std::any_of(list.begin(), list.end(), [&](const json& one) { return one == wanted; });
}

json elements_without(const json& list, const json& unwanted) {
  json out = json::array();
  for (const json& one : list) {
    if (!has_element(unwanted, one)) out.push_back(one);
  }
  return out;
}

// The engine has merged the defaults of the image into the settings of the container.
json own_settings(const json& config, const json& defaults, const std::string& short_id) {
  const auto is_default = [&](const char* key) {
    const json &own = member_or_null(config, key), &usual = member_or_null(defaults, key);
    return own == usual || (own.empty() && usual.empty());
  };
  json out = config;
  for (const char* key : {"Entrypoint", "User", "WorkingDir"}) {
    if (is_default(key)) out.erase(key);
  }
  // An entrypoint of its own also does away with the image's command.
  if (is_default("Entrypoint") && is_default("Cmd")) out.erase("Cmd");
  // Podman fills in these three.
  if (string_member(config, "WorkingDir") == "/" && string_member(defaults, "WorkingDir").empty())
    out.erase("WorkingDir");
  if (stop_signal_of(string_member(config, "StopSignal")) ==
      stop_signal_of(string_member(defaults, "StopSignal")))
    out.erase("StopSignal");
  if (member_or_null(member_or_null(config, "Healthcheck"), "Test") ==
      member_or_null(member_or_null(defaults, "Healthcheck"), "Test"))
    out.erase("Healthcheck");
  json inherited = member_or_null(defaults, "Env");
  inherited.push_back("HOSTNAME=" + short_id);
  out["Env"] = elements_without(member_or_null(config, "Env"), inherited);
  if (string_member(config, "Hostname") == short_id) out.erase("Hostname");
  out.erase("Volumes");  // each is among the mounts
  return out;
}

// Docker names an anonymous volume only among the mounts of the container.
void keep_volumes(const json& mounts, json& host) {
  for (const json& mount : mounts) {
    const std::string target = string_member(mount, "Destination");
    const auto binds_it = [&target](const json& bind) {
      const std::vector<std::string> fields = split_at(bind.text(), ':');
      return fields.size() > 1 && fields[1] == target;
    };
    const json& binds = member_or_null(host, "Binds");
    if (string_member(mount, "Type") != "volume" ||
        std::any_of(binds.begin(), binds.end(), binds_it))
      continue;
    json& listed = host["Mounts"];
    const auto same = std::find_if(listed.begin(), listed.end(), [&target](const json& one) {
      return string_member(one, "Target") == target;
    });
    if (same != listed.end())
      (*same)["Source"] = mount.at("Name");
    else
      listed.push_back(json{{"Type", "volume"},
                            {"Source", mount.at("Name")},
                            {"Target", target},
                            {"ReadOnly", member_or_null(mount, "RW") == false}});
  }
}

// Podman reports RLIMIT_NOFILE, and accepts only nofile.
void rename_limits(json& host) {
  constexpr std::string_view kPrefix = "RLIMIT_";
  for (json& limit : host["Ulimits"]) {
    const std::string name = string_member(limit, "Name");
    if (name.starts_with(kPrefix)) limit["Name"] = lower_case(name.substr(kPrefix.size()));
  }
}

// Others may call it by the name of the original. The default network allows no alias.
json endpoint_like(const json& endpoint, const std::string& name, const std::string& short_id) {
  json out = json::object();
  for (const char* key : {"IPAMConfig", "Links", "DriverOpts"})
    out[key] = member_or_null(endpoint, key);
  json aliases = elements_without(member_or_null(endpoint, "Aliases"), json::array({short_id}));
  if (!aliases.empty() && !has_element(aliases, name)) aliases.push_back(name);
  out["Aliases"] = aliases;
  return out;
}

// One that is gone has stopped too: an earlier attempt may have removed it.
Status stop_for_good(const EngineApi& engine, const std::string& id, bool removes) {
  const std::string path = "/containers/" + id;
  const Result<runtime::HttpResponse> known = engine.send("GET", path + "/json");
  if (known && known->status == kHttpNoSuchContainer) return {};
  const Result<ContainerFacts> before = engine.container(id);
  if (!before) return before.error();
  const Duration grace = before->stop_limit.value_or(kUsualStopLimit);
  const auto asked =
      engine.send("POST", path + "/stop?t=" + std::to_string(grace.us / seconds(1).us), {},
                  grace + kEngineCallLimit);
  if (!asked) return asked.error();
  // Also one that its restart policy has just started again.
  const Result<json> removed = removes ? engine.ask("DELETE", path + "?force=1") : json();
  if (removes) return removed ? Status{} : removed.error();
  const Result<ContainerFacts> after = engine.container(id);
  if (!after) return after.error();
  if (after->status == "exited" || after->status == "stopped") return {};
  return Error{ErrorKind::Preflight, "it is " + after->status + ", although the engine was told " +
                                         "to stop it (HTTP " + std::to_string(asked->status) + ")"};
}

Result<ReplacementPlan> ask_for_plan(const EngineApi& engine, const std::string& original,
                                     const std::string& image) try {
  const Result<json> inspected = engine.ask("GET", "/containers/" + original + "/json");
  if (!inspected) return inspected.error();
  const Result<json> its_image =
      engine.ask("GET", "/images/" + string_member(*inspected, "Image") + "/json");
  if (!its_image) return its_image.error();
  return plan_replacement(*inspected, *its_image, image);
} catch (const json::exception& error) {
  return Error{ErrorKind::Preflight, std::string("its settings cannot be read: ") + error.what()};
}

Result<ContainerFacts> create_replacement(const EngineApi& engine, const ReplacementPlan& plan) {
  const std::string name = plan.create.at("Labels").at(kReplacesLabel).text() + kReplacementSuffix;
  const Result<json> made = engine.ask("POST", "/containers/create?name=" + name, plan.create);
  if (!made) return made.error();
  const std::string id = string_member(*made, "Id");
  Result<json> connected = json();
  for (const auto& [network, endpoint] : plan.networks.items()) {
    if (connected)
      connected = engine.ask("POST", "/networks/" + network + "/connect",
                             {{"Container", id}, {"EndpointConfig", endpoint}});
  }
  Result<ContainerFacts> out = connected ? engine.container(id) : connected.error();
  if (out || engine.ask("DELETE", "/containers/" + id)) return out;
  return out.error().with_remark("; remove " + name);
}

}  // namespace

ReplacementPlan plan_replacement(const json& original, const json& its_image,
                                 const std::string& image) {
  const std::string short_id = original.at("Id").text().substr(0, kShortIdDigits);
  std::string name = original.at("Name").text();
  if (name.starts_with('/')) name.erase(0, 1);
  json create = own_settings(original.at("Config"), member_or_null(its_image, "Config"), short_id);
  create["Image"] = image;
  create["Labels"][kReplacesLabel] = name;
  json host = original.at("HostConfig");
  keep_volumes(member_or_null(original, "Mounts"), host);
  rename_limits(host);
  json networks = json::object();
  for (const auto& [network, endpoint] :
       member_or_null(member_or_null(original, "NetworkSettings"), "Networks").items())
    networks[network] = endpoint_like(endpoint, name, short_id);
  // Podman says "bridge" for any network.
  std::string first = string_member(host, "NetworkMode");
  if (!networks.contains(first) && !networks.empty()) first = networks.begin().key();
  if (networks.contains(first)) {
    host["NetworkMode"] = first;
    create["NetworkingConfig"]["EndpointsConfig"][first] = networks.at(first);
    networks.erase(first);
  }
  create["HostConfig"] = host;
  return {create, networks};
}

Result<ContainerFacts> replace_container(const EngineApi& engine, const std::string& original,
                                         const std::string& current, const std::string& image) {
  const Result<ReplacementPlan> plan =
      image.empty() ? ReplacementPlan{} : ask_for_plan(engine, original, image);
  if (!plan) return plan.error();
  if (const Status stopped = stop_for_good(engine, current, current != original); !stopped)
    return stopped.error();
  return image.empty() ? engine.container(original) : create_replacement(engine, *plan);
}

std::string undo_replacement(const std::string& original) {
  const std::string name = original + kReplacementSuffix;
  return "docker stop " + name + "; docker rm " + name + "; docker start " + original;
}

}  // namespace roulette::chaos::targets::compose

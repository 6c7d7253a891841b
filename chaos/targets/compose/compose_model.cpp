// See compose_model.h, and the Compose Specification.
#include "chaos/targets/compose/compose_model.h"

#include <algorithm>

#include "chaos/targets/compose/inside/project_guard.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/base/whole_number.h"

namespace roulette::chaos::targets::compose {
namespace {

constexpr char kBridgeNameOption[] = "com.docker.network.bridge.name";

// Other services reach it by its container's name, so that becomes an alias.
void release_container_name(json& service) {
  const std::string name = string_member(service, "container_name");
  service.erase("container_name");
  if (name.empty() || !service.contains("networks")) return;
  for (json& network : service.at("networks")) network["aliases"].push_back(name);
}

Status remove_services(json& services, const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    if (services.erase(name) == 0)
      return Error{ErrorKind::Usage, "`compose.without`: the stack has no service " + name};
    for (json& service : services) {
      if (service.contains("depends_on")) service.at("depends_on").erase(name);
    }
  }
  return {};
}

// A build would move the developer's tag to a new image. Other services may use that image too.
void rename_built_images(json& services, const std::string& project) {
  std::map<std::string, std::string> own_names;
  const auto with_tag = [](const std::string& image) {
    const bool has_tag = image.find(':', image.rfind('/') + 1) != std::string::npos;
    return has_tag ? image : image + ":latest";
  };
  for (const auto& [name, service] : services.items()) {
    if (!service.contains("build")) continue;
    const std::string own = built_image(project, name);
    if (service.contains("image")) own_names[with_tag(service.at("image").text())] = own;
    service["labels"][kImageLabel] = service.value("image", lower_case(name));
    service.update({{"image", own}, {"pull_policy", "build"}});
    for (const char* key : {"tags", "cache_to"}) service.at("build").erase(key);
  }
  for (json& service : services) {
    const auto own = own_names.find(with_tag(string_member(service, "image")));
    if (own == own_names.end()) continue;
    service["labels"][kImageLabel] = string_member(service, "image");
    service.update({{"image", own->second}, {"pull_policy", "never"}});
  }
}

// With `always`, a restart of the engine would start a container that was stopped.
void stay_stopped(json& service) {
  const json& policy = member_or_null(member_or_null(service, "deploy"), "restart_policy");
  const std::string restart =
      policy.is_null() ? string_member(service, "restart") : string_member(policy, "condition");
  if (restart != "always" && restart != "any") return;
  if (!policy.is_null()) service.at("deploy").erase("restart_policy");
  service["restart"] = "unless-stopped";
}

// Empty if its own networks are its only way out.
std::string key_that_escapes(const json& service) {
  for (const char* key : {"provider", "use_api_socket"}) {
    if (service.contains(key) && service.at(key) != false) return key;
  }
  const std::string mode = string_member(service, "network_mode");
  const bool stays = mode.empty() || mode == "none" || mode.starts_with("service:") ||
                     mode.starts_with("container:");
  return stays ? "" : "network_mode: " + mode;
}

Status make_networks_private(json& networks, const std::string& project, const ComposePlan& plan) {
  std::size_t count = 0;
  for (const auto& [key, network] : networks.items()) {
    if (is_external(network)) {
      const std::string name = string_member(network, "name");
      if (std::ranges::count(plan.shared, name) + std::ranges::count(plan.shared, key) > 0)
        continue;
      network = json::object();
    }
    if (const std::string driver = network.value("driver", "bridge"); driver != "bridge")
      return Error{ErrorKind::Usage,
                   "network " + key + " has the driver " + driver + ", so connections could " +
                       "leave the test project: make it a bridge in an override file, or make " +
                       "it external and list it under `compose.share`"};
    network["name"] = project + "_" + key;
    network["driver_opts"][kBridgeNameOption] = bridge_prefix(project) + std::to_string(count++);
  }
  return {};
}

}  // namespace

void unescape_dollars(json& value) {
  if (value.is_structured()) {
    for (json& inner : value) unescape_dollars(inner);
  } else if (value.is_string()) {
    std::string text = value.text();
    for (std::size_t at = 0; (at = text.find("$$", at)) != std::string::npos; ++at)
      text.erase(at, 1);
    value = text;
  }
}

std::string escaped_dollars(const std::string& text) {
  std::string out;
  for (const char c : text) out.append(c == '$' ? 2 : 1, c);
  return out;
}

bool is_external(const json& resource) {
  const json& external = member_or_null(resource, "external");
  return external.is_object() || external == true;
}

Error unreadable_model(const json::exception& error) {
  return {ErrorKind::Preflight, std::string("Compose's model cannot be read: ") + error.what()};
}

std::string built_image(const std::string& project, const std::string& service) {
  return project + "-" + lower_case(service);
}

Result<json> private_model(json model, const std::string& project, const ComposePlan& plan) try {
  json& services = model.at("services");
  if (const Status removed = remove_services(services, plan.without); !removed)
    return removed.error();
  for (const auto& [name, service] : services.items()) {
    if (const std::string mode = string_member(service, "network_mode");
        mode == "bridge" || mode == "default") {  // the engine's, which other containers are in
      service.erase("network_mode");
      service["networks"]["default"] = nullptr;
      model["networks"].emplace("default", json::object());
    }
    if (const std::string key = key_that_escapes(service); !key.empty())
      return Error{ErrorKind::Usage,
                   "service " + name + " has `" + key + "`, which leads out of the test project: " +
                       "remove that key, or list the service under `compose.without`"};
    service.erase("profiles");  // the model has only those that were chosen
    service.erase("logging");   // the engine would send its output to the user's log server
    // Its ports show that a service is not a set-up job.
    if (service.contains("ports") && member_or_null(service, "restart") == "no")
      service["expose"].push_back(member_or_null(service.at("ports").front(), "target"));
    if (!plan.publish) service.erase("ports");
    release_container_name(service);
    stay_stopped(service);
  }
  rename_built_images(services, project);
  if (model.contains("networks")) {
    if (const Status made = make_networks_private(model.at("networks"), project, plan); !made)
      return made.error();
  }
  model.erase("x-roulette");
  return model;
} catch (const json::exception& error) {
  return unreadable_model(error);
}

// Each has a target of its own, because `volumes_from` passes mounts on.
json with_boot_marker(json model, const std::string& project) {
  for (const auto& [name, service] : model.at("services").items()) {
    service["volumes"].push_back(json{{"type", "bind"},
                                      {"source", boot_marker(project)},
                                      {"target", "/dev/.roulette-" + name},
                                      {"read_only", true},
                                      {"bind", {{"create_host_path", false}}}});
  }
  return model;
}

bool has_guarded_network(const json& model) {
  for (const json& service : model.at("services")) {
    for (const auto& [key, settings] : member_or_null(service, "networks").items()) {
      if (!is_external(member_or_null(member_or_null(model, "networks"), key))) return true;
    }
  }
  return false;
}

std::set<std::string> allowed_destinations(const json& model,
                                           const std::vector<std::string>& allowed) {
  std::multimap<std::string, std::string> known{{"host.containers.internal", kEngineMachine}};
  for (const json& service : model.at("services")) {
    for (const auto& [key, entry] : member_or_null(service, "extra_hosts").items()) {
      if (!entry.is_string()) continue;
      // "NAME=ADDRESS" or "NAME:ADDRESS" in a list; early versions print a map.
      const std::string text =
          (service.at("extra_hosts").is_object() ? key + "=" : "") + entry.text();
      const std::size_t end = text.find_first_of("=:");
      const std::string address = text.substr(end + 1);
      known.emplace(text.substr(0, end), address == "host-gateway" ? kEngineMachine : address);
    }
  }
  std::set<std::string> out;
  for (const std::string& entry : allowed) {
    const std::size_t colon = entry.rfind(':');
    const auto [first, last] = known.equal_range(entry.substr(0, colon));
    if (first == last) out.insert(entry);
    for (auto one = first; one != last; ++one) out.insert(one->second + entry.substr(colon));
  }
  return out;
}

std::string network_of_namesake(const json& container, const json& model) {
  const std::string service = string_member(member_or_null(container, "Labels"), kServiceLabel);
  const json& its = member_or_null(member_or_null(container, "NetworkSettings"), "Networks");
  for (const json& network : member_or_null(model, "networks")) {
    std::string name = string_member(network, "name");
    if (is_external(network) && its.contains(name) && model.at("services").contains(service))
      return name;
  }
  return "";
}

std::string why_not_copied(const json& model, const std::set<std::string>& shared) {
  if (!shared.empty())
    return "all copies would write " + joined(shared, ", ") + ": remove it from `compose.share`";
  for (const auto& [name, service] : model.at("services").items()) {
    if (service.contains("ports")) return "all copies would publish the ports of " + name;
  }
  for (const auto& [name, network] : member_or_null(model, "networks").items()) {
    if (is_external(network))
      return "all copies would be in the network " + name + ": remove it from `compose.share`";
    if (!member_or_null(member_or_null(network, "ipam"), "config").empty())
      return "all copies would have the addresses of the network " + name;
  }
  return "";
}

std::map<std::uint16_t, std::string> published_in(const json& model) {
  std::map<std::uint16_t, std::string> out;
  for (const auto& [name, service] : model.at("services").items()) {
    for (const json& port : member_or_null(service, "ports")) {
      const json& written = member_or_null(port, "published");  // a number, or "8080-8081"
      const std::string text = written.is_string() ? written.text() : written.dump();
      const auto outer = read_whole_number<std::uint16_t>(text.substr(0, text.find('-')), 1);
      if (outer && string_member(port, "protocol") != "udp")
        out[*outer] = name + ":" + std::to_string(unsigned_member(port, "target"));
    }
  }
  return out;
}

}  // namespace roulette::chaos::targets::compose

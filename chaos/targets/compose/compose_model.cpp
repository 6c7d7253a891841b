// See compose_model.h, and the Compose Specification.
#include "chaos/targets/compose/compose_model.h"

#include <algorithm>

#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/base/whole_number.h"

namespace roulette::chaos::targets::compose {
namespace {

bool is_external(const json& resource) {
  const json& external = member_or_null(resource, "external");
  return external.is_object() || external == true;
}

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
    service.update({{"image", own}, {"pull_policy", "build"}});
    for (const char* key : {"tags", "cache_to"}) service.at("build").erase(key);
  }
  for (json& service : services) {
    const auto own = own_names.find(with_tag(string_member(service, "image")));
    if (own != own_names.end()) service.update({{"image", own->second}, {"pull_policy", "never"}});
  }
}

// Devices and sockets hold no data.
bool is_written_folder(const json& mount) {
  const std::string source = string_member(mount, "source");
  return string_member(mount, "type") == "bind" && !source.starts_with("/dev/") &&
         !source.ends_with(".sock");
}

std::string conflict_of(const json& container, const json& model, const SharedResources& shared,
                        const std::string& folder) {
  const json& labels = member_or_null(container, "Labels");
  for (const json& mount : member_or_null(container, "Mounts")) {
    for (const char* key : {"Name", "Source"}) {
      const std::string what = string_member(mount, key);
      if (shared.written.contains(what) && member_or_null(mount, "RW") != false)
        return "also writes " + what;
    }
  }
  // Its volume may have another name for the same device.
  if (!shared.written.empty() &&
      string_member(labels, "com.docker.compose.project.working_dir") == folder)
    return "is of the same stack, which writes " + *shared.written.begin();
  const std::string service = string_member(labels, kServiceLabel);
  const json& networks = member_or_null(member_or_null(container, "NetworkSettings"), "Networks");
  for (const std::string& network : shared.networks) {
    if (networks.contains(network) && model.at("services").contains(service))
      return "is also called " + service + " in the network " + network;
  }
  return "";
}

}  // namespace

std::string built_image(const std::string& project, const std::string& service) {
  return project + "-" + lower_case(service);
}

Result<json> private_model(json model, const std::string& project, const ComposePlan& plan) try {
  json& services = model.at("services");
  if (const Status removed = remove_services(services, plan.without); !removed)
    return removed.error();
  for (const auto& [name, service] : services.items()) {
    if (string_member(service, "network_mode") == "host")
      return Error{ErrorKind::Usage,
                   "service " + name + " uses this machine's network, where it could take the " +
                       "place of another program: remove `network_mode`, or list the service " +
                       "under `compose.without`"};
    service.erase("profiles");  // the model has only those that were chosen
    if (!plan.publish) service.erase("ports");
    release_container_name(service);
  }
  rename_built_images(services, project);
  if (model.contains("networks")) {
    for (const auto& [key, network] : model.at("networks").items()) {
      if (!is_external(network)) network["name"] = project + "_" + key;
    }
  }
  model.erase("x-roulette");
  return model;
} catch (const json::exception& error) {
  return Error{ErrorKind::Preflight,
               std::string("Compose's model cannot be read: ") + error.what()};
}

SharedResources shared_resources(const json& model, const std::string& project) {
  SharedResources out;
  const json& volumes = member_or_null(model, "volumes");
  for (const auto& [key, volume] : volumes.items()) {
    const std::string name = string_member(volume, "name");
    const json& options = member_or_null(volume, "driver_opts");
    const bool has_device = !options.empty() && string_member(options, "type") != "tmpfs";
    if (is_external(volume) || name != project + "_" + key || has_device) out.volumes.insert(name);
  }
  for (const json& service : member_or_null(model, "services")) {
    for (const json& mount : member_or_null(service, "volumes")) {
      if (member_or_null(mount, "read_only") == true) continue;
      const std::string source = string_member(mount, "source");
      const std::string volume = string_member(member_or_null(volumes, source), "name");
      if (is_written_folder(mount)) out.written.insert(source);
      if (out.volumes.contains(volume)) out.written.insert(volume);
    }
    for (const json& source : member_or_null(service, "volumes_from")) {
      if (source.is_string() && source.text().starts_with("container:"))
        out.written.insert(source.text());
    }
  }
  for (const json& network : member_or_null(model, "networks")) {
    if (is_external(network)) out.networks.insert(string_member(network, "name"));
  }
  return out;
}

std::string conflict_with(const json& running, const json& model, const std::string& project,
                          const std::string& folder) {
  const SharedResources shared = shared_resources(model, project);
  for (const json& container : running) {
    const std::string other = string_member(member_or_null(container, "Labels"), kProjectLabel);
    const std::string why = other == project ? "" : conflict_of(container, model, shared, folder);
    if (why.empty()) continue;
    const json& names = member_or_null(container, "Names");
    const std::string name =
        names.empty() || !names.front().is_string() ? "" : names.front().text();
    return "the running container " + name.substr(name.rfind('/') + 1) + " " + why + ": stop it" +
           (other.empty() ? "" : ", or test its project with `compose: {project: " + other + "}`");
  }
  return "";
}

std::string why_not_copied(const json& model, const std::string& project) {
  const SharedResources shared = shared_resources(model, project);
  if (!shared.written.empty())
    return "all copies would write " + joined(shared.written, ", ") +
           ": mount it read-only, or use a volume without `name`";
  if (!shared.networks.empty())
    return "all copies would be in the external network " + *shared.networks.begin();
  for (const auto& [name, service] : model.at("services").items()) {
    if (service.contains("ports")) return "all copies would publish the ports of " + name;
  }
  for (const auto& [name, network] : member_or_null(model, "networks").items()) {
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

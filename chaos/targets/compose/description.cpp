// See description.h.
#include "chaos/targets/compose/description.h"

#include <algorithm>
#include <functional>
#include <vector>

#include "chaos/base/http/carried_route.h"
#include "chaos/cli/discover/system_draft.h"
#include "common/base/strings.h"

namespace roulette::chaos::targets::compose {
namespace {

using ServiceContainers = std::vector<const ContainerFacts*>;

std::string numbered_name(const std::string& stem, const ContainerFacts& container) {
  return stem + "-" + std::to_string(container.number);
}

// Calls `visit` for each address that the run itself connects to. Bodies and commands are the
// user's text, and stop rules are asked from this machine.
void for_each_address(json& value, const std::string& key,
                      const std::function<void(json&)>& visit) {
  for (const char* text : {"body", "headers", "command", "stop", "preflight", "taps"}) {
    if (key == text) return;
  }
  if (value.is_object()) {
    for (const auto& [inner_key, inner] : value.items()) for_each_address(inner, inner_key, visit);
  } else if (value.is_array()) {
    for (json& inner : value) for_each_address(inner, key, visit);
  } else if (value.is_string() &&
             (key == "url" || key == "urls" || key == "http" || key == "rpc" || key == "tcp")) {
    visit(value);
  }
}

// Of a URL, or of HOST:PORT.
std::string address_in(const std::string& text) {
  return text.find("://") == std::string::npos ? text : experiment::address_of_url(text);
}

bool mentions(const json& value, const std::string& word) {
  if (!value.is_structured()) return value == json(word);
  return value.contains(word) || std::any_of(value.begin(), value.end(),
                                             [&](const json& one) { return mentions(one, word); });
}

std::map<std::string, ServiceContainers> running_services(const Containers& containers,
                                                          const ComposePlan& plan,
                                                          const json& written) {
  std::set<std::string> left_out(plan.ignored.begin(), plan.ignored.end());
  for (const ContainerFacts& one : containers)
    left_out.insert(one.awaits.begin(), one.awaits.end());
  for (const json& part : member_or_null(written, "parts")) {
    if (part.contains(kServiceKey)) left_out.insert(read_service(part.at(kServiceKey)).name);
  }
  std::map<std::string, ServiceContainers> out;
  for (const ContainerFacts& one : containers) {
    if ((one.runs() || one.status == "restarting") && !left_out.contains(one.service))
      out[one.service].push_back(&one);
  }
  return out;
}

json part_of_service(const ServiceContainers& own, bool is_replica, json written) {
  const ContainerFacts& first = *own.front();
  json service{{"name", first.service}};
  if (is_replica) service["replica"] = first.number;
  if (own.size() > 1) service["replicas"] = own.size();
  if (!first.health_check.empty()) service["health_check"] = true;
  json out{{kServiceKey, service}};
  for_each_address(written, "", [&](const json& text) {
    const std::string address = address_in(text.text());
    const std::optional<experiment::HostPort> called = experiment::split_address(address);
    const std::string host = called ? lower_case(called->host) : "";
    // The service's own name leads to any of its containers.
    if (names_of_container(first).contains(host) &&
        !(is_replica && host == lower_case(first.service)))
      out.emplace("ready", json{{"tcp", address}});
  });
  return out;
}

}  // namespace

Result<json> parts_of_containers(const Containers& containers, const ComposePlan& plan,
                                 const json& written) {
  for (const std::string& name : plan.ignored) {
    if (std::ranges::count(containers, name, &ContainerFacts::service) == 0)
      return Error{ErrorKind::Usage, "`compose.ignore`: the stack has no service " + name};
  }
  json out = json::object();
  for (const auto& [service, all] : running_services(containers, plan, written)) {
    if (!all.front()->has_own_network)
      return Error{ErrorKind::Preflight,
                   "service " + service + " has no network of its own, so taps and network " +
                       "faults would affect others: list it under `compose.ignore`"};
    const std::string stem = cli::part_name(service);
    const bool is_split =
        all.size() > 1 && std::ranges::any_of(all, [&](const ContainerFacts* one) {
          return mentions(written, numbered_name(stem, *one));
        });
    for (std::size_t i = 0; i < (is_split ? all.size() : 1); ++i) {
      const std::string name = is_split ? numbered_name(stem, *all[i]) : stem;
      if (out.contains(name))
        return Error{ErrorKind::Usage, "two services would be the part " + name +
                                           ": write `parts: {NAME: {service: " + service + "}}`"};
      out[name] = part_of_service(is_split ? ServiceContainers{all[i]} : all, is_split, written);
    }
  }
  return out;
}

// A certificate is made for the name in its URL, so https:// stays.
json with_service_addresses(json written, const std::map<std::uint16_t, std::string>& published) {
  for_each_address(written, "", [&published](json& value) {
    std::string text = value.text();
    const std::string address = address_in(text);
    const std::optional<experiment::HostPort> called = experiment::split_address(address);
    if (!called || !is_loopback_host(called->host) || text.starts_with("https://")) return;
    const auto service = published.find(called->port);
    // A URL need not have port 80.
    const std::string own =
        text.find(address) == std::string::npos ? address.substr(0, address.rfind(':')) : address;
    if (service != published.end())
      value = text.replace(text.find(own), own.size(), service->second);
  });
  return written;
}

std::map<std::uint16_t, std::string> published_by(const Containers& containers) {
  std::map<std::uint16_t, std::string> out;
  for (const ContainerFacts& one : containers) {
    const bool is_alone =
        std::ranges::count(containers, one.service, &ContainerFacts::service) == 1;
    for (const auto& [outer, own] : one.published)
      out[outer] =
          (is_alone ? one.service : numbered_name(one.service, one)) + ":" + std::to_string(own);
  }
  return out;
}

std::set<std::string> names_of_container(const ContainerFacts& container) {
  std::set<std::string> out = container.aliases;
  out.insert(numbered_name(lower_case(container.service), container));
  return out;
}

const ContainerFacts* container_called(const Containers& containers, const std::string& host) {
  const auto found = std::ranges::find_if(containers, [&host](const ContainerFacts& one) {
    return names_of_container(one).contains(lower_case(host));
  });
  return found == containers.end() ? nullptr : &*found;
}

bool has_container(const ServicePlan& service, const ContainerFacts& container) {
  return service.name == container.service &&
         service.replica.value_or(container.number) == container.number;
}

std::optional<experiment::StackServer> server_of(const ContainerFacts& container,
                                                 std::uint16_t port, const json& parts) {
  for (const auto& [name, part] : parts.items()) {
    if (!part.contains(kServiceKey)) continue;
    const ServicePlan service = read_service(part.at(kServiceKey));
    if (!has_container(service, container)) continue;
    const std::string host =
        service.replica ? numbered_name(service.name, container) : service.name;
    return experiment::StackServer{name, host + ":" + std::to_string(port)};
  }
  return std::nullopt;
}

}  // namespace roulette::chaos::targets::compose

// See namespace_parts.h.
#include "chaos/targets/kubernetes/namespace_parts.h"

#include <algorithm>
#include <utility>

#include "chaos/base/http/found_cookie.h"
#include "chaos/cli/discover/system_draft.h"
#include "chaos/experiment/registry.h"
#include "chaos/targets/kubernetes/pod_facts.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"

namespace roulette::chaos::targets::kubernetes {
namespace {

std::vector<std::string> stable_pod_names(const ClusterWorkload& workload) {
  std::vector<std::string> out;
  for (std::uint64_t i = 0; workload.kind == "statefulset" && i < workload.replicas; ++i)
    out.push_back(workload.name + "-" + std::to_string(workload.first_ordinal + i));
  return out;
}

// As a key or as a value.
bool has_word(const json& value, const std::string& word) {
  if (!value.is_structured()) return value == json(word);
  return value.contains(word) || std::any_of(value.begin(), value.end(), [&word](const json& one) {
           return has_word(one, word);
         });
}

// The names of those among `parts` that have pods of this workload.
std::vector<std::string> parts_of_workload(const json& parts, const ClusterWorkload& workload) {
  const std::vector<std::string> pods = stable_pod_names(workload);
  std::vector<std::string> out;
  for (const auto& part : parts.items()) {
    const json& keys = api_field(part.value(), "/pods");
    if (string_member(keys, "workload") == workload.text() ||
        std::ranges::count(pods, string_member(keys, "pod")) > 0)
      out.push_back(part.key());
  }
  return out;
}

json pods_keys(const std::string& name_space, const ClusterWorkload& workload) {
  json out{{"namespace", name_space},
           {"replaceable", workload.is_replaceable()},
           {"own_grace_period", true}};
  if (workload.containers.size() > 1) out["container"] = workload.main_name();
  return out;
}

// The server of a URL in `written` whose host begins with this pod's name; else empty.
std::string called_address(const json& written, const std::string& pod) {
  if (written.is_string()) {
    const std::string address = experiment::address_of_url(written.get<std::string>());
    return address.starts_with(pod + ".") ? address : "";
  }
  if (!written.is_structured()) return "";
  for (const json& inner : written) {
    if (std::string found = called_address(inner, pod); !found.empty()) return found;
  }
  return "";
}

const json* pod_with_address(const json& pods, const std::string& ip) {
  for (const json& pod : pods) {
    const PodFacts facts = pod_facts(pod, "");
    if (!facts.ending && std::ranges::count(facts.addresses, ip) > 0) return &pod;
  }
  return nullptr;
}

Result<json> parts_of_namespace(const NamespaceContents& space, const json& written) {
  json out = json::object();
  for (const ClusterWorkload& workload : space.workloads) {
    if (!parts_of_workload(api_field(written, "/parts"), workload).empty()) continue;
    if (api_field(workload.pod, "/hostNetwork") == true)
      return Error{ErrorKind::Preflight,
                   workload.text() + " uses its node's network, so taps and network faults would " +
                       "affect the whole node: list it under `kubernetes.ignore`"};
    std::vector<std::string> pods = stable_pod_names(workload);
    if (std::ranges::none_of(
            pods, [&](const auto& pod) { return has_word(written, space.short_name(pod)); }))
      pods = {""};
    for (const std::string& pod : pods) {
      json part{{"pods", pods_keys(space.name, workload)}};
      part["pods"].update(
          pod.empty() ? json{{"workload", workload.text()}, {"at_most", workload.most_pods()}}
                      : json{{"pod", pod}});
      if (const std::string own = pod.empty() ? "" : called_address(written, pod); !own.empty())
        part["ready"]["tcp"] = own;
      const std::string part_name = space.short_name(pod.empty() ? workload.name : pod);
      if (out.contains(part_name))
        return Error{ErrorKind::Usage, "two workloads would be the part " + part_name +
                                           ": write `parts: {NAME: {pods: {namespace: " +
                                           space.name + ", workload: " + workload.text() + "}}}`"};
      out[part_name] = part;
    }
  }
  return out;
}

experiment::DeclaredContainer declared_container(const ClusterWorkload& workload) {
  experiment::DeclaredContainer out;
  out.image = string_member(workload.main, "image");
  out.words = json_line(api_field(workload.main, "/command")) +
              json_line(api_field(workload.main, "/args"));
  for (const json& one : api_field(workload.main, "/ports"))
    out.ports.push_back(unsigned_member(one, "containerPort"));
  return out;
}

// With the address of each. If the file has one, the workloads behind that.
std::vector<std::pair<const ClusterWorkload*, std::string>> nodes_of_namespace(
    const NamespaceContents& space, const experiment::WitnessKind& witness,
    const std::string& written) {
  std::vector<std::pair<const ClusterWorkload*, std::string>> out;
  for (const ClusterWorkload& workload : space.workloads) {
    const auto is_written = [&](const ClusterService& service) {
      return service.selects(workload.labels) &&
             space.full_address(written).starts_with(service.host() + ":");
    };
    const std::uint64_t port = written.empty() ? witness.port_in(declared_container(workload)) : 0;
    const std::string address = port != 0 ? space.address_of(workload, port)
                                : std::ranges::any_of(space.services, is_written) ? written
                                                                                  : "";
    if (!address.empty()) out.emplace_back(&workload, address);
  }
  return out;
}

// `all`: the parts that were found, and the file's own.
Status add_node(const NamespaceContents& space, const experiment::WitnessKind& witness,
                const json& written, const json& all, json& out) {
  const json stated = witness_keys_in(written, witness);
  const auto nodes =
      nodes_of_namespace(space, witness, experiment::address_of_url(string_member(stated, "rpc")));
  const std::vector<std::string> parts =
      nodes.size() == 1 ? parts_of_workload(all, *nodes.front().first) : std::vector<std::string>{};
  if (parts.size() != 1 || nodes.front().first->replicas != 1) {
    if (stated.contains("rpc") && stated.contains("cookie")) return {};
    return Error{ErrorKind::Preflight,
                 "namespace " + space.name + " does not have exactly one pod of a " + witness.noun +
                     " behind a Service: write `" + witness.key + ": {rpc: URL, cookie: FILE}`"};
  }
  out[witness.key] = {{"rpc", "http://" + nodes.front().second}, {"cookie", kFoundCookie}};
  json& part = out["parts"][parts.front()];
  part["ready"]["tcp"] = nodes.front().second;
  if (!stated.contains("cookie")) part["pods"]["read_credentials"] = true;
  return {};
}

}  // namespace

json witness_keys_in(const json& written, const experiment::WitnessKind& witness) {
  return written.contains(witness.key) ? written.at(witness.key) : json();
}

std::string NamespaceContents::short_name(const std::string& object) const {
  const bool has_prefix = !release.empty() && object.starts_with(release + "-");
  return cli::part_name(has_prefix ? object.substr(release.size() + 1) : object);
}

// The node keeps its taps, because most double payments need a fault at a broadcast. That holds
// for the witness of any workload, whichever one the file has.
Status NamespaceContents::narrow(const std::vector<std::string>& ignored, const std::string& node) {
  std::vector<std::string> nodes;
  for (const auto& [key, witness] : experiment::registry().all<experiment::WitnessKind>()) {
    // The file may reach the node by another way than a Service, such as a forwarded port.
    for (const auto& one : nodes_of_namespace(*this, *witness, full_address(node)))
      nodes.push_back(one.first->text());
  }
  for (const std::string& one : ignored) {
    const auto found = std::ranges::find(workloads, one, &ClusterWorkload::text);
    if (found == workloads.end())
      return Error{ErrorKind::Usage, "`kubernetes.ignore`: it has no " + one + " with pods"};
    if (std::ranges::count(nodes, one) == 0) spared.push_back(std::move(*found));
    workloads.erase(found);
  }
  std::erase_if(workloads, [this](const ClusterWorkload& one) {
    return !release.empty() && one.release != release;
  });
  if (!workloads.empty()) return {};
  return Error{ErrorKind::Preflight, "it has no Deployment, StatefulSet or DaemonSet with pods" +
                                         (release.empty() ? "" : " of the release " + release) +
                                         ": check the names"};
}

Status NamespaceContents::declare_replaceable(const std::vector<std::string>& named) {
  for (const std::string& one : named) {
    const auto found = std::ranges::find(workloads, one, &ClusterWorkload::text);
    if (found == workloads.end())
      return Error{ErrorKind::Usage, "`kubernetes.replaceable`: it has no " + one + " with pods"};
    found->is_declared_replaceable = true;
  }
  return {};
}

Result<json> NamespaceContents::system_keys(const json& written,
                                            const experiment::WitnessKind* witness) const {
  const Result<json> parts = parts_of_namespace(*this, written);
  if (!parts) return parts;
  json out{{"parts", *parts}}, all = *parts;
  all.update(written.value("parts", json::object()), true);
  for (const auto& part : all.items()) {
    if (part.value().contains("pods")) out["via"].push_back(part.key());
  }
  const Status found = witness != nullptr ? add_node(*this, *witness, written, all, out) : Status{};
  return found ? Result<json>(out) : found.error();
}

std::string NamespaceContents::full_address(const std::string& address) const {
  const std::optional<experiment::HostPort> called = experiment::split_address(address);
  if (!called) return "";
  const std::string host = lower_case(called->host) + ".";
  for (const ClusterService& service : services) {
    if ((service.host() + ".").starts_with(host) || host.starts_with(service.host() + "."))
      return service.host() + ":" + std::to_string(called->port);
  }
  return "";
}

// A Service with an address of its own comes first, because that address outlives the pod.
std::string NamespaceContents::address_of(const ClusterWorkload& workload,
                                          std::uint64_t port) const {
  for (const bool headless : {false, true}) {
    for (const ClusterService& service : services) {
      if (service.addresses.empty() != headless || !service.selects(workload.labels)) continue;
      if (const std::uint64_t called = service.port_for(workload.main, port); called != 0)
        return service.host() + ":" + std::to_string(called);
    }
  }
  return "";
}

std::optional<experiment::StackServer> NamespaceContents::server_at(const std::string& address,
                                                                    const json& pods) const {
  const std::optional<experiment::HostPort> called = experiment::split_address(address);
  if (!called) return std::nullopt;
  const std::string port = ":" + std::to_string(called->port);
  const auto is_spared = [this](const ClusterService& service) {
    return std::ranges::any_of(
        spared, [&](const ClusterWorkload& one) { return service.selects(one.labels); });
  };
  for (const ClusterService& service : services) {
    if (std::ranges::count(service.addresses, called->host) > 0 && !is_spared(service))
      return experiment::StackServer{short_name(service.name), service.host() + port};
  }
  const json* pod = pod_with_address(pods, called->host);
  if (pod == nullptr) return std::nullopt;
  const std::string own_name = string_member(api_field(*pod, "/spec"), "hostname");
  const std::string own_service = string_member(api_field(*pod, "/spec"), "subdomain");
  std::optional<experiment::StackServer> out;
  for (const ClusterService& service : services) {
    if (!service.addresses.empty() || is_spared(service) ||
        !service.selects(api_field(*pod, "/metadata/labels")))
      continue;
    const auto has_siblings = [&](const ClusterWorkload& one) {
      return one.replicas > 1 && service.selects(one.labels);
    };
    if (service.name == own_service && !own_name.empty() &&
        std::ranges::any_of(workloads, has_siblings))
      return experiment::StackServer{short_name(own_name), own_name + "." + service.host() + port};
    if (!out) out = experiment::StackServer{short_name(service.name), service.host() + port};
  }
  return out;
}

}  // namespace roulette::chaos::targets::kubernetes

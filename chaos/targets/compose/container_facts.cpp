// See container_facts.h, and ContainerInspect in Docker's Engine API.
#include "chaos/targets/compose/container_facts.h"

#include <algorithm>
#include <csignal>
#include <cstring>

#include "chaos/base/text/words.h"
#include "common/base/json_text.h"
#include "common/base/whole_number.h"

namespace roulette::chaos::targets::compose {
namespace {

constexpr std::int64_t kNanosecondsInMicrosecond = 1000;
constexpr std::uint64_t kLongestStopS = 900;

void read_health_check(const json& config, ContainerFacts& out) {
  const json& check = member_or_null(config, "Healthcheck");
  const json& test = member_or_null(check, "Test");
  if (test.size() < 2) return;  // ["NONE"]
  auto words = test.get<std::vector<std::string>>();
  const bool needs_shell = words.front() == "CMD-SHELL";
  words.erase(words.begin());
  if (needs_shell) {
    const json& shell = member_or_null(config, "Shell");
    out.health_check = shell.empty() ? std::vector<std::string>{"/bin/sh", "-c"}
                                     : shell.get<std::vector<std::string>>();
    words = {joined(words, " ")};
  }
  out.health_check.insert(out.health_check.end(), words.begin(), words.end());
  if (const auto limit_ns = static_cast<std::int64_t>(unsigned_member(check, "Timeout")))
    out.health_limit = microseconds(limit_ns / kNanosecondsInMicrosecond);
}

void read_networks(const json& inspected, ContainerFacts& out) {
  const std::string mode = string_member(inspected.at("HostConfig"), "NetworkMode");
  out.has_own_network = mode != "host" && !mode.starts_with("container:");
  out.aliases = {lower_case(out.service), lower_case(out.name)};
  const json& settings = member_or_null(inspected, "NetworkSettings");
  for (const json& network : member_or_null(settings, "Networks")) {
    for (const char* family : {"IPAddress", "GlobalIPv6Address"}) {
      const std::string address = string_member(network, family);
      if (!address.empty()) out.addresses.push_back(address);
    }
    for (const json& alias : member_or_null(network, "Aliases"))
      out.aliases.insert(lower_case(alias.text()));
  }
  for (const auto& [port, bindings] : member_or_null(settings, "Ports").items()) {
    const auto own = read_whole_number<std::uint16_t>(port.substr(0, port.find('/')));
    if (!own || !port.ends_with("/tcp")) continue;
    for (const json& binding : bindings) {
      const auto outer = read_whole_number<std::uint16_t>(string_member(binding, "HostPort"), 1);
      if (outer) out.published[*outer] = *own;
    }
  }
}

// "db:service_healthy:false,migrate:service_completed_successfully:false"
void read_labels(const json& labels, ContainerFacts& out) {
  out.project = string_member(labels, kProjectLabel);
  out.service = string_member(labels, kServiceLabel);
  out.replaces = string_member(labels, kReplacesLabel);
  out.image_in_file = labels.contains(kImageLabel) ? labels.at(kImageLabel).text() : out.image;
  out.is_one_off = string_member(labels, "com.docker.compose.oneoff") == "True";
  const auto number = read_whole_number<std::uint32_t>(
      string_member(labels, "com.docker.compose.container-number"), 1);
  if (number) out.number = *number;
  for (const std::string& entry :
       split_at(string_member(labels, "com.docker.compose.depends_on"), ',')) {
    const std::vector<std::string> fields = split_at(entry, ':');
    if (fields.size() > 1 && fields[1] == "service_completed_successfully")
      out.awaits.insert(fields[0]);
  }
}

}  // namespace

// Docker has the text of the file, "SIGINT" or "INT". Podman has the number.
int stop_signal_of(const std::string& written) {
  if (const auto number = read_whole_number<std::uint8_t>(written, 1)) return *number;
  const std::string name = lower_case(written);
  for (int number = 1; number < SIGRTMIN; ++number) {
    const char* known = ::sigabbrev_np(number);
    if (known != nullptr && (name == lower_case(known) || name == "sig" + lower_case(known)))
      return number;
  }
  const std::size_t real_time = name.find("rtmin+");
  if (real_time == std::string::npos) return SIGTERM;
  const auto offset = read_whole_number<std::uint8_t>(name.substr(name.find('+') + 1));
  return offset ? SIGRTMIN + *offset : SIGTERM;
}

const json& member_or_null(const json& object, std::string_view key) {
  static const json null;
  return object.contains(key) ? object.at(key) : null;
}

// Podman says "stopped" until it has cleaned up.
bool ContainerFacts::has_completed() const {
  return (status == "exited" || status == "stopped") && exit_code == 0;
}

Result<ContainerFacts> read_container_facts(const json& inspected) try {
  ContainerFacts out;
  const json &config = inspected.at("Config"), &state = inspected.at("State");
  out.id = inspected.at("Id").text();
  out.name = inspected.at("Name").text();
  if (out.name.starts_with('/')) out.name.erase(0, 1);
  out.image = string_member(config, "Image");
  out.image_id = string_member(inspected, "Image");
  out.status = state.at("Status").text();
  out.pid = state.at("Pid").get<std::int64_t>();
  out.exit_code = state.value("ExitCode", std::int64_t{0});
  out.is_healthy = string_member(member_or_null(state, "Health"), "Status") == "healthy";
  out.stop_signal = stop_signal_of(string_member(config, "StopSignal"));
  if (const auto limit_s = std::min(unsigned_member(config, "StopTimeout"), kLongestStopS))
    out.stop_limit = seconds(static_cast<std::int64_t>(limit_s));
  read_labels(member_or_null(config, "Labels"), out);
  read_health_check(config, out);
  read_networks(inspected, out);
  for (const json& mount : member_or_null(inspected, "Mounts"))
    out.mounts.push_back({string_member(mount, "Source"), string_member(mount, "Destination"),
                          string_member(mount, "Type") == "volume", mount.value("RW", false)});
  return out;
} catch (const json::exception& error) {
  return Error{
      ErrorKind::Preflight,
      std::string("the engine's description of a container cannot be read: ") + error.what()};
}

}  // namespace roulette::chaos::targets::compose

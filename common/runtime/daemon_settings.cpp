// See daemon_settings.h. Every error names file and key.
#include "common/runtime/daemon_settings.h"

#include "common/base/whole_number.h"
#include "common/wire/limits.h"

namespace roulette::runtime {
namespace {

constexpr std::int64_t kMostDrainMs = 600'000;
constexpr std::int64_t kMostCommitDelayMs = 1000;

}  // namespace

void read_daemon_settings(ConfigObject& root, const std::filesystem::path& base, Role role,
                          DaemonSettings& settings) {
  const auto path = [&](std::string_view key) { return base / root.text(key); };
  settings.cluster_id = root.text("cluster_id");
  settings.name = read_name(root, role);
  settings.listen = read_address(root, "listen");
  settings.http = read_address(root, "http");
  settings.folder = path("folder");
  settings.ca = path("ca");
  settings.certificate = path("cert");
  settings.key = path("key");
  if (root.has("clients")) settings.clients = path("clients");
  settings.drain = milliseconds(
      root.integer("drain_ms", 0, kMostDrainMs, limits::kDrain.us / milliseconds(1).us));
}

Address read_address(ConfigObject& object, std::string_view key) {
  const std::string text = object.text(key);
  const std::size_t colon = text.rfind(':');
  const auto port =
      read_whole_number<std::uint16_t>(colon == std::string::npos ? "" : text.substr(colon + 1));
  if (!port) object.fail(key, "is not ADDRESS:PORT");
  return Address{text.substr(0, colon), port ? *port : std::uint16_t{0}};
}

ProcessName read_name(ConfigObject& object, Role role) {
  const std::string text = object.text("name");
  const std::string prefix = std::string(role_name(role)) + "-";
  const auto index =
      read_whole_number<std::uint16_t>(text.starts_with(prefix) ? text.substr(prefix.size()) : "");
  const ProcessName name{role, index ? *index : std::uint16_t{0}};
  if (!index || name.text() != text) object.fail("name", "is not " + prefix + "<number>");
  return name;
}

Duration read_commit_delay(ConfigObject& root) {
  return milliseconds(root.integer("commit_delay_ms", 0, kMostCommitDelayMs, 0));
}

}  // namespace roulette::runtime

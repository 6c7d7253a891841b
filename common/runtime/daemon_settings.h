// What the configuration files of all daemons say alike (docs/cluster/configuration.md).
//
// Invariant: a key means the same in every file and is read here only; a daemon's own keys are its
// own settings' business. Reads one object of a ConfigFile, opens nothing.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <string_view>

#include "common/base/ids.h"
#include "common/base/time.h"
#include "common/runtime/config_file.h"

namespace roulette::runtime {

struct Address {
  std::string host;        // numeric IPv4
  std::uint16_t port = 0;  // 0: any
};

struct DaemonSettings {
  std::string cluster_id;
  ProcessName name;
  Address listen;  // other processes, TLS
  Address http;    // /healthz, /readyz, /metrics
  std::filesystem::path folder;
  std::filesystem::path ca, certificate, key;
  std::filesystem::path clients;         // the clients file; empty: anybody's requests count
  std::map<ProcessName, Address> peers;  // who is called, or calls; see DaemonHost::open_links()
  Duration drain;

  [[nodiscard]] std::filesystem::path event_file() const { return folder / "events.ndjson"; }
};

// Relative paths are made absolute against `base`, the file's folder. `peers` is left to the
// daemon, whose file names them by role.
void read_daemon_settings(ConfigObject& root, const std::filesystem::path& base, Role role,
                          DaemonSettings& settings);
[[nodiscard]] Address read_address(ConfigObject& object, std::string_view key);
// Of `name`: "<role>-<number>".
[[nodiscard]] ProcessName read_name(ConfigObject& object, Role role);
// How long each commit of a daemon that keeps records is delayed: for measurements.
[[nodiscard]] Duration read_commit_delay(ConfigObject& root);

}  // namespace roulette::runtime

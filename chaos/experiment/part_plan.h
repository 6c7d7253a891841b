// `system.parts` of an experiment file: how each part is found, and how its readiness is probed.
//
// Invariant: a part without a defect is found in exactly one way, and its addresses have a host and
// a port. Whether the part exists is found out by the run (chaos/target/system/part.h).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "chaos/experiment/tls_files.h"

namespace roulette::chaos {

struct Experiment;
struct PlanDefect;
struct SystemPlan;

// `ready:` of a part. Every probe that is given must pass.
struct ProbePlan {
  bool declared = false;
  std::string url;                          // of `http`
  std::set<int> statuses;                   // empty: any 2xx
  std::map<std::string, std::string> body;  // JSON pointer -> the JSON value there
  std::string contains;                     // text that the body must have
  TlsFiles tls;
  std::vector<std::string> command;  // must exit with 0
  std::uint32_t timeout_ms = 2000;   // of each probe
};

// The signals that faults may send to a part.
struct PartSignals {
  bool kill = true, term = true, pause = true;
};

struct PartPlan {
  std::string name;
  // Either a process that others keep, and how it is started where nobody else brings it back;
  std::string pid_file, executable;
  std::vector<std::string> start;
  // or what systemd or a container's engine keeps: "payout.service"; a container's name, and the
  // path of the engine's socket;
  std::string unit, container, engine = "/var/run/docker.sock";
  // or one that the run starts itself.
  std::vector<std::string> command;
  std::string ready;  // "127.0.0.1:8080": `ready.tcp`, else the server of `ready.http`; or empty
  ProbePlan probe;
  std::optional<std::uint32_t> returns_within_ms;
  bool disposable = false;  // it may be killed although that removes its container or unit
  PartSignals signals;      // all, unless with_part_signals() has narrowed them

  // An open port proves nothing: a proxy or systemd may hold it while the service is down.
  [[nodiscard]] bool proves_readiness() const {
    return !probe.url.empty() || !probe.command.empty();
  }
};

struct HostPort {
  std::string host;  // a name or a numeric address; IPv6 without brackets
  std::uint16_t port = 0;
};
// Of "db:5432", "127.0.0.1:8080" or "[::1]:8080".
[[nodiscard]] std::optional<HostPort> split_address(std::string_view address);
// "db:443" of "https://user@db/ready"; empty where it is not an HTTP URL.
[[nodiscard]] std::string address_of_url(std::string_view url);
// "localhost:80", "127.0.0.1:80" and "[::1]:80" are the same. Resolves no names.
[[nodiscard]] bool same_address(std::string_view a, std::string_view b);

// Of an object that the schema accepted.
[[nodiscard]] PartPlan read_part(const std::string& name, const nlohmann::json& object);
// `at`: the part's JSON pointer.
[[nodiscard]] std::optional<PlanDefect> part_defect(const PartPlan& part, const std::string& at);

// The experiment's system, with PartPlan::signals set from its faults.
[[nodiscard]] SystemPlan with_part_signals(const Experiment& experiment);

}  // namespace roulette::chaos

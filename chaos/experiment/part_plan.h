// `system.parts` of an experiment file: how each part is found, and how its readiness is probed.
//
// Invariant: a part without a defect is found in exactly one way, and its addresses have a host and
// a port. Whether the part exists is found out by the run (chaos/targets/system/part.h).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/base/request/tls_files.h"
#include "chaos/base/text/plan_defect.h"
#include "chaos/experiment/part_kind.h"
#include "chaos/experiment/start_plan.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {

struct Experiment;
struct FaultRule;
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

// `version:` of a part: a text, or a probe that returns it.
struct VersionPlan {
  std::string stated;
  ProbePlan probe;
  std::string field;  // a JSON pointer into the probe's response; empty: its first line
};

// The signals that faults may send to a part.
struct PartSignals {
  bool kill = true, term = true, pause = true;
};

// A part's connections to `to` go to this port instead, where a tap listens.
struct Redirect {
  std::string to;
  std::uint16_t port = 0;
};

// What else the faults may do to a part.
struct PartNeeds {
  bool power_loss = false, wipe = false, rollback = false;  // to its data directory
  bool filling = false;                                     // likewise
  bool keeps_down = false, slowing = false;
  bool file_points = false, send_points = false;  // at its system calls
  bool observed = false;  // its system calls are recorded, if they can be intercepted
  bool explored = false;  // so are its syncs and renames after a restart
  bool eviction = false, deletion = false;  // of one of its pods
  bool network = false, node_loss = false;  // rules in its network namespace, or its node's
  bool taps = false;                        // beside it
  bool resolves = false;                    // the names of the run's requests: it is in `via`
  std::string image = {};                   // that an upgrade gives it
  std::vector<Redirect> redirects = {};     // set by the run

  [[nodiscard]] bool changes_data() const { return power_loss || wipe || rollback; }
  [[nodiscard]] bool uses_volumes() const { return wipe || rollback || filling; }
  [[nodiscard]] bool intercepts_calls() const {
    return power_loss || file_points || send_points || !redirects.empty();
  }
  [[nodiscard]] bool watches_calls() const { return intercepts_calls() || observed || explored; }
};

// `data:` of a part: the only directory that a disk fault may change.
struct DataPlan {
  std::string dir;  // of a container, a path inside it; empty: its volumes, or none
  bool disposable = false;
  std::string experiment_file = {};  // set by with_part_signals(); it must not be inside `dir`
};

struct PartPlan {
  std::string name;
  PartTarget target;
  std::optional<PlanDefect> keys_defect;  // see target_keys_defect()
  std::string host;   // the other machine whose network it shares; empty: there is none
  std::string ready;  // "127.0.0.1:8080": `ready.tcp`, else the server of `ready.http`; or empty
  ProbePlan probe;
  VersionPlan version;
  StartPlan start;
  std::optional<std::uint32_t> returns_within_ms;
  bool disposable = false;  // it may be killed although that removes its container or unit
  PartSignals signals;      // all, unless with_part_signals() has narrowed them
  DataPlan data;
  PartNeeds needs;            // none, unless with_part_signals() has set them
  bool temporary = false;     // the run starts it, and it gets SIGTERM if the tool dies
  bool is_tools_own = false;  // the workload has added it
  bool in_agent = false;      // this process is the agent of its host

  [[nodiscard]] bool is_remote() const { return target.remote; }
  [[nodiscard]] bool is_started_by_run() const { return target.started_by_run; }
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

// Both of an object that the schema accepted.
[[nodiscard]] ProbePlan read_probe(const json& object);
[[nodiscard]] PartPlan read_part(const std::string& name, const json& object,
                                 const PlacePlans& places);
// `at`: the JSON pointer of the probe or the part.
[[nodiscard]] std::optional<PlanDefect> http_probe_defect(const ProbePlan& probe,
                                                          const std::string& at);
[[nodiscard]] std::optional<PlanDefect> part_defect(const PartPlan& part, const std::string& at);

// "signer-1.fsync.before", "signer-1.rename(*.json).after", "signer-1.send(7000).before": a system
// call of a part (docs/guides/faults.md).
struct CallPoint {
  std::string part;
  std::string call;    // "fsync", "rename" or "send"
  std::string filter;  // a file pattern, or for "send" a port; empty: every such call
  bool after = false;
};
// Nothing for any other text, which includes every point of a tap.
[[nodiscard]] std::optional<CallPoint> parse_call_point(std::string_view text);
// Like parts_hit_by(), but the sender at a system call can only be the part that makes it.
[[nodiscard]] std::vector<const PartPlan*> possible_victim_parts(const SystemPlan& system,
                                                                 const FaultRule& rule);

// Why the parts cannot have this rule's disk fault or system-call point. Call it for a rule
// whose target exists. The pointer starts at the rule ("/trigger/point").
[[nodiscard]] std::optional<PlanDefect> part_fault_defect(const SystemPlan& system,
                                                          const FaultRule& rule);

// The experiment's system, with PartPlan::signals and PartPlan::needs set from its faults.
[[nodiscard]] SystemPlan with_part_signals(const Experiment& experiment);

}  // namespace roulette::chaos::experiment

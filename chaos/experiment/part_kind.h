// What a kind of target adds to a part in an experiment file: its keys, and the properties by which
// the common code decides what may be done to the part.
//
// A kind is registered (registry.h) under the key that selects it in a part, and has a
// targets::PartRunner of the same name.
// Invariant: a part without a defect has exactly one kind, and no code outside that kind's folder
// asks which one it is.
#pragma once

#include <any>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/experiment/place_kind.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {

// Why a part can get no signal with this file, in the words of an exploration.
struct SignalObstacle {
  std::string missing;    // "no `kubernetes.agent`"
  std::string crash_gap;  // with the remedy, if the part takes the irreversible step
};

// A part as its kind has read it. The defaults describe a process on this machine that others
// restart, and that can only be killed.
struct PartTarget {
  // ---- who starts it ----
  bool started_by_run = false;  // it exists only for the run, which also stops it
  bool supervised = true;       // others restart it after a kill
  bool can_stay_down = false;   // after SIGKILL, the run can keep it dead and prove that

  // ---- where it runs ----
  bool remote = false;       // it has no process on this machine
  bool own_network = false;  // each instance has a network namespace; else it shares its machine's
  // Each instance is alone in that namespace, and has an agent that can use nftables there.
  bool is_container = false;
  bool runs_probes = false;   // its control runs the `ready` and `version` probes where it is
  bool replicated = false;    // it may have several instances
  std::uint32_t victims = 1;  // instances that one fault hits
  std::string host_address;   // the name or address at which its host is reached, if it has one
  std::string service_name;   // the host name of its only instance; may be empty

  // ---- faults besides a kill; its control has the capability (targets/system/capabilities.h) ----
  bool pausable = false;
  // An agent reaches its volumes. With the second, it also knows them without `data.dir`.
  bool has_volumes = false, lists_volumes = false;
  bool removable = false;
  bool on_nodes = false;
  bool upgradable = false, replaces_images = false;
  std::optional<SignalObstacle> signal_obstacle;

  // ---- wording ----
  // "unit payout.service". Signed plans contain it, so its text for a given file never changes.
  std::string location;
  std::string restart_command;  // for runbooks; may be empty

  // ---- what it runs, as far as the file shows ----
  std::string program;
  std::vector<std::string> start_words;  // the command with which the run starts or restarts it
  // Optional: a process whose command line names more of its programs, or 0. It is only read.
  std::function<int()> stated_pid;

  // The keys from which a later run, in any folder, reads the same target (left_parts.h).
  std::map<std::string, std::string> finding_keys;
  // With PartKind::on_hosts: a JSON object with the keys from which an agent reads it.
  std::string agent_keys = "{}";
  std::any own;  // for the kind's own code

  // read_target() sets both to the kind's key. A place may name its own targets::PartRunner.
  std::string kind, runner;
};

struct PartKind {
  std::string_view schema;  // as WorkloadKind::schema
  // Of a part that has the kind's key, as the schema accepted it.
  PartTarget (*read)(const json& part, const PlacePlans& places) = nullptr;
  // Optional. Called for the parts of every kind, because a key of this one would be ignored there.
  // The pointer starts at the part.
  std::optional<PlanDefect> (*keys_defect)(const json& part) = nullptr;
  // It may have `host`. Its control must then be a targets::ProcessControl.
  bool on_hosts = false;
  // A run's terms name the kind, so that a verifier without it can refuse the bundle. False only
  // for the kinds that every verifier knows, whose released records lack the name.
  bool named_in_terms = true;
};

// Whether the part has exactly one kind, and keys that fit it. The pointer starts at the part.
[[nodiscard]] std::optional<PlanDefect> target_keys_defect(const json& part);
// By the first kind whose key the part has. Nothing if this program has none.
[[nodiscard]] std::optional<PartTarget> read_target(const json& part, const PlacePlans& places);

}  // namespace roulette::chaos::experiment

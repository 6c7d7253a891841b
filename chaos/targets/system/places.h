// The connections of a run to the places (experiment::PlaceKind) where a user's parts run.
//
// Invariant: they are opened before any part is used, and only for what the file's faults need. An
// agent that is lost stops the run.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "chaos/experiment/system_plan.h"
#include "chaos/record/own_delay.h"
#include "chaos/targets/agent/link.h"

namespace roulette::chaos::targets {

// The service of a host's agent that controls its parts. The name is part of the protocol.
inline constexpr char kPartService[] = "keeper";

using KnownNames = std::map<std::string, std::vector<std::string>>;  // addresses, by host name

// A network namespace of a part: its host's, or that of one of its pods.
struct Location {
  std::string name;              // "host a", "pod pay/payout-7d9f-x2x"
  agent::Link* agent = nullptr;  // null: there is none on its node, or not yet
  std::string pod_uid = {};      // empty: the agent's own namespace; see kNamespaceField
  std::string node = {};         // of a pod
  std::vector<std::string> addresses = {};
  bool may_lose_node = false;  // a fault of this run may cut off its node, with its agent
  // Those of its stack, if the engine states them. No name server is then asked for a plain name.
  std::shared_ptr<const KnownNames> names = {};
  // Its servers change their addresses, so a tap takes its connections to any server with the port,
  // unless it has TapPlan::shares_port.
  bool taps_by_port = false;
  // Optional. A tap beside it has got all its orders, or the run has let go of one.
  std::function<void(bool is_open)> on_tap = {};
};

// The connections to one kind of place.
class PlaceConnection {
 public:
  using Line = std::function<void(const std::string&)>;
  virtual ~PlaceConnection() = default;
  // Blocks. A dry run connects and checks, and creates nothing.
  [[nodiscard]] virtual Status open(const Line& say) = 0;
  // Also after open() has failed. From now on, the end of an agent is expected.
  virtual void close() = 0;
  // Adds its own key to `places` of environment.json.
  virtual void describe(json& places) const = 0;
};

class Places {
 public:
  using Line = PlaceConnection::Line;
  using Hosts = std::map<std::string, std::unique_ptr<agent::Link>>;  // by name
  // Opens nothing. `plan` is that of with_part_signals(), and outlives this object.
  Places(runtime::EventLoop& loop, const experiment::SystemPlan& plan, Line trouble,
         Line lose = nullptr)
      : loop_(loop),
        plan_(plan),
        trouble_(std::move(trouble)),
        lose_(lose ? std::move(lose) : trouble_) {}

  // Blocks. It stops at the first place that fails.
  [[nodiscard]] Status open(const Line& say, bool dry_run);
  void close();
  // For environment.json. Null if there is no place.
  [[nodiscard]] json environment() const;

  [[nodiscard]] runtime::EventLoop& loop() const { return loop_; }
  [[nodiscard]] const experiment::SystemPlan& plan() const { return plan_; }
  [[nodiscard]] bool is_dry_run() const { return dry_run_; }
  void trouble(const std::string& what) const { trouble_(what); }
  // Of an agent. The run stops at once.
  void lose(const std::string& what) const { lose_(what); }

  // Time that a place has taken from the system because of the run.
  [[nodiscard]] record::OwnDelayLog& stalls() { return stalls_; }

  // Other machines, each with an agent that has the service kPartService.
  [[nodiscard]] const Hosts& hosts() const { return hosts_; }
  void add_host(const std::string& name, std::unique_ptr<agent::Link> link) {
    hosts_[name] = std::move(link);
  }

  // For a kind's own code. Null until open() has come to it.
  template <class Own>
  [[nodiscard]] Own* find() const {
    for (const std::unique_ptr<PlaceConnection>& place : places_) {
      if (auto* own = dynamic_cast<Own*>(place.get())) return own;
    }
    return nullptr;
  }

 private:
  runtime::EventLoop& loop_;
  const experiment::SystemPlan& plan_;
  Line trouble_, lose_;
  bool dry_run_ = false;
  record::OwnDelayLog stalls_;
  Hosts hosts_;
  std::vector<std::unique_ptr<PlaceConnection>> places_;
};

// The registry's entry for a kind of place. `make` connects to nothing.
struct PlaceRunner {
  std::unique_ptr<PlaceConnection> (*make)(Places& places) = nullptr;
};

}  // namespace roulette::chaos::targets

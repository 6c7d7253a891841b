// `system:` of an experiment file: the parts of a user's own system, its taps, and the workload
// that it is tested with.
//
// Invariant: a plan without a defect can be carried out as far as its text shows: its names refer
// to something, and its templates can be filled. The run checks that the system exists
// (chaos/targets/system).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chaos/experiment/part_plan.h"
#include "chaos/experiment/site_plan.h"
#include "chaos/experiment/subject_plan.h"
#include "chaos/experiment/tap_plan.h"
#include "chaos/experiment/workload_kind.h"
#include "common/base/assert.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {

struct SectionPlan;  // section_kind.h

// `leader`: a program, servers or probes that say which part leads at the moment.
struct LeaderPlan {
  std::vector<std::string> command;
  std::vector<RequestTemplate> requests;     // of `url` or `urls`
  std::map<std::string, ProbePlan> probes;   // by part; `names` has each of these parts
  std::size_t ways = 0;                      // the file has so many keys that exclude each other
  std::string field;                         // a JSON pointer; empty: the whole text
  std::map<std::string, std::string> names;  // what it says -> the part; empty: it says the part

  // Those of `requests`, then those of `probes`.
  [[nodiscard]] std::vector<std::string> urls() const;
};

// What the judge needs to know of `sequence`.
struct SequenceTerms {
  bool optional = false, survey = false;
  std::vector<std::size_t> during_recovery;  // indices of rules
};

struct SystemPlan final : SubjectPlan {
  std::vector<PartPlan> parts;
  std::vector<TapPlan> taps;
  std::vector<std::string> via;  // parts in which the names of the run's requests are resolved
  PlacePlans places;
  std::vector<std::shared_ptr<const SectionPlan>> sections;
  SitePlan sites;
  std::shared_ptr<const SystemWorkload> workload = std::make_shared<SystemWorkload>();
  std::optional<LeaderPlan> leader;
  std::uint32_t most_members_down = 0;  // `blast_radius.signers`; 0: the default
  // `blast_radius` as the file has it. A plug-in that adds a key there reads it here.
  std::map<std::string, std::uint32_t> stated_blast_radius;
  bool other_instance = false;  // some fault may hit another instance than a message's sender
  bool cuts_taps = false;       // some network fault has a tap as its target
  bool observed = false;        // `observe`: every sender and system call is recorded
  std::optional<SequenceTerms> sequence;

  // See system_kind.h.
  [[nodiscard]] std::string key() const override { return "system"; }
  [[nodiscard]] std::string judge_key() const override { return workload->key; }
  [[nodiscard]] std::vector<targets::Victim> members() const override;
  [[nodiscard]] std::string group_noun() const override { return "host"; }
  [[nodiscard]] const SitePlan& site_plan() const override { return sites; }
  [[nodiscard]] std::optional<PlanDefect> sites_defect() const override;
  [[nodiscard]] std::optional<PlanDefect> defect(const Experiment& experiment) const override;
  [[nodiscard]] Cast cast(const Experiment& experiment) const override;
  [[nodiscard]] Outline outline(const Experiment& experiment) const override;
  [[nodiscard]] json step_rule(const Experiment& experiment, const std::string& group,
                               std::uint32_t victims) const override;
};

// For a workload's own code: its plan, as the type that it has read.
template <class Plan>
[[nodiscard]] const Plan& workload_plan(const SystemPlan& system) {
  const auto* plan = dynamic_cast<const Plan*>(system.workload.get());
  ROULETTE_ASSERT(plan != nullptr);
  return *plan;
}
template <class Plan>
[[nodiscard]] const Plan& workload_plan(const Experiment& experiment) {
  ROULETTE_ASSERT(experiment.system != nullptr);
  return workload_plan<Plan>(*experiment.system);
}

// Whether the part is a member of the workload's quorum.
[[nodiscard]] bool is_quorum_member(const SystemPlan& system, const std::string& part);

// The member of the quorum at each end of all of a tap's connections; empty if there is none.
struct TapEnds {
  std::string client, server;
};
[[nodiscard]] TapEnds members_at(const SystemPlan& plan, const TapPlan& tap);

// The part whose `ready` address this URL has, directly or through a tap. Null if there is none, or
// if several parts share the address: it is a proxy's.
[[nodiscard]] const PartPlan* part_at(const SystemPlan& plan, const std::string& url);
// Whether a part is a PartTarget::is_container, or there is `via`. A run then watches connections.
[[nodiscard]] bool has_containers(const SystemPlan& plan);

struct UsedAddress {
  std::string address;  // "host:port"; may be empty
  std::string use;      // what the file has it for: "a request"
};
// Those of the workload, its witness and `leader`.
[[nodiscard]] std::vector<UsedAddress> requested_addresses(const SystemPlan& plan);
// Their hosts, and those of the probes that the run itself makes. Each comes once.
[[nodiscard]] std::vector<std::string> called_hosts(const SystemPlan& plan);

// Of an object that the schema and workload_keys_defect() accepted.
[[nodiscard]] SystemPlan read_system(const json& object);

// By systemd, a container engine or a supervisor: the run cannot keep it down by killing it.
[[nodiscard]] inline bool is_restarted_by_others(const PartPlan& part) {
  return part.target.supervised;
}

// What the judge needs to know of the file, as JSON in one line: for those who judge
// without reading YAML.
[[nodiscard]] std::string terms_json(const SystemPlan& plan);

// The pointer starts at `system`.
[[nodiscard]] std::optional<PlanDefect> defect_of(const SystemPlan& plan);

}  // namespace roulette::chaos::experiment

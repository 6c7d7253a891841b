// What a workload adds to an experiment file: its keys, and the plan that is read from them.
//
// A workload is registered (registry.h) under its key in `system`. Its other entries have the same
// name: judge::RunJudge and engine::WorkloadRunner.
// Invariant: a file with `system` has exactly one workload, and no code outside that workload's
// folder asks which one it is.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "chaos/experiment/client_plan.h"
#include "chaos/experiment/experiment.h"
#include "chaos/experiment/scope_kind.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {

struct PartPlan;
struct SystemWorkload;

// The workload's defaults in a short file (short_form.h).
struct ShortFormDefaults {
  std::string_view load = "{}";  // JSON: `workload`, if the file has none
  // Optional. Adds keys to a `system` that the schema of the short form has accepted.
  void (*complete)(json& system) = nullptr;
  std::vector<std::string> completed_keys = {};  // of `system`: it adds their required keys
};

struct WorkloadKind {
  // Nouns, to which messages add "a" or "s".
  std::string service;            // "payout service"
  std::string operation;          // "payment"
  std::string member = "member";  // of its quorum, if it has one

  // JSON that is merged into common_system.schema.json: objects key by key, and lists by appending.
  std::string_view schema;
  // Of `system`, as the schema and keys_defect() accepted it.
  std::shared_ptr<SystemWorkload> (*read)(const json& system) = nullptr;

  // The next two are optional. They get the file's extension, where their pointer starts.
  // A key that read() needs, and that the schema cannot require of every file.
  std::optional<PlanDefect> (*keys_defect)(const json& extension) = nullptr;
  // A key of this workload in a file of another one, where it would be ignored.
  std::optional<PlanDefect> (*foreign_keys_defect)(const json& extension,
                                                   const SystemWorkload& other) = nullptr;

  // A run's terms name its workload, so that a verifier without it can refuse the bundle. False
  // only for the workloads that every verifier knows, whose released records lack the name.
  bool named_in_terms = true;

  ShortFormDefaults short_form = {};
};

// Parts that work as long as enough of them are up.
struct QuorumPlan {
  std::vector<std::string> parts;  // the members
  std::uint32_t threshold = 1;
  std::string nonce_field = {};  // the JSON member in which a member sends its nonce; may be empty
  std::uint32_t outage_ms = 10'000;  // the longest that is allowed while enough of them are up
};

// Of an object `quorum` that the schema accepted.
[[nodiscard]] QuorumPlan read_quorum(const json& object);
// `at`: the pointer to that object.
[[nodiscard]] std::optional<PlanDefect> quorum_defect(const QuorumPlan& quorum,
                                                      const SystemPlan& system,
                                                      const std::string& at);

// What a workload changes of an exploration's scope (explore_scope.h) and footprint (footprint.h).
// Signed audit logs contain footprints, so the values for a given file must never change.
struct ExploreTerms {
  ExploreKinds kinds;               // another use for a common kind, or a kind of its own
  std::uint32_t pause_ms = 10'000;  // unless the file has `explore.pause_ms`
  std::uint32_t most_down_ms = 0;   // of a part, if that can be longer than the pause
  std::uint64_t max_amount_sat = 0;
  // Objectives that many faults in a row would miss, as JSON pointers from `system`. The runs of an
  // exploration do not have them.
  std::vector<std::string> dropped_keys;
  bool spares_witness = false;  // unless `explore.parts` names it
};

// The workload's part of `system`. Each workload derives its own plan, and gets it back with
// workload_plan() of system_plan.h.
struct SystemWorkload {
  virtual ~SystemWorkload() = default;

  // ---- what it talks to ----
  // By default it has no request.
  [[nodiscard]] virtual const ClientPlan& client_plan() const;
  // Null: it needs every part.
  [[nodiscard]] virtual const QuorumPlan* quorum_plan() const { return nullptr; }
  // The witness is a service that is not under test, and from which the workload reads what really
  // happened. Empty: there is none.
  [[nodiscard]] virtual std::string witness_url() const { return {}; }
  // The URL from which it reads a value at its start, such as a key. May be empty.
  [[nodiscard]] virtual std::string terms_url() const { return {}; }
  // Of a part that the run starts.
  [[nodiscard]] virtual bool is_witness(const PartPlan& /*part*/) const { return false; }
  // Whether a request uses up a number that no later one can have, such as a slot.
  [[nodiscard]] virtual bool has_numbered_requests() const { return false; }
  // The targets of faults that only this workload has, with their locations (outline.h).
  [[nodiscard]] virtual std::map<std::string, std::string> own_targets() const { return {}; }
  // Adds the parts and taps of a witness that the run starts.
  virtual void add_own_parts(SystemPlan& /*system*/) const {}

  // ---- defaults and checks ----
  // Before the file's `workload` is read.
  virtual void set_load_defaults(WorkloadPlan& /*load*/) const {}
  // The pointer starts at `system`. By default, client_defect().
  [[nodiscard]] virtual std::optional<PlanDefect> plan_defect(const SystemPlan& system) const;
  // The pointer starts at `workload`.
  [[nodiscard]] virtual std::optional<PlanDefect> load_defect(const WorkloadPlan& /*load*/) const {
    return std::nullopt;
  }
  // Only keeps a run from starting (request_checks.h). The pointer starts at `system`. By default,
  // client_sending_defect().
  [[nodiscard]] virtual std::optional<PlanDefect> requests_defect() const;

  // ---- for records, explorations and comparisons ----
  // A JSON object with its own keys of terms_json().
  [[nodiscard]] virtual std::string own_terms(const SystemPlan& /*system*/) const { return "{}"; }
  // For a plan with terms that are known only once the system runs: a copy that has those of a
  // run's environment.json. Null for any other plan.
  [[nodiscard]] virtual Result<std::shared_ptr<const SystemWorkload>> with_recorded_terms(
      const json& /*terms*/) const {
    return std::shared_ptr<const SystemWorkload>();
  }
  [[nodiscard]] virtual ExploreTerms explore_terms(const Experiment& /*experiment*/) const {
    return {};
  }
  // As a comparison lists it.
  [[nodiscard]] virtual std::string scheme_name() const { return kind.operation + "s"; }

  // read_workload_plan() sets these.
  std::string key;
  WorkloadKind kind;
};

// A probe is a fault that takes parts down so that an invariant of a quorum can be checked. It
// is registered under that invariant's name. Pointers start at the rule.
struct ProbeKind {
  bool below_threshold = false;  // it takes one more member down than the quorum can spare
  std::optional<PlanDefect> (*keys_defect)(const json& rule, const SystemPlan&) = nullptr;
  // Completes the rule with its victims, its signal and its recovery.
  void (*read)(const json& object, const SystemPlan&, FaultRule& rule) = nullptr;
  std::optional<PlanDefect> (*defect)(const FaultRule&, const SystemPlan&) = nullptr;
  // The victims of each of its faults. Null: it is one fault.
  std::vector<std::vector<std::string>> (*victim_sets)(const FaultRule&,
                                                       const SystemPlan&) = nullptr;
};

// The schema of files with `system`: the common part, with the fragments of all plug-ins and the
// keys of all kinds of fault.
[[nodiscard]] json system_schema();

// Whether `system` has one workload, with the keys that it needs and without those of another. The
// pointer starts at the extension.
[[nodiscard]] std::optional<PlanDefect> workload_keys_defect(const json& extension);
// Of a `system` that has no such defect.
[[nodiscard]] std::shared_ptr<const SystemWorkload> read_workload_plan(const json& system);

}  // namespace roulette::chaos::experiment

// An experiment file as values: what runs, what loads it, what dies, what must hold.
//
// Invariant: an Experiment that load_experiment() returned is complete and consistent (2t > n,
// victims exist, points exist, shares within 0..1); whatever is wrong was refused with file and
// line (ErrorKind::Usage). It is parsed and checked here; drawing victims is schedule.h's business,
// running it chaos/engine's.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "chaos/base/text/plan_defect.h"
#include "chaos/experiment/site_plan.h"
#include "chaos/fault/fault.h"
#include "chaos/targets/recovery.h"
#include "chaos/targets/victim.h"
#include "common/base/result.h"

namespace roulette::chaos::experiment {

class Stack;
struct SubjectPlan;
struct SystemPlan;
struct YamlDocument;

struct WorkloadPlan {
  std::uint32_t clients = 8;  // closed loop: each sends, waits for the answer, thinks, sends
  double rate_per_s = 20;     // open loop, fixed rate, latency from the intended start; 0 = none
  std::uint32_t duration_s = 60;
  std::uint32_t undisturbed_s = 8;  // at the start: no fault before it is over
  double duplicate_share = 0.1;     // of new withdrawals: sent to two coordinators at once
  double conflict_share =
      0.02;  // of new withdrawals: followed by another payload under the same key
  std::int64_t min_amount_sat = 10'000;
  std::int64_t max_amount_sat = 2'000'000;
  std::uint32_t think_ms = 150;  // mean pause of a closed-loop client
  // False: whoever got no answer asks again under a new key, as a client without keys would.
  bool idempotency = true;
};

enum class TargetMode : std::uint8_t { One, All, Fixed, FixedPercent, RandomMaxPercent };
// Targets that are found when the fault is injected, as a rule, a schedule and a record's `role`
// name them. No part has these names.
inline constexpr char kSender[] = "(sender)";
inline constexpr char kReceiver[] = "(receiver)";
inline constexpr char kLeader[] = "(leader)";
inline constexpr char kFollower[] = "(follower)";
[[nodiscard]] inline bool is_found_late(const std::string& target) {
  return target == kSender || target == kReceiver || target == kLeader || target == kFollower;
}
// The clients of the workload, named likewise.
inline constexpr char kClient[] = "(client)";
struct Target {
  std::string part, tap;  // of somebody's own system, whose file names no group; else empty
  // Instead of `part`: several parts. With a target that is found late: those that it may be.
  std::vector<std::string> parts;
  std::string workload;  // instead of both: kClient, or another fault::workload_victim()
  std::string group;     // of the built-in system: one of its Cast::groups
  TargetMode mode = TargetMode::One;
  std::uint32_t value = 1;           // count (fixed) or percent
  std::vector<std::uint16_t> index;  // named one by one; overrides mode
  std::vector<targets::Victim> processes;  // of a site; overrides group and mode
};
struct PointTrigger {
  std::string point;
  std::uint32_t occurrence = 1;  // passes in the triggering process since arming, over its restarts
  std::optional<targets::Victim>
      process;  // which one; without: the first victim when the groups agree, else drawn
  std::string after = {};  // another point: passes count only from its next pass on
  bool own = false;        // only the messages of the run's new operations count
};
struct AtTrigger {
  std::uint32_t at_ms = 0;
};  // after the load began
struct EveryTrigger {
  std::uint32_t every_ms = 0;
  std::uint32_t jitter_ms = 0;
};  // from the end of `undisturbed_s` on
struct RouletteTrigger {
  std::vector<std::string> points;
  std::uint32_t every_ms = 0;
  std::uint32_t jitter_ms = 0;
};
using Trigger = std::variant<PointTrigger, AtTrigger, EveryTrigger, RouletteTrigger>;

struct FaultRule {
  Target target;
  Trigger trigger;
  fault::Fault fault;
  targets::Recover recover;
  bool gives_delay = false;     // the file has `recover.after_ms`
  bool other_instance = false;  // the victim may be another instance of the sender's program
  bool over_budget = false;  // goes over the blast radius on purpose; the file then expects refusal
  int line = 0;              // of the rule in the file
  // The invariant that this fault exists to exercise, if any. Such a fault waits until every part
  // is up, and no other fault is injected until it is over.
  std::string probe;
  bool during_recovery = false;  // in a sequence: due as soon as the fault before it is injected
};

// `sequence`: the faults are tried one at a time, in the file's order
// (chaos/engine/fault_sequence.h).
struct SequencePlan {
  std::uint32_t wait_ms = 10'000;  // of each fault, for its point
  // A fault that is not injected is listed under coverage, and does not prevent a pass.
  bool optional = false;
  // The cells are tried without most of the waits that keep one from hiding another, so the run
  // cannot pass.
  bool survey = false;
  // So many rules at the end of `faults` get their turn even after `duration_s`.
  std::size_t closing = 0;
};

struct StopRule {
  std::string metric;
  double above = 0;
  std::uint32_t for_ms = 0;
};
// One tolerance of the steady-state hypothesis.
struct SteadyProbe {
  std::string name, metric;
  double least = 0, most = 0;
};
struct Floor {
  std::uint32_t settled = 1;
  std::uint32_t kills = 0;
  std::uint32_t points = 0;
};
// Duplicate: some order is paid twice, since its client used no idempotency keys.
enum class Expectation : std::uint8_t { Progress, Refusal, Duplicate };
[[nodiscard]] const char* expectation_name(Expectation expectation);  // "progress", ...

struct Experiment {
  std::string title;
  std::string description;
  std::vector<std::string> tags;
  std::uint64_t seed = 1;
  // What is under test: exactly one of the two. subject_of() of subject_plan.h returns either.
  std::shared_ptr<const SystemPlan> system;     // the user's own
  std::shared_ptr<const SubjectPlan> built_in;  // one that a plug-in creates for the run
  std::shared_ptr<Stack> stack;  // of a file that a command has read: see stack_kind.h
  WorkloadPlan workload;
  // By group of victims, in the order of a report.
  std::vector<std::pair<std::string, std::uint32_t>> blast_radius;
  std::vector<FaultRule> faults;
  std::optional<SequencePlan> sequence;
  std::vector<SteadyProbe> steady_state;
  std::vector<StopRule> stop;
  Floor floor;
  std::vector<std::string> require;  // invariant ids; every one when the file has none
  Expectation expect = Expectation::Progress;
  std::string path;
  std::string text;  // the file's bytes; of a short file (short_form.h), its long form
  // Of the file that the user wrote, by JSON pointer into `text` (yaml_tree.h).
  std::map<std::string, int> lines;
};

// How many victims of a group (victim.h) may be down at once; one, where the file says nothing.
[[nodiscard]] std::uint32_t most_down(const Experiment& experiment, const std::string& group);

// Instead of the values that the file's `configuration` gives its variables (variables.h).
using Variables = std::map<std::string, std::string>;
// `text` of the result has every variable written out: that file alone is the experiment.
[[nodiscard]] Result<Experiment> load_experiment(const std::string& path,
                                                 const Variables& variables = {});
[[nodiscard]] Result<Experiment> parse_experiment(const std::string& text, const std::string& name,
                                                  const Variables& variables = {});
// Of a document in the long form that has no variables left, and whose text is `text`.
[[nodiscard]] Result<Experiment> read_experiment(const YamlDocument& read, const std::string& text,
                                                 const std::string& name);

}  // namespace roulette::chaos::experiment

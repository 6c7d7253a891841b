// A kind of fault. Each is one file, which registers it (kinds/registration.h).
//
// Invariant: only a kind's own file knows it by name. The schemas, the parser, the engine, the
// judge and the help text read its traits and call its functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "chaos/base/text/plan_defect.h"
#include "chaos/fault/fault.h"
#include "chaos/fault/fault_facts.h"
#include "chaos/fault/network_action.h"
#include "chaos/record/tap_error.h"
#include "chaos/targets/recovery.h"

namespace roulette::chaos::targets {
struct End;
struct Victim;
class Victims;
}  // namespace roulette::chaos::targets

namespace roulette::chaos::fault {

class Injection;

enum class FaultTarget : std::uint8_t {
  Process,   // of the built-in cluster
  Token,     // the PKCS#11 token of one of its signers
  Part,      // of a user's system
  Tap,       // the message that a tap holds
  Workload,  // something else that one workload controls: see `workload_target`
  Client,    // the clients of the workload
};

// What the fault does to its victim's availability.
enum class FaultEffect : std::uint8_t {
  Kills,     // it runs no further instruction
  Stops,     // it ends by itself
  Pauses,    // it does nothing until it is resumed
  Disables,  // it runs, but cannot do its work
  Slows,     // it does its work, later
  Message,   // one message is affected, and nothing is down
  Workload,  // a target of the workload behaves differently, and nothing is down
  Cuts,      // it runs, but cannot reach some or all of the others
};

// The key under which a rule names the kind.
enum class RuleKey : std::uint8_t { Signal, Do };

// Approvals and timeouts take a fault's length from its parameters in milliseconds.
enum class ParameterUnit : std::uint8_t { Milliseconds, Count };

// A whole number that a rule with this fault must give, unless it is optional.
struct FaultParameter {
  std::string name;
  std::uint32_t least = 0, most = 0;
  bool optional = false;
  ParameterUnit unit = ParameterUnit::Milliseconds;
  bool on_cluster = true;    // false: only a file with `system` may give it
  bool needs_point = false;  // only a rule that waits for a point may give it
  const char* meaning = "";  // for the schema; of kinds that share the name, one states it
};

struct FaultTraits {
  std::string name;         // in experiment files and records
  std::string summary;      // for the help text and the reference page
  std::string proof;        // what the records must show, likewise
  std::string verb;         // before the victim's name: "Kill"
  std::string noun;         // for counting: "2 kills"
  std::string in_timeline;  // after the victim's name: "is killed"
  RuleKey rule_key = RuleKey::Do;
  FaultEffect effect = FaultEffect::Kills;
  std::vector<FaultTarget> targets;
  std::vector<targets::RecoverHow> recoveries;  // the first is the default
  std::vector<FaultParameter> parameters = {};
  bool watches_writes = false;                 // the victim must run under chaos/base/power
  bool slows_cpu = false, fills_disk = false;  // it needs targets::Starves
  bool intermittent = false;  // the victim serves at times, and counts as down until it is over
  // It follows a crash, with `during_recovery`, and that victim stays down until it is over.
  bool precedes_restart = false;
  // It completes the operations that the workload holds back, so earlier holds must have ended.
  bool ends_hold = false;
  // What the tool's log calls the end of the fault; empty where it logs none.
  std::string last_moment = "ready";
  std::string message_side = {};  // "request" or "answer", where it applies to only one
  std::string tap_fate = {};      // what the tap itself must have recorded of the message
  std::vector<record::TapError> tap_errors = {};  // it waits for a message that can get one
  std::string cell_label = {};  // in the grid of an exploration, if that is not its name
  // Of a fault with FaultEffect::Workload: its `target` in a rule, such as "client".
  std::string workload_target = {};
  bool names_target = false;      // there are several, so a rule has `target: {TARGET: NAME}`
  bool waits_for_points = false;  // although it has a `workload_target`
  // It is work of the system, and ends by its own limits. A `during_recovery` fault after it is
  // injected while it lasts, or not at all.
  bool is_activity = false;
  // Several parts get it in turn, each when the one before is back and an operation has succeeded.
  bool one_by_one = false;
  bool switches_build = false;    // a part with PartNeeds::image is stopped by its own orchestrator
  std::string mistaken_for = {};  // a kind that is suggested when its target is another one
  std::optional<NetworkAction> network = {};        // of a network fault
  std::optional<targets::PodRemoval> removal = {};  // of a fault that asks Kubernetes to stop a pod
};

class FaultKind : public FaultTraits {
 public:
  explicit FaultKind(FaultTraits traits) : FaultTraits(std::move(traits)) {}
  virtual ~FaultKind() = default;

  [[nodiscard]] bool applies_to(FaultTarget target) const;
  [[nodiscard]] bool applies_to_cluster() const;  // the built-in one
  [[nodiscard]] bool applies_to_system() const;   // a user's own
  [[nodiscard]] bool ends_victim() const {
    return effect == FaultEffect::Kills || effect == FaultEffect::Stops;
  }
  [[nodiscard]] bool takes_nothing_down() const {
    return effect == FaultEffect::Message || effect == FaultEffect::Workload;
  }

  // The fault begins to wait for its point, and may hit this victim there. Whatever this does must
  // end by itself within seconds.
  virtual void armed(const FaultParameters& /*given*/, targets::Victims& /*victims*/,
                     const targets::Victim& /*victim*/) const {}
  // Must call Injection::sent(), and see to it that the injection is over in the end.
  virtual void inject(Injection& run) const = 0;
  // Nothing if the facts prove the fault (rule fault-proof). The run and the judge both ask.
  [[nodiscard]] virtual std::optional<ProofDefect> defect(const FaultFacts& facts,
                                                          const ProofTerms& terms) const = 0;

  // Checks what the limits of single parameters cannot express, once those are met. The pointer
  // starts at the rule.
  [[nodiscard]] virtual std::optional<PlanDefect> parameters_defect(
      const FaultParameters& /*given*/) const {
    return std::nullopt;
  }
  [[nodiscard]] virtual std::string timeline_words(const FaultFacts& /*facts*/) const {
    return in_timeline;
  }

  // What the victim does while the injection is not over. A fault that ends its victim needs none
  // of these: by default the victim is restarted as `recover` says.
  // False: this fault did not cause that end, and the next one is asked.
  virtual bool ended(Injection& run, const targets::End& end) const;
  virtual void serves(Injection& run) const;
  virtual void paused(Injection& /*run*/, bool /*stopped*/) const {}
  // Whether it explains an end that nobody ordered.
  [[nodiscard]] virtual bool explains(const Injection& /*run*/, const targets::End& /*end*/) const {
    return false;
  }
};

// The registry's kinds, in the order of registration. These two are in kinds/registration.cpp.
[[nodiscard]] std::vector<const FaultKind*> fault_table();
[[nodiscard]] const FaultKind* find_fault(std::string_view name);  // null: there is none

// Every `workload_target` of the table that is a single word in a rule, once.
[[nodiscard]] std::vector<std::string> workload_targets();
// "(client)" for "client": the name of that target in a schedule and in records.
[[nodiscard]] std::string workload_victim(const std::string& target);
// "(procedure reshare)": see FaultTraits::names_target.
[[nodiscard]] std::string named_victim(const std::string& target, const std::string& name);
// The target of either; empty for any other victim.
[[nodiscard]] std::string workload_target_of(const std::string& victim);

// For kinds that end their victim.
[[nodiscard]] std::vector<targets::RecoverHow> restarts();
// Where exit statuses are not known, all that can be shown: it was there, and is gone.
[[nodiscard]] std::optional<ProofDefect> not_gone(const FaultFacts& facts);
// It died of signal 9 or, where exit statuses are not known, is gone.
[[nodiscard]] std::optional<ProofDefect> not_killed(const FaultFacts& facts,
                                                    const ProofTerms& terms);

}  // namespace roulette::chaos::fault

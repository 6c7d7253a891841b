// One fault of a cell: what a run's file has as one entry of `faults`.
//
// Invariant: rules_json() is the only place that spells these keys, and reading explore.json
// accepts only what it writes.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "chaos/explore/observe/observation.h"
#include "chaos/targets/recovery.h"
#include "common/json/json.h"

namespace roulette::chaos::explore {

// Workload: something that the workload itself controls, such as its client.
enum class TargetKind : std::uint8_t {
  None,
  Sender,
  Receiver,
  Workload,
  Part,
  Tap,
  Host,
  Leader,
  Follower,
  Procedure
};

struct CellTarget {
  TargetKind kind = TargetKind::None;
  std::string name = {};  // only of Workload, Part, Tap, Host and Procedure

  bool operator==(const CellTarget&) const = default;
};

inline constexpr char kClientTarget[] = "client";

// Selects a pass as a Step does.
struct CellTrigger {
  std::string point;
  std::string after = {};
  std::uint32_t occurrence = 1;
  bool own = false;

  bool operator==(const CellTrigger&) const = default;
};

// The key under which a file names the rule's kind.
enum class RuleForm : std::uint8_t { Signal, Do, Probe };

struct CellRecovery {
  targets::RecoverHow how = targets::RecoverHow::Restart;
  std::uint32_t after_ms = 0;

  bool operator==(const CellRecovery&) const = default;
};

struct CellRule {
  RuleForm form = RuleForm::Do;
  std::string kind = {};  // of the fault table, or a probe
  CellTarget target = {};
  std::vector<std::string> among = {};  // the parts that the run may choose from; empty: all
  bool other_instance = false;
  std::optional<CellTrigger> trigger = {};  // nothing: any time
  std::optional<CellRecovery> recover = {};
  std::map<std::string, std::uint32_t> parameters = {};
  std::string member = {};       // of a probe
  bool during_recovery = false;  // from the rule before it
  std::string signal = {};       // of a probe; empty: its default
  bool each_member = false;      // likewise

  bool operator==(const CellRule&) const = default;
};

using CellRules = std::vector<CellRule>;

inline constexpr char kForMs[] = "for_ms";
inline constexpr char kDelayMs[] = "delay_ms";
inline constexpr char kRollingRestart[] = "rolling-restart";

[[nodiscard]] CellTrigger trigger_of(const Step& step);

// As ExploreScope names it: the recovery if that takes data from the victim, else the fault.
[[nodiscard]] std::string kind_of(const CellRule& rule);
// Several signals, each after the recovery from the one before it.
[[nodiscard]] bool is_rolling_restart(const CellRules& rules);
// What a cell is about: its first rule, the probe that follows a restart, or kRollingRestart. Empty
// without rules.
[[nodiscard]] std::string kind_of(const CellRules& rules);
[[nodiscard]] bool has_fault_in_recovery(const CellRules& rules);
// Whether its last fault is at a call that follows an earlier fault. Only such a cell can belong to
// the search.
[[nodiscard]] bool ends_at_provoked_call(const CellRules& rules);
// One fault several times.
[[nodiscard]] bool is_wear(const CellRules& rules);
// Whether the rule names this victim, or a party that can only be this part.
[[nodiscard]] bool hits(const CellRule& rule, const CellTarget& victim);
// How long the fault lasts, or its victim stays down.
[[nodiscard]] std::uint64_t duration_ms(const CellRule& rule);

[[nodiscard]] json rules_json(const CellRules& rules);

}  // namespace roulette::chaos::explore

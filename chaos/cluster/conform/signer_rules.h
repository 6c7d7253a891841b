// What a signer owes the wallet (docs/cluster/protocol.md, section 5), asked of a running one, rule
// by rule.
//
// Invariant: a rule holds only when the signer was seen to keep it; where it could not be tried,
// that is said. Its requests are of coins that exist nowhere.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "chaos/cluster/conform/conform_files.h"
#include "chaos/cluster/conform/signer_process.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::cluster::conform {

enum class RuleOutcome : std::uint8_t { Holds, Broken, Inconclusive, NotTried };

struct RuleResult {
  std::string rule;  // "record-before-share"
  std::string text;  // what it asks for
  RuleOutcome outcome = RuleOutcome::NotTried;
  std::string why;  // unless it holds
};

// Usage: one of them is not the name of a rule.
[[nodiscard]] Status check_rule_names(const std::vector<std::string>& names);

// `process`: null where the signer was started by somebody else. `only`: the rules to try; empty:
// all. `report` gets each finding as soon as it is final.
[[nodiscard]] std::vector<RuleResult> examine(runtime::EventLoop& loop, const Files& files,
                                              SignerProcess* process,
                                              const std::vector<std::string>& only,
                                              const std::function<void(const RuleResult&)>& report);

}  // namespace roulette::chaos::cluster::conform

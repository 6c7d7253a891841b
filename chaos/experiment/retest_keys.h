// What an edit of a plug-in's keys means for a retest (chaos/evidence/programme/plan_edits.h).
//
// A plug-in registers one RetestKeys, under any of its names.
// Invariant: the order of registration has no effect. If several rules match a key, the one that
// KeyRule lists first applies. A key that none matches is Unclear.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace roulette::chaos::experiment {

// Which edits of a key leave the test as hard as it was. No default is known here, so a number
// that only one of the files states counts as milder. The order is the precedence, and Free must
// stay last: otherwise a wildcard could let a milder retest close a finding.
enum class KeyRule : std::uint8_t {
  Same,     // none
  AtMost,   // a lower number
  AtLeast,  // a higher number
  Subset,   // a list without a new entry
  Switch,   // turning it on
  Fixed,    // adding it
  Present,  // adding it. Removing it is milder, and other edits are as for Unclear
  InBoth,   // adding or removing it (see not_kept()). Other edits are as for Unclear
  KeepsId,  // any that keeps the placeholder without which an order is not retried
  Target,   // as for Unclear. It chooses a process, so other software shows no new build
  Unclear,  // none is known to. A map is compared key by key
  Free,     // any, also of the keys inside it
};

struct KeysOfRule {
  KeyRule rule;
  const char* keys;  // named as in a short file, with blanks between them; `*` is any one name
};

struct RetestKeys {
  // Name each Free key. One that ends in `*` would also free the keys that are added later.
  std::vector<KeysOfRule> rules = {};

  // The others are keys of a part, such as "pods.victims". They are Free unless a rule matches
  // them. Counts whose default is 1. A lower one makes the test lighter, or the system smaller.
  std::vector<std::string> victim_counts = {};
  std::vector<std::string> instance_counts = {};
  // They say how the part runs, so an edit is a change of the system, and can close a finding.
  std::vector<std::string> program_keys = {};
  // Likewise, but only if both runs have restarted that part.
  std::vector<std::string> restart_program_keys = {};
  // Likewise, but only if the fault that has the key's name hit that part in both runs.
  std::vector<std::string> fault_program_keys = {};
};

}  // namespace roulette::chaos::experiment

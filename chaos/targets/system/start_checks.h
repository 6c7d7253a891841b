// The one list of checks that a run makes before it starts anything, and that a dry run makes too.
//
// Invariant: no check starts or signals a part, or leaves anything behind. A refusal that can be
// foreseen belongs here, and not into the start of a run or into the dry run alone.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "chaos/targets/subject.h"
#include "chaos/targets/system/part.h"

namespace roulette::chaos::targets {

enum class CheckedKind : std::uint8_t { Part, Tap, Leader, Other };

struct CheckedItem {
  CheckedKind kind = CheckedKind::Other;
  std::string name = {};  // empty for the leader
  // For people: "part db", "tap node-rpc", "leader", or the name alone.
  [[nodiscard]] std::string label() const;
  auto operator<=>(const CheckedItem&) const = default;
};

struct StartCheck {
  CheckedItem item;  // several checks may have the same
  std::function<Status()> make;
};

struct StartCheckContext {
  Places& places;            // open, unless `parts` has only those of this machine
  std::vector<Part*> parts;  // none was started
  std::string run_dir;       // empty in a dry run
  Say warn;
  std::vector<StartCheck> of_workload;
};

// What `context` refers to must outlive the result.
[[nodiscard]] std::vector<StartCheck> start_checks(const StartCheckContext& context);

// Makes all of them, although one fails. `failed` gets the item and the line of each that does, and
// the error has all those lines.
[[nodiscard]] Status make_start_checks(
    const std::vector<StartCheck>& checks,
    const std::function<void(const CheckedItem& item, const std::string& line)>& failed = nullptr);

// "part db: ...", with the label only once.
[[nodiscard]] std::string check_line(const CheckedItem& item, const std::string& what);

}  // namespace roulette::chaos::targets

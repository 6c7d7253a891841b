// The one list of checks that a run makes before it starts anything, and that a dry run makes too.
//
// Invariant: no check starts or signals a part, or leaves anything behind. A refusal that can be
// foreseen belongs here, and not into the start of a run or into the dry run alone.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "chaos/targets/subject.h"
#include "chaos/targets/system/part.h"

namespace roulette::chaos::targets {

struct StartCheck {
  std::string name;  // "part db", "tap node-rpc"; several checks may have one name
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

// Makes all of them, although one fails. `failed` gets the name and the line of each that does, and
// the error has all those lines.
[[nodiscard]] Status make_start_checks(
    const std::vector<StartCheck>& checks,
    const std::function<void(const std::string& name, const std::string& line)>& failed = nullptr);

// "part db: ...", with the name only once.
[[nodiscard]] std::string check_line(const std::string& name, const std::string& what);

}  // namespace roulette::chaos::targets

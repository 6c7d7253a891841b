// Separates the passes that an operation causes from those of polls, timers and the tool's own
// questions.
//
// Invariant: a pass is judged by what came just before it, so one operation can be wrong by chance.
// Only what most operations agree on becomes a step (selection.h).
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "chaos/explore/observe/passes.h"

namespace roulette::chaos::explore {

// Indexes of passes, in their order, for each period.
using PassLists = std::vector<std::vector<std::size_t>>;

struct PointTraffic {
  PassLists counted;        // what a trigger at this point counts, without the tool's questions
  PassLists named;          // the messages and calls that have this point as their own
  PassLists caused;         // those of `named` that belong to the operation
  bool background = false;  // it is also passed without an operation
  bool in_status = false;   // it is also passed when the tool asks for an operation's status
  bool opaque = false;      // its name says nothing about what a message is for
  bool split = false;       // it is a part of a point, so `after` cannot name it
  std::string trigger_point = {};
};

// By point. The passes have their names and marks.
[[nodiscard]] std::map<std::string, PointTraffic> sort_traffic(const Recording& recording);

}  // namespace roulette::chaos::explore

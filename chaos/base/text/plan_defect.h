// What is wrong with one place in an experiment file.
#pragma once

#include <string>

namespace roulette::chaos::inline base {

struct PlanDefect {
  std::string pointer;  // a JSON pointer; each function that returns one says where it starts
  std::string what;     // with what to write instead
};

}  // namespace roulette::chaos::inline base

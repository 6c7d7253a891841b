// Command-line flags that a plug-in adds for the built-in system, and their values.
//
// Invariant: the common code passes a value on, and never interprets it.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "common/base/result.h"

namespace roulette::chaos::experiment {
struct Experiment;
}  // namespace roulette::chaos::experiment

namespace roulette::chaos::engine {

// What a command lets its user choose. Each level includes those before it.
enum class FlagLevel : std::uint8_t {
  Programs,         // which installed programs the tool starts
  Services,         // a service that the user runs, in place of such a program
  Implementations,  // the user's own code, in place of a process under test
};

// Registered under its name, such as "--etcd". Help lists them in the order of registration.
struct SubjectFlag {
  FlagLevel level = FlagLevel::Programs;
  std::string value_name, help;
  std::string default_text = {};
  std::string services_help = {};  // follows `help` from the level Services on
  std::string only_for = {};       // if set, a file with `system` refuses it, and names this
  // Optional: what a value changes in an experiment.
  Result<experiment::Experiment> (*apply)(const experiment::Experiment&,
                                          const std::string& value) = nullptr;
};

using FlagValues = std::map<std::string, std::string>;  // by name

// Empty if the flag was not given.
[[nodiscard]] inline std::string flag_value(const FlagValues& values, const std::string& name) {
  const auto found = values.find(name);
  return found == values.end() ? "" : found->second;
}

}  // namespace roulette::chaos::engine

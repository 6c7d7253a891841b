// The list of commands, and the flags that several of them share. See command.h.
#include "chaos/cli/command.h"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cmath>
#include <utility>

#include "chaos/experiment/registry.h"

namespace roulette::chaos::cli {
namespace {

// Created on first use: registrations run before main(), in no fixed order of files.
std::vector<std::pair<Command, void (*)(Command&)>>& registered() {
  static std::vector<std::pair<Command, void (*)(Command&)>> all;
  return all;
}

}  // namespace

std::string program_name() {
  return ::program_invocation_name;
}

Registration::Registration(Task task, const char* name, void (*declare)(Command&)) {
  Command& command = registered().emplace_back(Command(), declare).first;
  command.task = task;
  command.name = name;
}

std::vector<Command> declare_commands() {
  std::vector<Command> commands;
  for (const auto& [named, declare] : registered()) declare(commands.emplace_back(named));
  std::ranges::stable_sort(commands, {}, [](const Command& command) {
    return std::pair(command.task, command.name.substr(0, command.name.find(' ')));
  });
  return commands;
}

Flag& Command::add(const std::string& usage, const std::string& help) {
  Flag& flag = flags.emplace_back();
  const std::size_t space = usage.find(' ');
  flag.name = usage.substr(0, space);
  if (space != std::string::npos) flag.value_name = usage.substr(space + 1);
  flag.help = help;
  return flag;
}

Flag& Command::toggle(const std::string& usage, bool& slot, const std::string& help) {
  Flag& flag = add(usage, help);
  flag.toggled = &slot;
  return flag;
}

Flag& Command::decimal(const std::string& usage, std::optional<double>& slot,
                       const std::string& help, double most) {
  return bind(usage, slot, help, [most](const std::string& in) -> Result<double> {
    double value = 0;
    const char* end = in.data() + in.size();
    const auto read = std::from_chars(in.data(), end, value);
    if (read.ec == std::errc() && read.ptr == end && value > 0 && value <= most) return value;
    const bool bounded = most < std::numeric_limits<double>::max();
    return Error{ErrorKind::Usage,
                 "'" + in + "' is not a number above 0" +
                     (bounded ? " and up to " + std::to_string(std::lround(most)) : "")};
  });
}

void add_runs_folder(Command& command, std::string& folder, const std::string& help) {
  command.text("--runs FOLDER", folder, help).or_environment("ROULETTE_RUNS");
}

void add_subject_flags(Command& command, engine::FlagValues& values, engine::FlagLevel level) {
  for (const auto& [name, flag] : experiment::registry().all<engine::SubjectFlag>()) {
    if (flag->level > level) continue;
    const std::string more = level >= engine::FlagLevel::Services ? flag->services_help : "";
    command.text(name + " " + flag->value_name, values[name], flag->help + more)
        .by_default(flag->default_text);
  }
}

void add_operator_key(Command& command, std::string& key) {
  command.text("--key FILE", key, "Use this operator key")
      .by_default("operator.pem in your configuration folder");
}

void add_governance_folder(Command& command, std::string& folder) {
  command.text("--govern FOLDER", folder, "Use this governance folder")
      .by_default("$ROULETTE_GOVERN, or the folder that this machine requires");
}

void add_actor_flags(Command& command, std::string& folder, std::string& key) {
  add_governance_folder(command, folder);
  add_operator_key(command, key);
}

}  // namespace roulette::chaos::cli

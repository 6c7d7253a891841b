// How a command of `roulette` declares itself: name, help text, flags and the function to run.
//
// To add a command, write one file with a `Registration` and list it in CMakeLists.txt. The parser
// (main.cpp), --help, the man page, the shell completion and docs/reference/commands.md (help.h)
// are all derived from these declarations.
//
// Invariant: a command returns an error, which main.cpp prints, or an exit code (exit_code.h) after
// printing why. JSON goes to stdout, progress to stderr.
#pragma once

#include <concepts>
#include <cstdint>
#include <deque>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chaos/base/text/exit_code.h"
#include "chaos/engine/subject_flags.h"
#include "common/base/result.h"
#include "common/base/whole_number.h"

namespace roulette::chaos::cli {

// The program as the user typed it, for messages that say what to type next.
[[nodiscard]] std::string program_name();

// A flag ("--seed") or a positional argument ("FILE").
struct Flag {
  Flag& required() { return set(is_required, true); }
  Flag& hidden() { return set(is_hidden, true); }
  // For help, where the variable's initial value does not show the default.
  Flag& by_default(const std::string& words) { return set(default_text, words); }
  Flag& or_environment(const std::string& key) { return set(variable, key); }
  // A list takes `--flag A B` and `--flag A --flag B`. These allow `A,B` too, or forbid `A B`.
  Flag& comma_separated() { return set(splits_at_commas, true); }
  Flag& one_value_each() { return set(takes_one_each, true); }
  // Accepts any text, even an empty one. Other flags refuse that as an unset shell variable.
  Flag& free_text() { return set(is_free_text, true); }
  Flag& one_of(const std::vector<std::string>& words) { return set(choices, words); }
  Flag& excludes(const std::vector<std::string>& flags) { return set(excluded, flags); }
  Flag& needs(const std::string& flag) { return set(needed, flag); }

  [[nodiscard]] bool positional() const { return !name.starts_with("-"); }

  std::string name, value_name, help, default_text, variable, needed;
  std::vector<std::string> choices, excluded;
  bool is_required = false, is_hidden = false, is_list = false, is_free_text = false;
  bool splits_at_commas = false, takes_one_each = false;
  bool* toggled = nullptr;  // for a flag without a value; all others have `store`
  std::function<Status(const std::vector<std::string>&)> store;

 private:
  template <class Value>
  Flag& set(Value& member, const Value& value) {
    member = value;
    return *this;
  }
};

// The sections of `roulette --help`, in order.
enum class Task { Write, Run, Results, Evidence, Govern, Operate, Test, Install };

// A flag's variable is a value, a std::optional or a std::vector of it.
template <class Slot>
struct ValueIn {
  using Type = Slot;
};
template <class Value>
struct ValueIn<std::optional<Value>> : ValueIn<Value> {};
template <class Value>
struct ValueIn<std::vector<Value>> : ValueIn<Value> {};
template <class Slot>
using ValueOf = typename ValueIn<Slot>::Type;

struct HelpRow {
  std::string term, text;
};

struct Command {
  // Sets the function to run, and returns its options for the flags to fill.
  template <class Code, class Options>
  Options& runs(Code (*function)(const Options&)) {
    const auto options = std::make_shared<Options>();
    action = [function, options] { return function(*options); };
    return *options;
  }

  // `usage` is "--flag VALUE", where VALUE names the unit or kind, or "ARGUMENT" for a positional.
  Flag& toggle(const std::string& usage, bool& slot, const std::string& help);
  template <class Slot>
  Flag& text(const std::string& usage, Slot& slot, const std::string& help) {
    return bind(usage, slot, help, [](const std::string& in) { return Result<std::string>(in); });
  }
  // Decimal only: 010 is ten, and 0x10 is refused.
  template <class Slot>
  Flag& number(const std::string& usage, Slot& slot, const std::string& help,
               ValueOf<Slot> least = 0,
               ValueOf<Slot> most = std::numeric_limits<ValueOf<Slot>>::max()) {
    return bind(usage, slot, help, [least, most](const std::string& in) {
      return read_whole_number<ValueOf<Slot>>(in, least, most);
    });
  }
  // A number above 0 that may have a fraction.
  Flag& decimal(const std::string& usage, std::optional<double>& slot, const std::string& help,
                double most = std::numeric_limits<double>::max());

  Task task{};
  std::string name;                // "judge", or "key new" for a subcommand of "key"
  std::string summary;             // one line that starts with a verb
  std::string details;             // optional: more sentences
  std::string example;             // a complete command line
  std::string exit_codes;          // optional: what this command adds to the usual meanings
  bool reads_planted_bug = false;  // ROULETTE_MUTANT is checked and applied before it runs
  std::string list_title;          // optional: a table that --help prints after the flags
  std::vector<HelpRow> list;
  std::deque<Flag> flags;
  std::function<Result<int>()> action;  // empty for a command that only groups subcommands

 private:
  Flag& add(const std::string& usage, const std::string& help);

  template <class Slot, class Read>
  Flag& bind(const std::string& usage, Slot& slot, const std::string& help, Read read) {
    constexpr bool kList = std::same_as<Slot, std::vector<ValueOf<Slot>>>;
    Flag& flag = add(usage, help);
    flag.is_list = kList;
    if constexpr (std::same_as<Slot, std::string>) flag.default_text = slot;
    if constexpr (std::integral<Slot>) flag.default_text = std::to_string(slot);
    if constexpr (kList && std::integral<ValueOf<Slot>>)
      for (const auto one : slot)
        flag.default_text += (flag.default_text.empty() ? "" : ",") + std::to_string(one);
    flag.store = [&slot, read](const std::vector<std::string>& words) -> Status {
      if constexpr (kList) slot.clear();
      for (const std::string& word : words) {
        const auto value = read(word);
        if (!value) return value.error();
        if constexpr (kList)
          slot.push_back(*value);
        else
          slot = *value;
      }
      return {};
    };
    return flag;
  }
};

// A constant of this type in a command's file adds the command to the program.
struct Registration {
  Registration(Task task, const char* name, void (*declare)(Command&));
};
// Sorted by task, then by name. Subcommands follow their command in the order of their file.
[[nodiscard]] std::vector<Command> declare_commands();

// Flags that several commands share.
void add_runs_folder(Command& command, std::string& folder,
                     const std::string& help = "Create run folders here");
// Those that plug-ins have registered, up to this level.
void add_subject_flags(Command& command, engine::FlagValues& values, engine::FlagLevel level);
void add_operator_key(Command& command, std::string& key);                      // --key
void add_governance_folder(Command& command, std::string& folder);              // --govern
void add_actor_flags(Command& command, std::string& folder, std::string& key);  // --govern, --key

}  // namespace roulette::chaos::cli

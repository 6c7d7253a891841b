// One thing that the judge found, as data: a code, named arguments and references to records.
//
// Invariant: arguments hold only numbers, identifiers and text quoted from records, so they are the
// same in every build. English is produced for display (wording.h); no program reads it.
#pragma once

#include <concepts>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace roulette::chaos::judge {

// The argument of a doubt about something that had already taken too long when the run ended. A
// stop of the run is then not its cause.
inline constexpr char kOverdueArgument[] = "overdue";

struct RecordRef {
  std::string file;        // relative to the run folder
  std::uint32_t line = 0;  // 0: the file as a whole
  friend bool operator==(const RecordRef&, const RecordRef&) = default;
};

using ArgumentValue = std::variant<std::int64_t, std::string, std::vector<std::string>>;

// A named value or record reference, as it is written where a finding is made.
struct Argument {
  Argument(const char* called, std::string text) : name(called), value(std::move(text)) {}
  Argument(const char* called, std::vector<std::string> list)
      : name(called), value(std::move(list)) {}
  template <std::integral Number>
  Argument(const char* called, Number number)
      : name(called), value(static_cast<std::int64_t>(number)) {}
  Argument(const char* called, RecordRef where) : name(called), record(std::move(where)) {}

  const char* name;
  ArgumentValue value;
  RecordRef record;  // instead of the value where it names a file
};

// Finding("paid-again", {{"key", key}, {"at", history.ref(at)}, {"first", history.ref(first)}})
struct Finding {
  Finding(const char* its_code, std::initializer_list<Argument> given = {});

  // Each returns a copy with the addition.
  [[nodiscard]] Finding because(Finding cause) const;
  [[nodiscard]] Finding with_detail(std::string text) const;
  // A text argument; empty where there is none of that name.
  [[nodiscard]] std::string text_argument(const std::string& name) const;
  // The record that completes its evidence: `at`, or `first` if that is later in the same file, as
  // when the first of two requests was answered last. Null if `at` is missing or a whole file.
  [[nodiscard]] const RecordRef* deciding_record() const;

  std::string code;  // lower case with hyphens; one of a table of wording.h
  std::map<std::string, ArgumentValue> arguments;
  std::map<std::string, RecordRef> records;  // "at" is the record that the finding is about
  std::vector<Finding> causes;
  std::string invariant;  // the one that it violates or leaves open; empty: of the run as a whole
  // A parser's own message. It is displayed, and never stored as data or compared.
  std::string detail;

  friend bool operator==(const Finding&, const Finding&) = default;
};

}  // namespace roulette::chaos::judge

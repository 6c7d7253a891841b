// What a command has undone and what it leaves behind, for the end of its output.
//
// Invariant: it states only what was seen. What could not be looked at is left as "unknown".
#pragma once

#include <map>
#include <string>
#include <vector>

namespace roulette::chaos::inline base {

struct Cleanup {
  std::vector<std::string> undone = {};  // "restarted payout"
  // By what it is about: "part db" -> "db is down (start it: ...)". An empty text: it is in order.
  std::map<std::string, std::string> left = {};

  // What a later run has seen of a thing replaces what an earlier one has.
  void add(const Cleanup& later);
  [[nodiscard]] std::vector<std::string> left_texts() const;
  // "cleanup: undone: restarted payout, stopped db; left: nothing"
  [[nodiscard]] std::string line() const;
};

// Adds to the record of this process. Main thread only.
void note_cleanup(const Cleanup& cleanup);
// Text that must stay last, such as the verdict. It ends with a line end, and means `exit_code`.
void note_closing_lines(const std::string& text, int exit_code);
// On stderr: the line on the cleanup, if anything was noted, and then the closing lines. If those
// mean another exit code, a last line says so.
void print_noted_ending(int exit_code);

}  // namespace roulette::chaos::inline base

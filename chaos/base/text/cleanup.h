// What a command has undone and what it leaves behind, for the last line of its output.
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
// Its line on stderr, if anything was noted.
void print_noted_cleanup();

}  // namespace roulette::chaos::inline base

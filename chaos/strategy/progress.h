// What a run shows while it works: a rewritten line on a terminal, one plain line a second
// elsewhere; all on stderr.
//
// Invariant: nothing here is read by anything; the last words of a run are verdict, why, folder,
// next command.
#pragma once

#include <cstdint>
#include <string>

#include "chaos/judge/verdict.h"
#include "chaos/run/run.h"

namespace roulette::chaos {

// The last line of a terminal, written over again and again, never longer than the terminal is
// wide. Without a terminal it is not there.
class StatusLine {
 public:
  StatusLine();
  ~StatusLine();
  StatusLine(const StatusLine&) = delete;
  StatusLine& operator=(const StatusLine&) = delete;
  [[nodiscard]] bool terminal() const { return terminal_; }
  void show(const std::string& text);
  void clear();
  // A line that stays, above it; without a terminal too.
  void say(const std::string& text);

 private:
  void write() const;
  bool terminal_;
  std::string text_;
};

class Progress {
 public:
  Progress(std::uint32_t duration_s, std::string run_dir);
  void line(const std::string& text);
  void show(const LoadProgress& facts);

 private:
  std::uint32_t duration_s_;
  StatusLine line_;
  double last_shown_s_ = -1;
  std::uint64_t last_acknowledged_ = 0;
};

// `program` is the tool as it was called.
void print_verdict(const check::Verdict& verdict, const std::string& run_dir,
                   const std::string& program);

}  // namespace roulette::chaos
